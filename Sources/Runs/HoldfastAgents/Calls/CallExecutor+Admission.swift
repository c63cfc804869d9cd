import HoldfastRedis
import HoldfastRuntime
import HoldfastValues

extension CallExecutor {
    /// Lets a run pass its delay, its gates and its rate. A cancelled run needs none of them, since it only ends.
    /// - Returns: false if the run waits.
    mutating func admit(_ admission: RunAdmission) async throws(RunError) -> Bool {
        if host.stop.isRequested { apply(try await journal.poll()) }
        while state.calls.cancellation == nil, let (reason, due) = try await obstacle(admission) {
            if try await suspend(.waiting(reason, isOutage: false), until: due) { return false }
        }
        if state.calls.cancellation != nil, let line = admission.line { try await store.leaveLine(ofRate: line, run) }
        return true
    }

    /// The rate comes last, so that it counts a run at the moment when it begins.
    private func obstacle(_ admission: RunAdmission) async throws(RunError) -> (reason: String, due: WallTime?)? {
        if let start = admission.start, start > runtime.wallTime {
            return ("its start at \(RQTime.format(start))", start)
        }
        guard let request = state.request else { return nil }
        if let gate = try await store.admit(run, as: journal.activation, at: admission.concurrency.gates(of: request)) {
            let pause: Duration? = admission.recheck ?? (store.whole.isPartitioned ? SharedGates.checkInterval : nil)
            let due: WallTime? = pause.map(runtime.wallTime.advanced)
            return ("a free slot: \(gate.subject) has \(gate.limit) at once", due)
        }
        guard let rate = admission.rate,
            let pause = try await store.reserve(rate, for: run, of: admission.concurrency.customer(of: request))
        else { return nil }
        return ("its turn: \(rate.requests) runs may begin in \(rate.window)", runtime.wallTime.advanced(by: pause))
    }
}
