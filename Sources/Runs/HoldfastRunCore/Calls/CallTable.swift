import HoldfastRuntime

/// The calls of a run, computed from the events of its journal: an agent's turns, or a workflow's steps.
///
/// The table does not depend on the tools, so a run can continue although its tools have changed. `CallTable+Actions`
/// decides what happens to a call next, and ``CallExecutor`` does it.
package struct CallTable: Sendable {
    /// The caller that asks for the calls.
    package enum Caller: Sendable {
        /// A model reads failures and denials, and must never read an unknown outcome.
        case model
        /// A workflow's code gets each outcome. Resuming its run repeats the steps that failed.
        case program
    }

    package let caller: Caller
    /// The calls in their order. Calls that are asked for together have one position, which later calls join while it
    /// is open. So only the last position can have open calls.
    package private(set) var steps: [[Call]] = []
    /// The calls of the last position that have not ended, in order.
    package private(set) var openIndexes: [Int] = []
    /// Whether the open calls have a ``Call/basis`` each, as they do once calls have joined their position.
    private var hasGrown: Bool = false
    private var bases = BasisLog()
    /// The index of a call of the last position whose unknown outcome ends the run. No other call may begin then.
    package private(set) var fatal: Int?
    /// The tokens of the runs that calls have started.
    package private(set) var delegated: TokenUsage = TokenUsage()
    package private(set) var cancellation: String?
    /// Whether an operator undoes the effect that has started the run.
    private(set) var isCancelledByUndo: Bool = false
    /// Whether somebody has cancelled the run on purpose, so that it owes no approved call.
    private(set) var areApprovalsWithdrawn: Bool = false
    package private(set) var reads: ReadSet = ReadSet()
    package private(set) var writes: OwnWrites = OwnWrites()
    private(set) var nearNames: NearNames = NearNames()
    private(set) var origins = CallOrigins()
    private(set) var authors = AuthorOrder()
    private var conflicts = ConflictHistory()
    /// The reservations that no call needs any more, and that may not have been given back yet.
    package private(set) var voidReservations: [CapReservation] = []
    /// Whether the store has lost calls of this run. A key may then have been used for two different calls.
    private(set) var hasLostCalls: Bool = false
    private var rules = ReplayRules()
    /// How many questions each call has had.
    private(set) var questionCounts: [CallPlace: Int] = [:]

    package init(caller: Caller) { self.caller = caller }

    /// The calls of any run, for a reader that does not execute it.
    /// - Parameter positions: Later positions are left out.
    package init(_ entries: [RunEntry], positions: Int = .max) {
        caller = entries.runKind?.isCode == true ? .program : .model
        for entry in entries {
            apply(entry.event, at: entry.at, details: entry.details)
            if let note = entry.effect { noteEffect(note, of: entry.event, at: entry.at) }
            let wanted: [ToolCall]
            switch entry.event {
            case .created(let request):
                for copied in request.steps ?? [] { append(copied) }
                continue
            case .answered(let response, _): wanted = response.calls
            case .planned(let calls): wanted = calls
            default: continue
            }
            if steps.count >= positions { return }
            append(wanted.map { Call(wanted: $0) })
        }
    }

    package var open: Int { openIndexes.count }

    package var current: [Call] { steps.last ?? [] }

    package func place(_ index: Int) -> CallPlace { CallPlace(step: steps.count, index: index) }

    package subscript(index: Int) -> Call { _read { yield steps[steps.count - 1][index] } }

    package subscript(place: CallPlace) -> Call { _read { yield steps[place.step - 1][place.index] } }

    /// Is the same for the calls whose caller had seen the same results.
    package func answer(of index: Int, _ given: String?) -> String {
        given.map { "@\($0)" } ?? (self[index].batch == 0 ? "\(steps.count)" : "\(place(self[index].batch))")
    }

    /// Begins a position.
    mutating func append(_ given: [Call]) {
        let calls = given.map { resolve($0) }
        steps.append(calls)
        (openIndexes, fatal) = (calls.indices.filter { calls[$0].outcome == nil }, nil)
        hasGrown = calls.contains { $0.batch > 0 }
        if calls.allSatisfy({ $0.basis == nil }) { bases = BasisLog() }
        for index in openIndexes { bases.resume(&steps[steps.count - 1][index].basis) }
        for index in openIndexes where calls[index].history == nil { register(index) }
    }

    private mutating func register(_ index: Int) {
        let wanted: ToolCall = self[index].wanted
        let author: Author = caller == .program ? wanted.author : .root
        authors.add(author)
        steps[steps.count - 1][index].history = conflicts.take(for: wanted, by: author)
    }

    private mutating func join(_ wanted: [ToolCall]) {
        guard let first = steps.last?.count else { return }
        let last: Int = steps.count - 1
        keepBases()
        let calls = wanted.map { resolve(Call(wanted: $0, basis: bases.basis(reads), batch: first)) }
        steps[last] += calls
        openIndexes += first..<first + wanted.count
        for index in first..<first + wanted.count { register(index) }
    }

    /// Lets a new call take over the step that it repeats.
    private mutating func resolve(_ call: Call) -> Call {
        guard call.outcome == nil, call.keyPlace == nil, let place = call.wanted.repeatedPlace, contains(place),
            let resolved = call.repeating(self[place], at: place, anew: !rules.doubtsFailures)
        else { return call }
        steps[place.step - 1][place.index].setAside = .repeated
        return resolved
    }

    private mutating func apply(_ rewind: RunRewind) {
        let discarded = Set(rewind.discarded)
        for place in rewind.steps where contains(place) && self[place].setAside == nil {
            if discarded.contains(place) { retractReads(of: self[place]) }
            steps[place.step - 1][place.index].putAside(isDiscarded: discarded.contains(place))
            voidUnusedReservation(at: place)
        }
        openIndexes = openIndexes.filter { self[$0].outcome == nil }
    }

    private mutating func keepBases() {
        if !hasGrown { for index in openIndexes { steps[steps.count - 1][index].basis = bases.basis(reads) } }
        hasGrown = true
    }

    /// The reads on which a call of the last position rests. They are valid only for these names.
    package func basis(of index: Int, for names: [String]) -> ReadSet {
        self[index].basis.map { bases.reads(of: $0, for: names) } ?? reads
    }

    mutating func noteEffect(_ note: EffectNote, of event: RunEvent, at time: WallTime) {
        guard case .called(let place, _) = event, isOpen(place) else { return }
        steps[place.step - 1][place.index].attempts.effect = EffectAttempt(
            note, at: place, time, edited: self[place].approval.edited)
    }

    /// Lets calls begin although the run was cancelled: those that undo its steps.
    mutating func forgetCancellation() { cancellation = nil }

    mutating func apply(_ event: RunEvent, at time: WallTime, details: CallDetails? = nil) {
        defer { assertInvariants() }
        switch event {
        case .joined(let wanted, _): join(wanted)
        case .withdrawn(let place): change(place) { $0.isWithdrawn = true }
        case .called(let place, let attempt): change(place) { $0.begin(attempt, at: time) }
        case .deferred(let place, let wait, let attempt):
            change(place) { call in
                // Earlier releases repeated a call after an unknown outcome without an entry.
                if attempt > call.attempts.count { call.attempts.doubt = .unknown }
                call.stage = .deferred(wait)
                call.attempts.count = attempt
                call.attempts.isAbandoned = false
                if case .run(let run) = wait { call.attempts.awaitedRun = run }
            }
        case .retrying(let place, let due, _, _):
            change(place) { call in
                call.stage = .retrying(due)
                call.attempts.doubt = .unknown
                call.attempts.series.addFailure(at: time)
                call.attempts.generation += 1
            }
        case .lookUp(let place, let event):
            if case .found(lost: _?) = event.kind { hasLostCalls = true }
            change(place) { $0.apply(event, at: time) }
        case .asked(let place, let question):
            questionCounts[place] = max(questionCounts[place, default: 0] + 1, question.number)
            if !question.lostActivations.isEmpty { hasLostCalls = true }
            change(place) { $0.ask(question) }
            voidUnusedReservation(at: place)
        case .observed(let place, let observation):
            let author: Author = isOpen(place) ? author(of: place.index) : .root
            @Sendable func learn(_ reads: inout ReadSet) {
                reads.inherit(observation.inherited)
                reads.recall(observation.recalled)
                reads.confirm(observation.confirmed, for: author)
            }
            learn(&reads)
            if hasGrown { bases.add(to: observation.checkedKeys, learn) }
            change(place) { call in
                (call.observation, call.blockage) = (observation, nil)
                call.nameValues = observation.nameValues ?? call.nameValues
            }
        case .blocked(let place, let blockage):
            change(place) { ($0.blockage, $0.blockages) = (blockage, $0.blockages + 1) }
            voidUnusedReservation(at: place)
        case .reserved(let place, let reservation?): change(place) { $0.reservation = reservation }
        case .reserved(let place, nil): voidUnusedReservation(at: place)
        case .returned(let ids): voidReservations.removeAll { ids.contains($0.id) }
        case .conflicted(let place, let conflict):
            if isOpen(place) { reads.apply(conflict, by: author(of: place.index), in: answer(of: place.index, nil)) }
            change(place) { $0.conflict = .found(conflict) }
        case .decided(let place, let decision):
            change(place) { [caller] call in call.apply(decision, endsCall: caller == .model) }
        case .ended(let place, let outcome, let spent):
            delegated += spent
            if isOpen(place), let details { origins.add(outcome, details, nextCall: self.place(current.count)) }
            change(place) {
                ($0.stage, $0.details) = (.ended(outcome), details ?? CallDetails(mayHaveTakenEffect: true))
            }
        case .cancelled(let reason, let by):
            cancellation = reason
            isCancelledByUndo = by == UndoOrder.runName
            areApprovalsWithdrawn = details?.isDenied == true
        case .reopened: reopen(sparing: [])
        case .parked(_, let places): takeBack(places)
        case .rewound(let rewind, _): apply(rewind)
        case .created(let request):
            (rules, reads) = (ReplayRules(kind: request.kind, request: request), request.reads)
            origins = CallOrigins(request)
        case .carried(let carried):
            reads.inherit(carried: carried)
            if hasGrown { bases.add(to: [ReadSet.tagKey]) { $0.inherit(carried: carried) } }
        case .begun, .answered, .planned, .said, .waiting, .forgot, .shortened, .marked, .finished: break
        case .reported, .sent, .requested: break
        }
    }

    /// These hold after any entries, also those of a damaged journal. They look only at the ends of the open calls,
    /// because a position may have thousands.
    private func assertInvariants() {
        assert(openIndexes.count <= current.count, "only calls of the last position are open")
        assert(
            (openIndexes.prefix(1) + openIndexes.suffix(1)).allSatisfy { isOpen(place($0)) },
            "a call that has ended is not listed as open")
        assert(fatal.map { caller == .model && !isOpen(place($0)) } ?? true, "only a model's ended call is fatal")
    }

    private func isOpen(_ place: CallPlace) -> Bool {
        place.step == steps.count && current.indices.contains(place.index) && self[place.index].outcome == nil
    }

    /// A call that has not acted keeps no share of a cap while it waits, nor after its end.
    private mutating func voidUnusedReservation(at place: CallPlace) {
        guard place.step == steps.count, current.indices.contains(place.index),
            let reservation = self[place].reservation,
            !self[place].mayHaveTakenEffect || self[place].details.didNothing
        else { return }
        voidReservations.append(reservation)
        steps[place.step - 1][place.index].reservation = nil
    }

    /// Changes an open call. Entries about other calls are ignored.
    private mutating func change(_ place: CallPlace, _ body: (inout Call) -> Void) {
        let last: Int = steps.count - 1
        guard isOpen(place) else { return }
        body(&steps[last][place.index])
        guard let outcome = self[place.index].outcome else { return }
        assert(openIndexes.contains(place.index), "each call without an outcome is listed as open")
        openIndexes.firstIndex(of: place.index).map { _ = openIndexes.remove(at: $0) }
        // A step that is made again has its old arguments, and so still rests on the old reads.
        if case .succeeded = outcome { steps[last][place.index].basis = nil }
        bases.pause(&steps[last][place.index].basis)
        voidUnusedReservation(at: place)
        conflicts.add(ended: self[place])
        if case .succeeded = outcome, let ended = self[place].history?.ended, !ended.isEmpty {
            reads.end(ended, for: author(of: place.index))
        }
        if let observation = self[place.index].observation {
            let hasSucceeded: Bool = if case .succeeded = outcome { true } else { false }
            let author: Author = author(of: place.index)
            // The children that were started together with this one have not seen what it has written.
            if observation.reads[ReadSet.tagKey]?.contains(where: { $0.origin == .parent }) == true { keepBases() }
            reads.apply(observation, by: author, hasSucceeded: hasSucceeded)
            for key in observation.reads.keys where key != ReadSet.tagKey { nearNames.add(key) }
            if let write = observation.write, self[place.index].mayHaveTakenEffect, caller == .program {
                writes.add(write, at: place)
            }
            if hasSucceeded, hasGrown {
                bases.add(to: observation.writtenKeys) { $0.apply(writesOf: observation, by: author) }
            }
        }
        if case .unknown = outcome, caller == .model { fatal = fatal ?? place.index }
    }

    /// - Parameter spared: The calls that keep their failures and cancellations, because the code has gone on.
    mutating func reopen(sparing spared: Set<CallPlace>) {
        // A run that has forgotten its cancellation only goes on with its undos.
        if cancellation != nil { areApprovalsWithdrawn = false }
        cancellation = nil
        isCancelledByUndo = false
        guard var calls = steps.popLast() else { return }
        for index in calls.indices where calls[index].setAside == nil {
            let isSpared: Bool = spared.contains(CallPlace(step: steps.count + 1, index: index))
            if isSpared, calls[index].outcome != nil { continue }
            retractReads(of: calls[index])
            calls[index].reopen(repeatsFailures: caller == .program, anew: !rules.doubtsFailures)
            if !isSpared { calls[index].isWithdrawn = false }
        }
        append(calls)
    }

    private mutating func retractReads(of call: Call) {
        guard caller == .program, case .failed? = call.outcome, let observation = call.observation else { return }
        reads.retract(observation, by: call.wanted.author)
    }

    /// Like ``reopen(sparing:)``, for a run that is parked. It has not ended, so its other calls stay as they are.
    private mutating func takeBack(_ places: [CallPlace]) {
        guard var calls = steps.popLast() else { return }
        for index in places.map(\.index) where calls.indices.contains(index) {
            let call = calls[index]
            retractReads(of: call)
            calls[index].reopen(repeatsFailures: true, anew: !rules.doubtsFailures)
            calls[index].isWithdrawn = false
            // A cancellation may come before the next attempt, and must not report a doubt.
            if !call.mayHaveTakenEffect, calls[index].attempts.doubt == .none {
                calls[index].attempts.doubt = .rolledBack
            }
        }
        append(calls)
    }
}
