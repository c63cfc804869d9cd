package import HoldfastRuntime

/// The meaning of a run's limits for one activation, computed from its journal.
package struct RunAdmission: Sendable {
    package let concurrency: RunConcurrency
    /// How often a caller's own run looks for abandoned slots while it waits. Workers abandon none.
    package let recheck: Duration?
    /// The end of its delay, and its rate. Both are nil once the run has begun. A resumed run has its rate again.
    package private(set) var start: WallTime?
    package private(set) var rate: ModelRate?
    /// The name of the rate in whose line the run may stand. A worker that only ends the run does not know its limits.
    package private(set) var line: String?
    /// Nil once the run is cancelled.
    package private(set) var deadline: WallTime?

    /// - Parameter usual: The limits of the run's agent or workflow.
    package init(_ request: RunRequest, _ usual: RunLimits, _ entries: [RunEntry], isAttached: Bool) {
        recheck = isAttached ? .seconds(10) : nil
        let limits: RunLimits = request.limits.completed(by: usual)
        concurrency = limits.concurrency
        let name: String = "runs:\(request.agent)"
        let limit: ModelRate? = limits.rate.map { ModelRate(name: name, requests: $0.runs, per: $0.window) }
        (rate, line) = (limit, limit?.name)
        var hasBegun: Bool = false
        var isCode = false
        for entry in entries {
            switch entry.event {
            case .created:
                start = request.delay.map(entry.at.advanced)
                deadline = limits.deadline.map((start ?? entry.at).advanced)
            case .reopened:
                deadline = limits.deadline.map(entry.at.advanced)
                (rate, line, hasBegun) = (limit, limit?.name, false)
            case .cancelled: deadline = nil
            // The runs that a bug has parked are often resumed all at once.
            case .waiting(_, isOutage: true) where isCode: (rate, line, hasBegun) = (limit, limit?.name, false)
            case .waiting where !hasBegun: line = name
            case .begun:
                (start, rate, line, hasBegun) = (nil, nil, nil, true)
                isCode = isCode || entry.runKind?.isCode == true
            default: break
            }
        }
    }

    /// That of the later activations of the same execution.
    package var afterBeginning: RunAdmission {
        var admission: RunAdmission = self
        (admission.start, admission.rate, admission.line) = (nil, nil, nil)
        return admission
    }
}
