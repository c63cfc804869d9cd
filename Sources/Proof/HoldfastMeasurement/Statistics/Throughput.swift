import HoldfastRuntime
import Synchronization

/// The throughput of a closed loop of callers.
package struct Throughput: Sendable {
    package var operations: Int
    package var elapsed: Duration
    package var latencies: Latencies

    package init(operations: Int, elapsed: Duration, latencies: Latencies = Latencies()) {
        self.operations = operations
        self.elapsed = elapsed
        self.latencies = latencies
    }

    package var perSecond: Double { elapsed > .zero ? Double(operations) / elapsed.seconds : 0 }

    /// Lets `callers` tasks repeat `body` for `span`. The first error ends all of them. The latencies are lower than
    /// those of an open loop, which also counts requests that wait while a server stalls.
    package static func closedLoop(
        callers: Int, for span: Duration, _ body: @escaping @Sendable (_ caller: Int, _ turn: Int) async throws -> Void
    ) async throws -> Throughput {
        let runtime = LiveRuntime()
        let start = runtime.now
        let deadline = start.advanced(by: span)
        let sum = Shared(Throughput(operations: 0, elapsed: .zero))
        try await withThrowingDiscardingTaskGroup { group in
            for caller in 0..<callers {
                group.addTask {
                    var turn = 0
                    var before = runtime.now
                    while before < deadline {
                        try await body(caller, turn)
                        let after = runtime.now
                        sum.value.withLock { $0.latencies.record(before.duration(to: after)) }
                        before = after
                        turn += 1
                    }
                    sum.value.withLock { sum in
                        sum.operations += turn
                        sum.elapsed = max(sum.elapsed, start.duration(to: before))
                    }
                }
            }
        }
        return sum.value.withLock { $0 }
    }
}
