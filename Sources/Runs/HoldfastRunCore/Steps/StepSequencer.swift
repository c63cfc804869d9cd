package import HoldfastRuntime

/// Stands between a run's journal and code that asks for steps in any order, from any task. It has no effects.
///
/// The code gets its results in the order of the run's history, in every execution. While the code catches up with the
/// journal, new steps are held back. So no step begins before the code has shown that it fits all that is recorded.
package struct StepSequencer: Sendable {
    package enum Phase: Sendable, Equatable {
        /// The code has not reached the end of the journal.
        case replaying
        /// It has not got on for a long time, but nothing shows that it never will.
        case stalled(step: Int, recorded: String, for: Duration)
        /// It waits for steps, and the journal expects another one.
        case changed(step: Int, recorded: String, wanted: String)
        /// It asks a model, and the journal expects that request with another prompt.
        case reworded(PromptChange)
        /// It has ended, and does not fit the journal.
        case stopped
        case live(hasNewSteps: Bool, isWaiting: Bool)
    }

    package struct Requests: Sendable {
        package var events: [RunEvent] = []
        /// The steps that have got their places.
        package var steps: [(place: CallPlace, order: StepOrder)] = []
        package var width: Int?
        package var reports: [String: AnswerReport] = [:]
    }

    /// How the code gets its results.
    enum Mode: Sendable {
        /// In the order of the history, as far as the code asks for its recorded steps. New steps are held back.
        case replaying(ReplayStall)
        /// In any order, since the code does not fit. See ``abandonOrder(after:)``.
        case unordered(misfit: Phase, results: [CallPlace: CallTable.Call])
        /// The code has asked for all recorded steps, so new ones may begin.
        case live
        /// The code gets no more replies. It had come to this point; see ``consumed``.
        case closed(consumed: Int?)
    }

    indirect enum Code: Sendable {
        /// It has sent no message, so nobody would get a reply.
        case starting
        case running
        case ended(RunEnd)
        /// It has been told to unwind, perhaps after this end. Its later requests are no part of the history.
        case unwound(RunEnd?)
    }

    /// Whether each step ends by itself. Otherwise the steps of a position end together, and later ones wait.
    package let isIndependent: Bool
    /// False for code that does not ask for all its recorded steps again.
    package private(set) var canRewind: Bool
    /// For the caller to send.
    package var replies: [CodeReply] = []
    /// When the code's time limits pass, by their names.
    package internal(set) var timers: [String: WallTime] = [:]

    var mode: Mode
    private var code = Code.starting
    var open = StepRequests()
    var history: HistoryCursor
    /// The recorded steps that the code must still ask for.
    var recorded = RecordedSteps()
    /// The ended steps that code with checkpoints may ask for, or skip.
    private var optional = RecordedSteps()
    /// The steps that a ``RunRewind`` has set aside, and that a new step can take over.
    private var setAside = RecordedSteps()
    /// The results of the steps with keys, for later requests with those keys.
    private var keyed: [RecordedSteps.Identity: StepResult] = [:]
    /// The time limits that earlier executions have set.
    let earlierTimers: [String: WallTime]
    /// The answers that ``isPatched(_:)`` has given, in this execution or an earlier one.
    private var patches: [String: Bool]
    private let copies: CopyNames
    /// ``take(_:mayAsk:)`` hands these over next.
    private var requests = Requests()

    /// - Parameters:
    ///   - keepsCheckpoints: Whether the code continues from a checkpoint of its own, and so has no order to keep.
    ///   - stallLimit, isInspected: See ``ReplayStall``.
    package init(
        _ state: StepState, of run: String, isIndependent: Bool, keepsCheckpoints: Bool, stallLimit: Duration,
        isInspected: Bool = false, now: WallTime
    ) {
        copies = CopyNames(run, state.request)
        self.isIndependent = isIndependent
        canRewind = !keepsCheckpoints
        mode = .replaying(ReplayStall(limit: stallLimit, isInspected: isInspected, now: now))
        history = HistoryCursor(at: keepsCheckpoints ? state.history.entries.count : 0)
        earlierTimers = state.history.timers
        patches = Dictionary(uniqueKeysWithValues: state.history.patches.map { ($0, true) })
        var delivered: Set<CallPlace> = []
        if keepsCheckpoints { for case .ended(let places) in state.history.entries { delivered.formUnion(places) } }
        for (step, calls) in state.forward.enumerated() {
            for (index, call) in calls.enumerated() {
                let place = CallPlace(step: step + 1, index: index)
                if let fate = call.setAside {
                    if fate != .discarded, fate != .repeated { setAside.add(call, at: place) }
                } else if !delivered.contains(place) {
                    recorded.add(call, at: place)
                } else if !call.isDropped {
                    optional.add(call, at: place)
                }
            }
        }
        add(state)
    }

    package var end: RunEnd? {
        switch code {
        case .ended(let end), .unwound(let end?): end
        case .starting, .running, .unwound(nil): nil
        }
    }

    package var hasEnded: Bool {
        switch code {
        case .ended, .unwound(_?): true
        case .starting, .running, .unwound(nil): false
        }
    }

    /// Whether the code has ended because it does not fit the journal.
    package var hasMisfit: Bool { hasEnded && end?.isChanged == true }

    /// Whether the code can do nothing before it gets another reply.
    package var isIdle: Bool { hasEnded || !open.blockers.isEmpty || history.hasSeenAllReplies }
    package var hasNewSteps: Bool { !open.held.isEmpty }
    package var hasOpenSteps: Bool { hasNewSteps || !open.placed.isEmpty }
    /// Whether ``take(_:mayAsk:)`` has work for the executor.
    package var hasNews: Bool { hasNewSteps || !open.withdrawals.isEmpty }
    /// The number of the history's entries that ``add(_:)`` has taken.
    package var known: Int { history.known }
    package var placedRequests: Set<Int64> { Set(open.placed.values.map(\.id)) }
    package var unreached: (number: Int, names: String)? { recorded.first.map { ($0.place.step, $0.call.wanted.tool) } }

    /// The number of the history's entries that the code has fitted. Nil once it has reached the end of the journal.
    package var consumed: Int? {
        switch mode {
        case .replaying, .unordered: history.reached
        case .live: nil
        case .closed(let consumed): consumed
        }
    }

    /// The request of the step at this place, while that step is open.
    package func request(at place: CallPlace) -> Int64? { open.placed[place]?.id }

    /// Whether the code has cancelled the step at this place, and ``take(_:mayAsk:)`` has not said so.
    package func hasWithdrawal(at place: CallPlace) -> Bool { open.withdrawals.contains(place) }

    /// All steps and cancellations of the code come in here. After the code's end, this refuses each step.
    package mutating func receive(_ message: CodeMessage, now: WallTime) {
        guard isTakingSteps else {
            // A branch that has outlived a bug may still cancel a step that runs.
            if case .ended(let end) = code, end.isChanged { withdraw(message.withdrawn) }
            // A thread of the code may ask for a step before it learns of the end.
            return replies += message.steps.map { .dropped($0.id) }
        }
        code = .running
        history.seen = message.seen
        changeStall { $0.progressed(at: now) }
        requests.reports.merge(message.reports) { $1 }
        requests.width = message.width ?? requests.width
        for (id, order) in message.steps {
            if order.blocksCode { open.blockers.insert(id) }
            ask(StepRequest(id: id, order: order, call: order.call(at: now, isIndependent: isIndependent)))
        }
        withdraw(message.withdrawn)
        for name in message.stoppedTimers { timers[name] = nil }
        for (name, span) in message.timers { timers[name] = earlierTimers[name] ?? now.advanced(by: span) }
        drain()
    }

    /// Lets code that knows the results of the first positions go on behind them. It must not have asked for a step.
    package mutating func skip(positions: Int) {
        canRewind = false
        recorded.remove(positions: positions)
        history.skip(positions: positions)
        drain()
    }

    /// Gives code that does not fit the results of all recorded steps that it asks for, in any order. It makes no new
    /// step, but names the undos that a cancelled run needs.
    /// - Returns: false if that has been tried already.
    package mutating func abandonOrder(after misfit: Phase) -> Bool {
        guard case .replaying = mode else { return false }
        var results: [CallPlace: CallTable.Call] = [:]
        for case .results(let ended) in history.backlog { for (place, call) in ended { results[place] = call } }
        mode = .unordered(misfit: misfit, results: results)
        drain()
        return true
    }

    /// Makes the code unwind from the step at this place. Its other steps stay as they are.
    package mutating func unwind(from place: CallPlace) {
        code = .unwound(end)
        if let request = request(at: place) { replies.append(.unwind(request)) }
    }

    /// Makes the code unwind if it blocks on a step that has no place yet.
    /// - Returns: whether it does.
    package mutating func unwindFromHeldStep() -> Bool {
        guard let blocker = open.held.first(where: { open.blockers.contains($0.id) }) else { return false }
        code = .unwound(end)
        replies.append(.unwind(blocker.id))
        return true
    }

    /// The code has returned or failed. The steps that it has left behind count as cancelled.
    package mutating func finish(_ end: RunEnd) {
        guard isTakingSteps else { return }
        code = .ended(end)
        timers = [:]
        replies += (open.held + open.followers.values.joined()).map { .dropped($0.id) }
        open.held = []
        open.followers = [:]
        if isIndependent, !end.isChanged { withdraw(open.placed.sorted { $0.key < $1.key }.map(\.value.id)) }
        drain()
    }

    /// Whether the run takes the new branch of a change of its code: it has not passed this line before.
    package mutating func isPatched(_ name: String) -> Bool {
        if let known = patches[name] { return known }
        patches[name] = recorded.count == 0
        if recorded.count == 0 { requests.events.append(.marked(.patched(name))) }
        return recorded.count == 0
    }

    /// Hands over what the journal must record. The caller must do so before it calls anything else.
    /// - Parameter mayAsk: Whether new steps may get their places.
    package mutating func take(_ table: CallTable, mayAsk: Bool) -> Requests {
        guard case .live = mode, !hasMisfit else {
            return Requests(steps: exchange(&requests.steps, with: []))
        }
        // A later execution must not mistake a cancelled step for a new one, so these are recorded too.
        let withdrawn = exchange(&open.withdrawals, with: []).filter {
            $0.step == table.steps.count && table[$0].outcome == nil && !table[$0].isWithdrawn
        }
        requests.events += withdrawn.map(RunEvent.withdrawn)
        if mayAsk, hasNewSteps { place(exchange(&open.held, with: []), in: table) }
        return exchange(&requests, with: Requests())
    }

    /// Takes the new entries of the history, and replies as far as the code has asked for them.
    package mutating func add(_ state: StepState) {
        history.read(state)
        drain()
    }

    /// - Returns: the requests that are still open.
    package mutating func close() -> [Int64] {
        mode = .closed(consumed: consumed)
        timers = [:]
        return exchange(&open, with: StepRequests()).ids
    }

    mutating func nextTurn(isRecorded: Bool) -> CodeTurn {
        changeStall { $0.discardInquiries() }
        return history.nextTurn(isRecorded: isRecorded)
    }

    private var isTakingSteps: Bool {
        switch code {
        case .starting, .running: true
        case .ended, .unwound: false
        }
    }

    /// Finds the step that a request means: one with the same key, a recorded one, or a new one.
    private mutating func ask(_ request: StepRequest) {
        let identity = request.identity
        if let result = keyed[identity] { return reply([(request.id, result)], isRecorded: false) }
        if open.followers[identity] != nil { return open.followers[identity, default: []].append(request) }
        if let step = optional.take(whole: request.call), let result = StepResult(step.call) {
            requests.steps.append((step.place, request.order))
            if identity.isKey { keyed[identity] = result }
            return reply([(request.id, result)], isRecorded: false)
        }
        if identity.isKey { open.followers[identity] = [] }
        var step = request.take(from: &recorded)
        for earlier in recorded.count > 0 ? copies.earlierForms(of: request.call) : [] where step == nil {
            step = recorded.take(copyOf: earlier) ?? earlier.abridged.flatMap { recorded.take(copyOf: $0) }
        }
        if let step { put(request, at: step.place) } else { open.held.append(request) }
    }

    private mutating func place(_ new: [StepRequest], in table: CallTable) {
        // Steps join the last position until the code has seen all of it. Resuming a run relies on that.
        let seen = history.seenEntries
        let joins = !table.steps.isEmpty && (table.open > 0 || seen < history.sentEntries)
        var calls = new.map { $0.order.needsWholeArguments ? $0.call : $0.call.abridged ?? $0.call }
        for index in calls.indices where setAside.count > 0 {
            calls[index].repeatedPlace = new[index].take(from: &setAside)?.place
        }
        if calls.count == 1 { calls[0].isIndependent = false }
        requests.events.append(joins ? .joined(calls, seen: seen) : .planned(calls))
        let first = joins ? table.place(table.current.count) : CallPlace(step: table.steps.count + 1, index: 0)
        for (number, request) in new.enumerated() {
            let place = CallPlace(step: first.step, index: first.index + number)
            put(request, at: place)
            if request.isWithdrawn, !open.hasFollowers(request) { requests.events.append(.withdrawn(place)) }
        }
    }

    private mutating func put(_ request: StepRequest, at place: CallPlace) {
        open.put(request, at: place)
        requests.steps.append((place, request.order))
    }

    private mutating func withdraw(_ ids: [Int64]) {
        for id in ids where open.withdraw(id) { replies.append(.dropped(id)) }
    }

    /// Sends all replies that the code can get now.
    private mutating func drain() {
        switch mode {
        case .closed: break
        case .unordered(_, let results):
            for place in open.placed.keys.sorted() { if let call = results[place] { deliver([(place, call)]) } }
        case .replaying, .live:
            while let entry = history.backlog.first {
                guard isReached(entry) else { return }
                history.backlog.removeFirst()
                if case .results(let ended) = entry { deliver(ended) }
                guard case .timer(let name) = entry else { continue }
                timers[name] = nil
                replies.append(.timer(name, nextTurn(isRecorded: true)))
            }
            history.backlog = []
            if recorded.count == 0 { mode = .live }
        }
    }

    /// Whether the code has done what it had done before this entry of the history.
    private func isReached(_ entry: HistoryCursor.Entry) -> Bool {
        switch entry {
        // Looking at the last one first keeps a wide position from being searched again for each request.
        case .results(let ended): ended.reversed().allSatisfy { open.placed[$0.place] != nil }
        case .withdrawal(let place, _): open.placed[place].map { $0.isWithdrawn || hasEnded || !isIndependent } == true
        case .timer: if case .starting = code { false } else { true }
        }
    }

    private mutating func deliver(_ ended: [(place: CallPlace, call: CallTable.Call)]) {
        var results: [(id: Int64, result: StepResult)] = []
        var again: [StepRequest] = []
        for (place, call) in ended {
            // A damaged journal may list a step as ended that has no outcome.
            guard let request = open.remove(at: place), let result = StepResult(call) else { continue }
            if request.isAbandoned {
                replies.append(.dropped(request.id))
            } else {
                results.append((request.id, result))
            }
            guard let waiting = open.followers.removeValue(forKey: request.identity) else { continue }
            if call.isDropped {
                again += waiting
            } else {
                keyed[request.identity] = result
                results += waiting.map { ($0.id, result) }
            }
        }
        if !results.isEmpty { reply(results, isRecorded: true) }
        for request in again { ask(request) }
    }

    private mutating func reply(_ results: [(id: Int64, result: StepResult)], isRecorded: Bool) {
        if !open.blockers.isEmpty { open.blockers.subtract(results.map(\.id)) }
        replies.append(.results(results, nextTurn(isRecorded: isRecorded)))
    }
}
