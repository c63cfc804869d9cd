package import HoldfastRuntime
import Synchronization

/// Callers that repeat one operation; each begins again as soon as it is done. Use it for throughput and ratios. Its
/// latencies are lower than those of an open loop, which also counts requests that wait while a server stalls.
package struct ClosedLoop: Sendable {
    package var callers: Int
    package var span: Duration
    /// The executor of the callers; nil for the global pool.
    package var executor: (any TaskExecutor)?
    package var runtime: any Runtime

    /// - Precondition: There is at least one caller.
    package init(
        callers: Int, for span: Duration, on executor: (any TaskExecutor)? = nil, runtime: any Runtime = LiveRuntime()
    ) {
        precondition(callers > 0, "a loop needs a caller")
        self.callers = callers
        self.span = span
        self.executor = executor
        self.runtime = runtime
    }

    /// The combined results of all callers.
    package struct Outcome<Record: Sendable>: Sendable {
        package var turns: Int
        /// The time until the last caller had finished the operation that it had begun in time.
        package var elapsed: Duration
        /// The latencies of complete operations.
        package var latencies: Latencies
        /// The record that the operations wrote to.
        package var record: Record
    }

    /// The shared record of all callers. With one histogram per caller, the histograms would push the measured data out
    /// of the processor's caches.
    package final class Notebook<Record: Sendable>: Sendable {
        fileprivate let pages: Mutex<(record: Record, latencies: Latencies)>

        fileprivate init(_ record: Record) { pages = Mutex((record, Latencies())) }

        package func note(_ change: (inout Record) -> Void) { pages.withLock { change(&$0.record) } }
    }

    /// Lets the callers repeat `body` until the time is over. The first error ends the loop.
    /// - Parameter record: The initial record, to which the operations add.
    package func run<Record: Sendable>(
        noting record: Record,
        _ body: @escaping @Sendable (_ caller: Int, _ turn: Int, _ notebook: Notebook<Record>) async throws -> Void
    ) async throws -> Outcome<Record> {
        let runtime = self.runtime
        let start = runtime.now
        let deadline = start.advanced(by: span)
        let notebook = Notebook(record)
        return try await withThrowingTaskGroup(of: (turns: Int, elapsed: Duration).self) { group in
            for caller in 0..<callers {
                group.addTask(executorPreference: executor) {
                    var turn = 0
                    var before = runtime.now
                    while before < deadline {
                        try await body(caller, turn, notebook)
                        let after = runtime.now
                        notebook.pages.withLock { $0.latencies.record(before.duration(to: after)) }
                        before = after
                        turn += 1
                    }
                    return (turn, start.duration(to: before))
                }
            }
            var turns = 0
            var elapsed = Duration.zero
            for try await one in group {
                turns += one.turns
                elapsed = max(elapsed, one.elapsed)
            }
            let (record, latencies) = notebook.pages.withLock { $0 }
            return Outcome(turns: turns, elapsed: elapsed, latencies: latencies, record: record)
        }
    }
}
