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

    fileprivate struct Asked: Sendable {
        let id: Int64
        let order: StepOrder
        let call: ToolCall
        let identity: RecordedSteps.Identity
        var isWithdrawn: Bool = false

        /// Whether the code has gone on without the step.
        var isAbandoned: Bool { isWithdrawn && !order.isAlwaysAwaited }

        var earlierCall: ToolCall? {
            guard let form = order.earlierForm else { return nil }
            var earlier = ToolCall(id: call.id, tool: call.tool, arguments: form.arguments.text)
            earlier.identity = form.identity
            return earlier
        }
    }

    private enum Item: Sendable {
        case results([(place: CallPlace, call: CallTable.Call)])
        case withdrawal(CallPlace, name: String)
        case timer(String)
    }

    /// Whether each step ends by itself. Otherwise the steps of a position end together, and later ones wait.
    let isIndependent: Bool
    private var stall: ReplayStall
    /// For the caller to send.
    package var replies: [CodeReply] = []
    package private(set) var timers: [String: WallTime] = [:]
    package private(set) var end: RunEnd?
    /// The number of the history's entries that ``add(_:)`` has taken.
    package private(set) var known: Int = 0

    private var recorded: RecordedSteps = RecordedSteps()
    /// The ended steps that code with checkpoints may ask for, or skip.
    private var optional: RecordedSteps = RecordedSteps()
    /// The steps that a ``RunRewind`` has set aside, and that a new step can take over.
    private var setAside = RecordedSteps()
    /// Set by ``abandonOrder(after:)``.
    private var unordered: (misfit: Phase, results: [CallPlace: CallTable.Call])?
    /// False for code that does not ask for all its recorded steps again.
    package private(set) var canRewind: Bool
    private let copies: CopyNames
    private var backlog: ArraySlice<Item> = []
    /// The value of ``consumed`` when the code was stopped, which empties the backlog.
    private var consumedAtStop: Int?
    private var hasBegun: Bool = false
    private var isLive: Bool = false
    /// Whether the code has been told to unwind. What it says from then on is no part of the run's history.
    private var isUnwound: Bool = false

    private var placed: [CallPlace: Asked] = [:]
    private var places: [Int64: CallPlace] = [:]
    private var held: [Asked] = []
    /// The open requests during which the code can take no other reply.
    private var blockers: Set<Int64> = []
    private var withdrawals: [CallPlace] = []
    private var requests: Requests = Requests()
    /// A key has one step. Later requests with that key wait for it, or get its result.
    private var followers: [RecordedSteps.Identity: [Asked]] = [:]
    private var keyed: [RecordedSteps.Identity: StepResult] = [:]

    /// For each number of replies, the entries of the history that the code knows after them.
    private var turns: [Int] = [0]
    private var seen: Int?
    private let earlierTimers: [String: WallTime]
    private var patches: [String: Bool]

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
        stall = ReplayStall(limit: stallLimit, isInspected: isInspected, now: now)
        earlierTimers = state.history.timers
        patches = Dictionary(uniqueKeysWithValues: state.history.patches.map { ($0, true) })
        var delivered: Set<CallPlace> = []
        if keepsCheckpoints {
            for case .ended(let places) in state.history.entries { delivered.formUnion(places) }
            (known, turns) = (state.history.entries.count, [state.history.entries.count])
        }
        for (step, calls) in state.forward.enumerated() {
            for (index, call) in calls.enumerated() {
                let place: CallPlace = CallPlace(step: step + 1, index: index)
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

    /// Whether the code can do nothing before it gets another reply.
    package var isIdle: Bool { end != nil || !blockers.isEmpty || seen.map { $0 >= turns.count - 1 } ?? true }
    package var hasNewSteps: Bool { !held.isEmpty }
    package var hasOpenSteps: Bool { !held.isEmpty || !placed.isEmpty }
    /// Whether ``take(_:mayAsk:)`` has work for the executor.
    package var hasNews: Bool { !held.isEmpty || !withdrawals.isEmpty }
    package var unreached: (number: Int, names: String)? { recorded.first.map { ($0.place.step, $0.call.wanted.tool) } }

    /// The number of the history's entries that the code has fitted. Nil once it has reached the end of the journal.
    package var consumed: Int? { consumedAtStop ?? (isLive ? nil : known - backlog.count) }

    /// The next time at which ``phase(at:)`` or the timers have news.
    package var deadline: WallTime? {
        if unordered != nil { return nil }
        let stallEnd: WallTime? = !isLive && isWaiting ? stall.deadline : nil
        let timer: WallTime? = isLive ? timers.values.min() : isIdle ? unrecordedTimer?.due : nil
        return [stallEnd, timer].compactMap(\.self).min()
    }

    /// The request of the step at this place, while that step is open.
    package func request(at place: CallPlace) -> Int64? { placed[place]?.id }

    /// Whether the code has cancelled the step at this place, and ``take(_:mayAsk:)`` has not said so.
    package func hasWithdrawal(at place: CallPlace) -> Bool { withdrawals.contains(place) }

    package mutating func receive(_ message: CodeMessage, now: WallTime) {
        // A branch that has outlived a bug may still cancel a step that runs.
        if end?.isChanged == true, !isUnwound { for id in message.withdrawn { withdraw(id) } }
        // A thread of the code may ask for a step before it learns of the end.
        guard end == nil, !isUnwound else { return replies += message.steps.map { .dropped($0.id) } }
        (seen, hasBegun) = (message.seen, true)
        stall.progressed(at: now)
        requests.reports.merge(message.reports) { $1 }
        requests.width = message.width ?? requests.width
        for (id, order) in message.steps {
            if order.blocksCode { blockers.insert(id) }
            let call: ToolCall = order.call(at: now, isIndependent: isIndependent)
            ask(Asked(id: id, order: order, call: call, identity: RecordedSteps.Identity(call)))
        }
        for id in message.withdrawn { withdraw(id) }
        for name in message.stoppedTimers { timers[name] = nil }
        for (name, span) in message.timers { timers[name] = earlierTimers[name] ?? now.advanced(by: span) }
        drain()
    }

    /// Lets code that knows the results of the first positions go on behind them. It must not have asked for a step.
    package mutating func skip(positions: Int) {
        canRewind = false
        recorded.remove(positions: positions)
        backlog = backlog.drop { item in
            if case .results(let ended) = item { ended[0].place.step <= positions } else { false }
        }
        turns = [known - backlog.count]
        drain()
    }

    /// Gives code that does not fit the results of all recorded steps that it asks for, in any order. It makes no new
    /// step, but names the undos that a cancelled run needs.
    /// - Returns: false if that has been tried already.
    package mutating func abandonOrder(after misfit: Phase) -> Bool {
        guard unordered == nil else { return false }
        var results: [CallPlace: CallTable.Call] = [:]
        for case .results(let ended) in backlog { for (place, call) in ended { results[place] = call } }
        unordered = (misfit, results)
        drain()
        return true
    }

    /// The client has found that all branches of the code wait for steps.
    package mutating func noteStuck(inquiry: Int) { stall.noteStuck(inquiry: inquiry) }

    /// Makes the code unwind from the step at this place. Its other steps stay as they are.
    package mutating func unwind(from place: CallPlace) {
        isUnwound = true
        if let request = request(at: place) { replies.append(.unwind(request)) }
    }

    /// Makes the code unwind if it blocks on a step that has no place yet.
    /// - Returns: whether it does.
    package mutating func unwindFromHeldStep() -> Bool {
        guard let blocker = held.first(where: { blockers.contains($0.id) }) else { return false }
        isUnwound = true
        replies.append(.unwind(blocker.id))
        return true
    }

    /// The code has returned or failed. The steps that it has left behind count as cancelled.
    package mutating func finish(_ end: RunEnd) {
        guard self.end == nil, !isUnwound else { return }
        (self.end, timers) = (end, [:])
        for asked in held + followers.values.joined() { replies.append(.dropped(asked.id)) }
        (held, followers) = ([], [:])
        if isIndependent, !end.isChanged { for place in placed.keys.sorted() { placed[place].map { withdraw($0.id) } } }
        drain()
    }

    /// Whether the run takes the new branch of a change of its code: it has not passed this line before.
    package mutating func isPatched(_ name: String) -> Bool {
        if let known = patches[name] { return known }
        patches[name] = recorded.count == 0
        if recorded.count == 0 { requests.events.append(.marked(.patched(name))) }
        return recorded.count == 0
    }

    package mutating func phase(at now: WallTime) -> Phase {
        if let end, end.isChanged || recorded.count > 0 { return .stopped }
        if let misfit = unordered?.misfit { return isIdle && isWaiting ? misfit : .replaying }
        if isLive { return .live(hasNewSteps: hasNewSteps, isWaiting: isWaiting || !timers.isEmpty) }
        // The journal may lack a time limit that the code needs to get on. An earlier release has recorded none.
        if isIdle, let timer = unrecordedTimer, timer.due <= now { fire(timer.name, at: now) }
        guard isWaiting else { return .replaying }
        if let inquiry = stall.inquire(at: now), isIdle {
            replies.append(.stalled(inquiry: inquiry, for: stall.length(at: now)))
        }
        guard stall.isStuck || stall.isOverdue(at: now) else { return .replaying }
        var cancelled: (step: Int, name: String)?
        if case .withdrawal(let place, let name)? = backlog.first, placed[place] != nil {
            cancelled = (place.step, name)
        }
        if let timer = unrecordedTimer {
            // The recorded cancellation shows that a limit has passed, so there is no need to wait for it again.
            if cancelled != nil, stall.isStuck || !stall.isInspected {
                fire(timer.name, at: now)
                return .replaying
            }
            if now < timer.due, timer.due <= stall.end { return .replaying }
        }
        let (number, name): (Int, String) = cancelled ?? unreached ?? (0, "")
        if stall.isInspected, !stall.isStuck, held.isEmpty {
            return .stalled(step: number, recorded: name, for: stall.length(at: now))
        }
        if cancelled != nil {
            return .changed(step: number, recorded: "\(name), which the code cancelled", wanted: "awaited")
        }
        let waiting: [Asked] = held.isEmpty ? placed.sorted { $0.key < $1.key }.map(\.value) : held
        let names: [String] = waiting.prefix(5).map { $0.call.name(inPlaceOf: recorded.first?.call.wanted) }
        return .changed(step: number, recorded: name, wanted: names.joined(separator: ", "))
    }

    /// Hands over what the journal must record. The caller must do so before it calls anything else.
    /// - Parameter mayAsk: Whether new steps may get their places.
    package mutating func take(_ table: CallTable, mayAsk: Bool) -> Requests {
        guard isLive, end?.isChanged != true else {
            return Requests(steps: exchange(&requests.steps, with: []))
        }
        // A later execution must not mistake a cancelled step for a new one, so these are recorded too.
        let withdrawn: [CallPlace] = exchange(&withdrawals, with: []).filter {
            $0.step == table.steps.count && table[$0].outcome == nil && !table[$0].isWithdrawn
        }
        requests.events += withdrawn.map(RunEvent.withdrawn)
        if mayAsk, !held.isEmpty {
            // Steps join the last position until the code has seen all of it. Resuming a run relies on that.
            let known: Int = turns[min(max(0, seen ?? .max), turns.count - 1)]
            let joins: Bool = !table.steps.isEmpty && (table.open > 0 || known < turns[turns.count - 1])
            var calls: [ToolCall] = held.map(\.call)
            for index in calls.indices where setAside.count > 0 {
                calls[index].repeatedPlace = setAside.take(held[index])?.place
            }
            if calls.count == 1 { calls[0].isIndependent = false }
            requests.events.append(joins ? .joined(calls, seen: known) : .planned(calls))
            let (step, first): (Int, Int) =
                joins ? (table.steps.count, table.current.count) : (table.steps.count + 1, 0)
            for (index, asked) in exchange(&held, with: []).enumerated() {
                let place: CallPlace = CallPlace(step: step, index: first + index)
                put(asked, at: place)
                if asked.isWithdrawn, isUnwanted(asked) { requests.events.append(.withdrawn(place)) }
            }
        }
        return exchange(&requests, with: Requests())
    }

    /// Takes the new entries of the history, and replies as far as the code has asked for them.
    package mutating func add(_ state: StepState) {
        for entry in state.history.entries[known...] {
            switch entry {
            case .ended(let places): backlog.append(.results(places.map { ($0, state.calls[$0]) }))
            case .withdrawn(let place): backlog.append(.withdrawal(place, name: state.calls[place].wanted.tool))
            case .timer(let name): backlog.append(.timer(name))
            }
        }
        known = state.history.entries.count
        drain()
    }

    /// - Returns: the requests that are still open.
    package mutating func removeAll() -> [Int64] {
        consumedAtStop = consumed
        defer { (placed, places, held, followers, timers, backlog) = ([:], [:], [], [:], [:], []) }
        return (Array(placed.values) + held + followers.values.joined()).map(\.id)
    }

    private var isWaiting: Bool {
        !held.isEmpty || end == nil && placed.values.contains { !$0.isAbandoned || !isUnwanted($0) }
    }

    /// The next time limit that the journal does not know. A known one fires in a replay only where it did before.
    private var unrecordedTimer: (name: String, due: WallTime)? {
        timers.filter { earlierTimers[$0.key] == nil }.min { $0.value < $1.value }.map { ($0.key, $0.value) }
    }

    private mutating func fire(_ timer: String, at now: WallTime) {
        timers[timer] = nil
        stall.progressed(at: now)
        replies.append(.timer(timer, turn(isRecorded: false)))
    }

    private func isUnwanted(_ asked: Asked) -> Bool { followers[asked.identity]?.isEmpty != false }

    private mutating func ask(_ asked: Asked) {
        if let result = keyed[asked.identity] { return reply([(asked.id, result)], isRecorded: false) }
        if followers[asked.identity] != nil { return followers[asked.identity, default: []].append(asked) }
        if let step = optional.take(asked.call), let result = StepResult(step.call) {
            requests.steps.append((step.place, asked.order))
            if asked.identity.isKey { keyed[asked.identity] = result }
            return reply([(asked.id, result)], isRecorded: false)
        }
        if asked.identity.isKey { followers[asked.identity] = [] }
        var step: RecordedSteps.Step? = recorded.take(asked)
        for earlier in recorded.count > 0 ? copies.earlierForms(of: asked.call) : [] where step == nil {
            step = recorded.take(copyOf: earlier)
        }
        if let step { put(asked, at: step.place) } else { held.append(asked) }
    }

    private mutating func put(_ asked: Asked, at place: CallPlace) {
        assert(placed[place] == nil, "a place has one request")
        (placed[place], places[asked.id]) = (asked, place)
        requests.steps.append((place, asked.order))
    }

    private mutating func withdraw(_ id: Int64) {
        blockers.remove(id)
        if let place = places[id], let asked = placed[place] {
            placed[place]?.isWithdrawn = true
            if !asked.isWithdrawn, isUnwanted(asked) { withdrawals.append(place) }
        } else if let index = held.lastIndex(where: { $0.id == id }) {
            held[index].isWithdrawn = true
        } else if let (identity, waiting) = followers.first(where: { $0.value.contains { $0.id == id } }) {
            followers[identity] = waiting.filter { $0.id != id }
            replies.append(.dropped(id))
        }
    }

    /// These hold whatever the code sends, also if it uses the id of a request twice.
    private func assertInvariants() {
        assert(!isLive || recorded.count == 0, "new steps wait until the code has asked for all recorded ones")
        assert(places.count <= placed.count, "each request with a place is kept under that place")
        assert(end == nil || held.isEmpty, "code that has ended begins no step")
        assert(turns[turns.count - 1] <= known - backlog.count, "the code knows only entries that were delivered")
    }

    private mutating func drain() {
        defer { assertInvariants() }
        if let results = unordered?.results {
            for place in placed.keys.sorted() { if let call = results[place] { deliver([(place, call)]) } }
            return
        }
        while let item = backlog.first {
            switch item {
            case .results(let ended):
                // Looking at the last one first keeps a wide position from being searched again for each request.
                guard ended.reversed().allSatisfy({ placed[$0.place] != nil }) else { return }
                backlog.removeFirst()
                deliver(ended)
            case .withdrawal(let place, _):
                guard let asked = placed[place], asked.isWithdrawn || end != nil || !isIndependent else { return }
                backlog.removeFirst()
            case .timer(let name):
                // The code must have begun, or nobody would get the reply.
                guard hasBegun || end != nil else { return }
                backlog.removeFirst()
                timers[name] = nil
                replies.append(.timer(name, turn(isRecorded: true)))
            }
        }
        backlog = []
        if recorded.count == 0 { isLive = true }
    }

    private mutating func deliver(_ ended: [(place: CallPlace, call: CallTable.Call)]) {
        var results: [(id: Int64, result: StepResult)] = []
        var again: [Asked] = []
        for (place, call) in ended {
            guard let asked = placed.removeValue(forKey: place) else { continue }
            places[asked.id] = nil
            // A damaged journal may list a step as ended that has no outcome.
            guard let result = StepResult(call) else { continue }
            if asked.isAbandoned { replies.append(.dropped(asked.id)) } else { results.append((asked.id, result)) }
            guard let waiting = followers.removeValue(forKey: asked.identity) else { continue }
            if call.isDropped {
                again += waiting
            } else {
                keyed[asked.identity] = result
                results += waiting.map { ($0.id, result) }
            }
        }
        if !results.isEmpty { reply(results, isRecorded: true) }
        for asked in again { ask(asked) }
    }

    private mutating func reply(_ results: [(id: Int64, result: StepResult)], isRecorded: Bool) {
        if !blockers.isEmpty { blockers.subtract(results.map(\.id)) }
        replies.append(.results(results, turn(isRecorded: isRecorded)))
    }

    private mutating func turn(isRecorded: Bool) -> CodeTurn {
        let entry: Int = known - backlog.count
        stall.discardInquiries()
        assert(entry >= turns[turns.count - 1], "the code gets the history in its order")
        turns.append(isRecorded ? entry : turns[turns.count - 1])
        return CodeTurn(serial: turns.count - 1, entry: isRecorded ? entry : nil)
    }
}

extension RecordedSteps {
    fileprivate mutating func take(_ asked: StepSequencer.Asked) -> Step? {
        let isWait: Bool = asked.order.keepsFirstArguments && asked.order.key == nil
        return isWait ? take(wait: asked.call) : take(asked.call, or: asked.earlierCall)
    }
}
