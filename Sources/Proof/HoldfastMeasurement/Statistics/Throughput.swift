import HoldfastRuntime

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

    /// Lets `callers` tasks repeat `body` for `span`, on `executor` if one is given, and adds up their results.
    package static func closedLoop(
        callers: Int, for span: Duration, on executor: (any TaskExecutor)? = nil,
        _ body: @escaping @Sendable (_ caller: Int, _ turn: Int) async throws -> Void
    ) async throws -> Throughput {
        let outcome = try await ClosedLoop(callers: callers, for: span, on: executor).run(noting: ()) {
            caller, turn, _ in
            try await body(caller, turn)
        }
        return Throughput(operations: outcome.turns, elapsed: outcome.elapsed, latencies: outcome.latencies)
    }
}
