import HoldfastRuntime

/// The steps of a workflow's run, computed from the events of its journal.
struct StepState: RunProjection {
    private(set) var request: RunRequest?
    private(set) var calls: CallTable = CallTable(caller: .program)
    /// A workflow reads no messages, so its end reports them as unused.
    private(set) var inbox: [String] = []
    /// Set from the first step on that undoes another one. The run never goes forward again.
    private(set) var undoing: (firstPosition: Int, end: RunEnd)?

    /// The positions that the workflow's code has asked for.
    var forward: ArraySlice<[CallTable.Call]> { calls.steps.prefix(undoing?.firstPosition ?? .max) }

    var summary: RunSummary { RunSummary(turns: calls.steps.count, delegated: calls.delegated) }

    mutating func apply(_ event: RunEvent, at time: WallTime) {
        calls.apply(event, at: time)
        switch event {
        case .created(let request):
            self.request = request
            for copied in request.steps ?? [] { calls.append(copied) }
        case .planned(let wanted):
            if undoing == nil, let end = wanted.first?.undoneFor { undoing = (calls.steps.count, end) }
            calls.append(wanted.map { CallTable.Call(wanted: $0) })
        case .said(let text, _): inbox.append(text)
        default: break
        }
        if undoing != nil { calls.forgetCancellation() }
    }
}
