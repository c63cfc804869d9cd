import HoldfastJobs
import HoldfastRedis
import HoldfastRuntime

/// The meaning of a run's limits for one activation, computed from its journal.
struct RunAdmission: Sendable {
    let concurrency: RunConcurrency
    /// How often a caller's own run looks for abandoned slots while it waits. Workers abandon none.
    let recheck: Duration?
    /// The end of its delay, and its rate. Both are nil once the run has begun. A resumed run has its rate again.
    private(set) var start: WallTime?
    private(set) var rate: ModelRate?
    /// The name of the rate in whose line the run may stand. A worker that only ends the run does not know its limits.
    private(set) var line: String?
    /// Nil once the run is cancelled.
    private(set) var deadline: WallTime?

    /// - Parameter usual: The limits of the run's agent or workflow.
    init(_ request: RunRequest, _ usual: RunLimits, _ entries: [RunEntry], isAttached: Bool) {
        recheck = isAttached ? .seconds(10) : nil
        let limits: RunLimits = request.limits.completed(by: usual)
        concurrency = limits.concurrency
        let name: String = "runs:\(request.agent)"
        let limit: ModelRate? = limits.rate.map { ModelRate(name: name, requests: $0.runs, per: $0.window) }
        (rate, line) = (limit, limit?.name)
        var hasBegun: Bool = false
        for entry in entries {
            switch entry.event {
            case .created:
                start = request.delay.map(entry.at.advanced)
                deadline = limits.deadline.map((start ?? entry.at).advanced)
            case .reopened:
                deadline = limits.deadline.map(entry.at.advanced)
                (rate, line, hasBegun) = (limit, limit?.name, false)
            case .cancelled: deadline = nil
            case .waiting where !hasBegun: line = name
            case .begun: (start, rate, line, hasBegun) = (nil, nil, nil, true)
            default: break
            }
        }
    }

    /// That of the later activations of the same execution.
    var afterBeginning: RunAdmission {
        var admission: RunAdmission = self
        (admission.start, admission.rate, admission.line) = (nil, nil, nil)
        return admission
    }
}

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
