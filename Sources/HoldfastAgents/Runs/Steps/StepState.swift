import HoldfastRuntime

/// The steps of a workflow's run, computed from the events of its journal.
struct StepState: RunProjection {
    private(set) var request: RunRequest?
    private(set) var calls: CallTable = CallTable(caller: .program)
    private(set) var history: StepHistory = StepHistory()
    var models: ModelUse = ModelUse()
    private(set) var mailbox: Mailbox = Mailbox()
    /// Set from the first step on that undoes another one. The run never goes forward again.
    private(set) var undoing: (firstPosition: Int, end: RunEnd)?

    /// The positions that the workflow's code has asked for.
    var forward: ArraySlice<[CallTable.Call]> { calls.steps.prefix(undoing?.firstPosition ?? .max) }

    var unread: [String] { mailbox.descriptions }
    var progress: EmitLedger.Progress { .init(results: history.entries.count, revisions: history.revisions) }

    var summary: RunSummary {
        RunSummary(
            turns: models.keys.isEmpty ? calls.steps.count : models.keys.count, own: models.usage,
            delegated: calls.delegated, cost: models.cost, left: models.left)
    }

    mutating func apply(_ event: RunEvent, at time: WallTime, details: CallDetails?) {
        models.apply(event, price: request?.inherited?.price)
        if case .reopened = event, undoing == nil { return history.reopen(&calls) }
        let open: Int = calls.open
        calls.apply(event, at: time, details: details)
        switch event {
        case .created(let request):
            self.request = request
            for copied in request.steps ?? [] { calls.append(copied) }
            history = request.history ?? StepHistory(positions: request.steps ?? [])
        case .planned(let wanted):
            if undoing == nil, let end = wanted.first?.undoneFor { undoing = (calls.steps.count, end) }
            calls.append(wanted.map { CallTable.Call(wanted: $0) })
            if undoing == nil { history.asked(wanted, from: 0, seen: nil) }
        case .joined(let wanted, let seen): history.asked(wanted, from: calls.current.count - wanted.count, seen: seen)
        case .ended(let place, _, _) where calls.open < open && undoing == nil:
            history.ended(calls[place], at: place)
            if let name = calls[place].wanted.awaitedEvent, calls[place].details.hasReceived {
                mailbox.removeFirst(named: name)
            }
        case .withdrawn(let place): history.withdrew(place)
        case .marked(let mark): history.apply(mark)
        case .said(let text, _): mailbox.add(EventRules.message, .string(text), at: time)
        case .sent(let name, let data, _): mailbox.add(name, data, at: time)
        default: break
        }
        if undoing != nil { calls.forgetCancellation() }
    }
}
