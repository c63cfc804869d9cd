package import HoldfastRuntime

/// The steps of a workflow's run, computed from the events of its journal.
package struct StepState: RunProjection {
    private var boxedRequest = Boxed<RunRequest?>(nil)
    private var created: WallTime = WallTime(microseconds: 0)
    package private(set) var calls: CallTable = CallTable(caller: .program)
    package private(set) var history: StepHistory = StepHistory()
    package private(set) var account: BudgetAccount
    /// The keys of the turns that the code has reported.
    package private(set) var turns: Set<String> = []
    private var usage: TokenUsage = TokenUsage()
    /// Nil while no turn had a price.
    private var cost: Double?
    private let framework: String?
    package private(set) var mailbox: Mailbox = Mailbox()
    package private(set) var publications: Publications = Publications()
    private(set) var parkings = ParkingHistory()
    private var boxedUndoing: Boxed<(firstPosition: Int, end: RunEnd)>?

    package init(budget: RunBudget = RunBudget(), framework: String? = nil) {
        account = BudgetAccount(limits: budget)
        self.framework = framework
    }

    package init(replaying entries: [RunEntry]) {
        self.init()
        for entry in entries { apply(entry) }
    }

    /// Has only the ``calls`` of an agent's run, which undoes nothing.
    init(callsOfAgent entries: [RunEntry]) {
        self.init()
        calls = CallTable(entries)
    }

    package var request: RunRequest? { _read { yield boxedRequest.value } }

    /// Set from the first step on that undoes another one. The run never goes forward again.
    package var undoing: (firstPosition: Int, end: RunEnd)? { boxedUndoing?.value }

    /// The positions that the workflow's code has asked for.
    package var forward: ArraySlice<[CallTable.Call]> { calls.steps.prefix(undoing?.firstPosition ?? .max) }

    /// The requests whose data did not fit the code that received them. Later code must refuse them too.
    package var unfitRequests: Set<String> {
        Set(forward.joined().lazy.filter(\.wanted.refusesData).compactMap(\.wanted.repliedRequest))
    }

    package var wasRewound: Bool { calls.steps.contains { $0.contains { $0.setAside != nil } } }

    package var unread: [String] { mailbox.descriptions }
    package var progress: EmitLedger.Progress { .init(results: history.entries.count, revisions: history.revisions) }

    package var summary: RunSummary {
        RunSummary(
            turns: turns.isEmpty ? calls.steps.count : turns.count, own: usage, delegated: calls.delegated, cost: cost,
            left: account.left, framework: framework)
    }

    package mutating func apply(_ entry: RunEntry) {
        apply(JournalEvent(entry), at: entry.at)
        parkings.apply(entry, lastPlace: calls.lastPlace)
    }

    package mutating func noteEffect(_ note: EffectNote, of event: RunEvent, at time: WallTime) {
        calls.noteEffect(note, of: event, at: time)
    }

    package mutating func apply(_ event: RunEvent, at time: WallTime, details: CallDetails?) {
        account.apply(event, price: request?.inherited?.price)
        if case .reopened = event, undoing == nil {
            calls.reopen(sparing: history.spared)
            return history.reopen(calls)
        }
        let open: Int = calls.open
        calls.apply(event, at: time, details: details)
        switch event {
        case .created(let request):
            boxedRequest = Boxed(request)
            created = time
            publications = Publications(request)
            for copied in request.steps ?? [] { calls.append(copied) }
            history = request.history ?? StepHistory(positions: request.steps ?? [])
        case .planned(let wanted):
            if undoing == nil, let end = wanted.first?.undoneFor { boxedUndoing = Boxed((calls.steps.count, end)) }
            calls.append(wanted.map { CallTable.Call(wanted: $0) })
            if undoing == nil { history.asked(wanted, from: 0, seen: nil) }
            history.answers.bind(to: calls.steps.count)
        case .joined(let wanted, let seen):
            history.asked(wanted, from: calls.current.count - wanted.count, seen: seen)
            history.answers.bind(to: calls.steps.count)
        case .ended(let place, _, _) where calls.open < open && undoing == nil:
            history.ended(calls[place], at: place)
            publications.add(calls[place])
            if calls[place].details.hasReceived {
                mailbox.removeFirst(among: calls[place].wanted.awaitedEvents, for: place)
            }
        case .reported(let turn): if turns.insert(turn.key).inserted { count(turn) }
        case .parked: history.reopen(calls)
        case .rewound(let rewind, _): history.setAside(Set(rewind.steps), lastPosition: calls.steps.count)
        case .withdrawn(let place): history.withdrew(place)
        case .marked(let mark): history.apply(mark)
        case .said(let text, let by): mailbox.add(EventRules.message, .string(text), at: time, by: by)
        case .sent(let name, let data, let by): mailbox.add(name, data, at: time, by: by)
        case .requested(let name, let data, let id, let by): mailbox.add(name, data, request: id, at: time, by: by)
        default: break
        }
        if undoing != nil { calls.forgetCancellation() }
    }

    package func successor(of run: String, _ order: Successor.Order) -> Successor? {
        request.map { Successor(of: run, created: created, $0, order, self) }
    }

    /// Removes the events of the names that the code has waited for. A next run would never receive the others either.
    package mutating func takeAwaitedEvents() -> [Mailbox.Event] {
        mailbox.take(named: Set(forward.joined().flatMap(\.wanted.awaitedEvents)))
    }

    /// Treats the events that the code has not used as if no step had received them. Only the run's end follows.
    package mutating func returnEvents(unusedBy code: Receptions) {
        for (index, entry) in history.entries.enumerated().reversed() {
            guard index >= code.last || code.unused.contains(index + 1), case .ended(let places) = entry else {
                continue
            }
            for place in places {
                guard case .succeeded(let result)? = calls[place].outcome else { continue }
                mailbox.putBack(from: place, result["data"] ?? .null)
            }
        }
    }

    private mutating func count(_ turn: ReportedTurn) {
        let charged: Double? = turn.cost ?? request?.inherited?.price?.cost(of: turn.response.usage)
        usage += turn.response.usage
        account.charge(turn.response.usage, cost: charged)
        guard let charged else { return account.noteMissingPrice(of: "the model \(turn.model)") }
        cost = (cost ?? 0) + charged
    }

    /// The position of the first undo. The steps that clean up come before it.
    package var firstUndo: Int { forward.count + calls.steps[forward.count...].prefix { $0[0].wanted.isCleanup }.count }

    /// The steps that must be undone, the last one first.
    package var undoable: [UndoableStep] {
        var found: [UndoableStep] = []
        for (position, calls) in forward.enumerated() {
            for (index, call) in calls.enumerated() {
                if let step = UndoableStep(call, at: CallPlace(step: position + 1, index: index)) { found.append(step) }
            }
        }
        return found.reversed()
    }

    /// The index of the position that undoes each step, or takes its child back.
    package var undoPositions: [CallPlace: Int] {
        guard undoing != nil else { return [:] }
        var steps = undoable.makeIterator()
        var found: [CallPlace: Int] = [:]
        for index in calls.steps.indices.dropFirst(firstUndo) {
            if let place = calls.steps[index][0].wanted.takenBack ?? steps.next()?.place { found[place] = index }
        }
        return found
    }

    package var undos: [CallPlace: CallState] {
        undoPositions.compactMapValues { index in
            guard calls.steps[index][0].wanted.takenBack == nil else { return nil }
            return switch calls.steps[index][0].outcome {
            case .succeeded?: .undone
            case .failed(let message)?, .unknown(let message)?: .undoFailed(reason: message)
            case nil: nil
            }
        }
    }

    package var undoProgress: UndoProgress {
        guard undoing != nil else { return .notBegun }
        let undos = undos
        if let last = calls.steps.last?[0], last.wanted.takenBack != nil, last.state(isOver: true) != .done {
            return .unfinished
        }
        return undoable.allSatisfy { undos[$0.place] == .undone } ? .finished : .unfinished
    }

    /// Nil unless the run has made all its undos.
    package func undoExtent(isPure: (String) -> Bool) -> UndoExtent? {
        guard undoProgress == .finished else { return nil }
        let hasRest = account(isOver: true).contains { entry in
            let call = calls[entry.place]
            return entry.place.step <= forward.count && entry.state.mayRemain && call.details.childUndo != .whole
                && !isPure(call.wanted.tool)
        }
        return hasRest ? .partial : .whole
    }

    /// Whether the run takes back, or has taken back, any of what its first positions have done.
    package func takesBack(positions: Int) -> Bool {
        guard positions > 0, undoing != nil || calls.cancellation != nil else { return false }
        // Nothing shows which steps a cleanup belongs to.
        return firstUndo > forward.count
            || (undoable.map(\.place) + undoPositions.keys).contains { $0.step <= positions }
    }
}

/// How far the steps of a run were undone. After the first undo, the run never goes forward again.
package enum UndoProgress: Sendable {
    case notBegun, unfinished, finished
}

extension [RunEntry] {
    /// These must be all entries of a journal.
    package var undoProgress: UndoProgress {
        haveSteps { $0.isUndoable || $0.isCleanup || $0.takenBack != nil }
            ? StepState(replaying: self).undoProgress : .notBegun
    }

    package var haveUndoableSteps: Bool { haveSteps(where: \.isUndoable) }

    private func haveSteps(where matches: (ToolCall) -> Bool) -> Bool {
        contains { entry in
            switch entry.event {
            case .planned(let calls), .joined(let calls, _): calls.contains(where: matches)
            case .created(let request): request.steps?.joined().contains { matches($0.wanted) } == true
            default: false
            }
        }
    }
}
