import HoldfastRuntime

/// Gives an executor the steps that a workflow's code asks for, and ends the code's pauses and time limits.
struct StepSource: CallSource {
    typealias State = StepState
    private typealias Reception = (index: Int, event: Mailbox.Event)

    /// How many steps run at the same time, unless the code says otherwise.
    static let usualWidth: Int = 8

    var orders: [CallOrder] = []
    var width: Int = Self.usualWidth
    /// Nil until the code begins.
    var channel: StepChannel?
    /// Set if the execution may stay in memory while its run waits.
    var kept: KeptExecution?
    /// Whether all steps with a name were pure, as far as the code has asked for them here.
    private(set) var purity: [String: Bool] = [:]
    /// Makes the steps that undo those at these places.
    var undos: [CallPlace: @Sendable (JSONValue) -> StepOrder] = [:]
    /// See ``StepOrder/continueChild``.
    private(set) var childHosts: [CallPlace: @Sendable (ToolContext) async -> Void] = [:]
    private(set) var hasAnswers: Bool = false
    /// The position of ``orders``, and the indexes of its pauses that may be open.
    private var position: Int = 0
    private var pauses: [Int] = []
    /// The same for the steps that wait for an event.
    private var receivers: [Int] = []
    /// The last step that has blocked the code.
    private var blocker: CallPlace?

    var isIndependent: Bool { channel?.isIndependent == true }

    /// Takes note of the step that the code means by a recorded one.
    mutating func adopt(_ order: StepOrder, at place: CallPlace, _ executor: inout CallExecutor<StepState>) {
        purity[order.tool.name] = order.tool.effect == .pure && purity[order.tool.name] != false
        undos[place] = order.undo
        childHosts[place] = order.continueChild
        if order.tool.rules.isRead {
            let read = executor.state.calls[executor.state.calls[place].reusedPlace ?? place]
            executor.remember(reading: order.order(for: read.wanted), read)
        }
        guard place.step == executor.state.calls.steps.count else { return }
        if place.step != position {
            (orders, pauses, receivers, hasAnswers, position) = ([], [], [], false, place.step)
        }
        let call: CallTable.Call = executor.state.calls[place]
        if order.blocksCode, call.outcome == nil { blocker = place }
        hasAnswers = hasAnswers || call.wanted.answerPlace != nil
        var own: CallOrder = order.order(for: call.wanted)
        own.isInsideBlock = order.isInsideLock || !order.heldLocks.isEmpty
        own.mistake = own.deadlock(executor.host.context) ?? executor.state.publications.mistake(of: call.wanted)
        // The child may have no other process, so each execution of this code goes on with it.
        if order.executesChild, case .deferred(.run) = call.stage, !call.attempts.isAbandoned {
            executor.record(.deferred(place, .until(executor.runtime.wallTime), attempt: call.attempts.count))
        }
        // Steps come in any order. None is executed before each open one has its own order.
        while orders.count <= place.index { orders.append(own) }
        orders[place.index] = own
        guard call.reusedPlace == nil else { return }
        if own.pauseEnd != nil { pauses.append(place.index) }
        if !order.awaitedEvents.isEmpty { receivers.append(place.index) }
    }

    /// Records what the code has said since the last time.
    /// - Returns: the index of the first step that this has added or cancelled, or that may now begin.
    @discardableResult
    mutating func takeRequests(_ executor: inout CallExecutor<StepState>, mayAsk: Bool) -> Int? {
        guard let channel else { return nil }
        let taken: StepSequencer.Requests = channel.take(executor.state, mayAsk: mayAsk && !executor.journal.isFull)
        // The turn that has asked for these steps was posted before them.
        takeTurns(&executor)
        var first: Int?
        for event in taken.events {
            switch event {
            case .planned, .joined:
                first = min(first ?? .max, executor.state.calls.current.count)
                for answer in channel.takeAnswers() {
                    let masked = CallbackAnswer(key: answer.key, value: executor.mask.masked(answer.value))
                    executor.record(.marked(masked.mark))
                }
            case .withdrawn(let place):
                first = min(first ?? .max, place.index)
                executor.recordWithdrawal(of: place)
                continue
            default: break
            }
            executor.record(event)
        }
        for (place, order) in taken.steps { adopt(order, at: place, &executor) }
        // These end in the write that asks for them, so that a cancellation finds their effects.
        for (place, _) in taken.steps {
            if let end = executor.state.calls.reusedEnd(at: place) { executor.record(end) }
        }
        width = taken.width ?? width
        executor.machine.schedule.reports.merge(taken.reports) { $1 }
        return taken.reports.isEmpty ? first : 0
    }

    /// Records the answers that the code has got from its models.
    func takeTurns(_ executor: inout CallExecutor<StepState>) {
        for turn in channel?.takeTurns() ?? [] where !executor.state.turns.contains(turn.key) {
            executor.record(.reported(turn.masked(by: executor.mask)), marks: [.keepsJobs])
            turn.trace()
            ModelMeters.count(.answered)
        }
    }

    mutating func exchange(with executor: inout CallExecutor<StepState>) async throws(RunError) -> CodeStatus {
        var status: CodeStatus = CodeStatus()
        let isLive: Bool = executor.state.undoing == nil && executor.state.calls.cancellation == nil
        guard isLive else { return status }
        // Only the driver begins a position.
        status.firstChange = takeRequests(&executor, mayAsk: isIndependent && executor.state.calls.open > 0)
        let now: WallTime = executor.runtime.wallTime
        let hasAllEvents = receivers.isEmpty ? true : await readEvents(before: now, &executor)
        if executor.state.calls.cancellation != nil { return status }
        let reception: Reception? = nextReception(executor.state)
        if hasAllEvents { endWaits(&executor, until: now, before: reception) }
        if let reception, try await mayReceive(&executor) {
            var entry: JournalEvent = executor.state.calls.end(
                reception.index, orders[reception.index], .returned(reception.event.result))
            entry.details?.hasReceived = true
            executor.record(entry)
        }
        status.due = pauses.compactMap { orders[$0].pauseEnd }.min()
        guard let channel else { return status }
        let code: CodeStatus = try await deliver(to: channel, &executor)
        (status.isIdle, status.isStopped) = (code.isIdle, code.isStopped)
        status.due = [status.due, code.due].compactMap(\.self).min()
        let others = pauses.filter { orders[$0].outage == nil }.map { orders[$0].pauseEnd }
        status.dueBesideOutage = (others + [code.due]).compactMap(\.self).min()
        // The run must not begin to wait while an event is ready, and later times must wait for that event.
        if reception != nil { (status.isIdle, status.due) = (false, nil) }
        return status
    }

    private func deliver(
        to channel: StepChannel, _ executor: inout CallExecutor<StepState>
    ) async throws(RunError) -> CodeStatus {
        if channel.keepsCheckpoints, channel.lacksResults(of: executor.state) { try await executor.commit() }
        return channel.deliver(executor.state)
    }

    /// A wait must not time out while its event lies unread in the store.
    /// - Returns: false if the store has not answered.
    private func readEvents(before now: WallTime, _ executor: inout CallExecutor<StepState>) async -> Bool {
        guard position == executor.state.calls.steps.count,
            receivers.contains(where: { executor.state.calls[$0].outcome == nil })
        else { return true }
        let ends: [WallTime] = pauses.compactMap { orders[$0].pauseEnd } + (channel?.timers.map(\.value) ?? [])
        guard ends.contains(where: { $0 <= now }) else { return true }
        if let entries = try? await executor.journal.poll() {
            executor.apply(entries)
            return true
        }
        // The running attempts must not be given up for this.
        try? await executor.runtime.sleep(for: .milliseconds(100))
        return false
    }

    /// The oldest event that an open step waits for, and that came before the step's timeout.
    private mutating func nextReception(_ state: StepState) -> Reception? {
        if position != state.calls.steps.count { receivers = [] }
        receivers.removeAll { state.calls[$0].outcome != nil || state.calls[$0].isWithdrawn }
        let ready: [Reception] = receivers.compactMap { index in
            guard let event = state.mailbox.first(among: state.calls[index].wanted.awaitedEvents),
                event.arrival <= orders[index].pauseEnd ?? event.arrival
            else { return nil }
            return (index, event)
        }
        return ready.min { ($0.event.arrival, $0.index) < ($1.event.arrival, $1.index) }
    }

    /// The loser of a race must not use up an event. So a step gets one only when the code has reacted to all earlier
    /// results, and still waits for it.
    private func mayReceive(_ executor: inout CallExecutor<StepState>) async throws(RunError) -> Bool {
        guard let channel else { return true }
        return try await deliver(to: channel, &executor).isIdle
    }

    func hasWithdrawal(at place: CallPlace) -> Bool { channel?.hasWithdrawal(at: place) == true }

    func prepareWait(_ executor: inout CallExecutor<StepState>, keepsExecution: Bool) {
        // Code that holds a lock must unwind at a wait, so that the lock is released.
        let isKept = keepsExecution && !executor.state.calls.isInsideBlock(orders)
        let worker = executor.host.name
        executor.journal.keeper = isKept ? kept?.lane.mark(for: worker) : nil
        for (name, due) in channel?.timers ?? [:] where executor.state.history.timers[name] != due {
            executor.record(.marked(.timerSet(name, due: due)))
        }
    }

    func unwindBlockedCode(_ calls: CallTable, _ isRunning: (Int) -> Bool) -> Bool {
        // After a cancellation, the code gets neither a new step nor a result before the running attempts have ended.
        if calls.cancellation != nil, channel?.unwindFromHeldStep() == true { return true }
        guard let blocker, !isRunning(blocker.index) else { return false }
        let isUndelivered: Bool = calls.cancellation != nil && channel?.request(at: blocker) != nil
        guard calls[blocker].outcome == nil || isUndelivered else { return false }
        channel?.unwind(from: blocker)
        return true
    }

    /// Ends the pauses and time limits that are due. A worker may come late, so they keep the order of their times.
    private mutating func endWaits(
        _ executor: inout CallExecutor<StepState>, until time: WallTime, before reception: Reception?
    ) {
        var now: WallTime = time
        if let reception { now = min(now, WallTime(microseconds: reception.event.arrival.microseconds - 1)) }
        if position != executor.state.calls.steps.count { pauses = [] }
        pauses.removeAll { executor.state.calls[$0].outcome != nil || executor.state.calls[$0].isWithdrawn }
        var due: [(time: WallTime, entry: JournalEvent)] = []
        for index in pauses {
            guard let end = orders[index].pauseEnd, end <= now else { continue }
            due.append((end, executor.state.calls.end(index, orders[index], .returned([:]))))
        }
        pauses.removeAll { orders[$0].pauseEnd.map { $0 <= now } == true }
        for (name, end) in channel?.timers ?? [:] where end <= now {
            due.append((end, JournalEvent(.marked(.timerFired(name)))))
        }
        for (_, entry) in due.sorted(by: { $0.time < $1.time }) { executor.record(entry) }
    }
}
