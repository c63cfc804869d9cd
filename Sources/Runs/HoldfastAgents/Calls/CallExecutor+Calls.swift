import HoldfastRuntime
import Synchronization

// In a call, these round trips wait for each other:
//
// - with an effect. Before its function: journal, witness. After it: none, because the result goes with the next
//   write.
// - with a free `lock`, from Python. Before its function: journal, then witness and lock together. After it: none.
// - with `writes`. Before its function: lock, claim, journal, witness. After it: journal.
//
// The journal must precede the witness, or a crash between them would look like a store that has lost a write. It must
// also hold the claim before the call begins.

/// An attempt that has ended.
struct AttemptEnd: Sendable {
    let attempt: AgentLoop.PlannedCall
    let outcome: ToolOutcome
    /// Those of the reads that were repeated after a write.
    var digests: [String: String] = [:]
}

/// Chooses, announces and settles the attempts of calls.
extension CallExecutor {
    /// The work that may begin now.
    struct Choice {
        var attempts: [AgentLoop.PlannedCall] = []
        var lookUps: [Int] = []
        /// The next time at which a call or a look-up is repeated.
        private(set) var retry: Instant?

        mutating func retry(at time: Instant?) { if let time { retry = min(retry ?? time, time) } }
    }

    /// Divides the chosen attempts into those that have all they need, and those that must be checked first. Frees the
    /// locks of calls that were prepared, and cannot begin after all.
    mutating func prepare(
        _ chosen: [AgentLoop.PlannedCall], _ orders: [CallOrder], _ passed: inout [Int: CallAccess]
    ) async -> (attempts: [AgentLoop.PlannedCall], checks: [(index: Int, check: WriteCheck)]) {
        for index in passed.keys where !chosen.contains(where: { $0.context.index == index }) {
            passed[index] = nil
            await host.locks.release(state.calls.place(index))
        }
        var (attempts, checks): ([AgentLoop.PlannedCall], [(index: Int, check: WriteCheck)]) = ([], [])
        for var attempt in chosen {
            let index: Int = attempt.context.index
            if passed[index] == nil, let check = check(of: index, orders[index]) {
                polled.markPolled(state.calls.place(index))
                checks.append((index, check))
                continue
            }
            if passed[index] == nil { passed[index] = await access(of: index, orders[index]) }
            attempt.context.access = passed[index]
            attempts.append(attempt)
        }
        return (attempts, checks)
    }

    func work(of attempt: AgentLoop.PlannedCall, _ order: CallOrder) -> @Sendable () async -> AttemptEnd {
        let isRetry = state.calls[attempt.context.index].failures > 0
        let runner: ToolRunner = ToolRunner(
            runtime: runtime, timeLimit: timeLimit, deadline: deadline, observe: host.observe,
            report: isRetry ? nil : host.report)
        let digests: (@Sendable () async -> [String: String])? = digestsAfterWrite(attempt, order)
        let write: StoreCheckedWrite? = storeCheckedWrite(attempt, order)
        let output: StreamPart = stream.begin(state.calls.place(attempt.context.index).streamPart)
        return { [stop = host.stop, stream] in
            var attempt: AgentLoop.PlannedCall = attempt
            (attempt.context.output, attempt.context.stop) = (output, stop)
            let outcome: ToolOutcome = await StreamPart.$ofStep.withValue(output) {
                await StartingCall.$current.withValue(attempt.context.startingCall) {
                    await ReportedStarts.$current.withValue(attempt.context.reportedStarts) {
                        guard let write else { return await runner.attempt(attempt) }
                        return await write.attempt(attempt, with: runner)
                    }
                }
            }
            switch outcome {
            case .succeeded, .later: break
            // A person who has stopped an answer keeps what they have read.
            default: if !(Task.isCancelled && stop.isRequested) { output.void() }
            }
            output.close()
            // A recorded call is never made again, so the store must have its output first.
            await stream.flush()
            var end: AttemptEnd = AttemptEnd(attempt: attempt, outcome: outcome)
            if case .succeeded = end.outcome, let digests { end.digests = await digests() }
            return end
        }
    }

    /// Writes the attempts, and all that happened before, before any of them can take effect. The pure steps of a
    /// workflow need not wait for that.
    /// - Returns: false if the attempts must not begin, because the store had news that may forbid them.
    mutating func announce(_ attempts: [AgentLoop.PlannedCall], _ orders: [CallOrder]) async throws(RunError)
        -> Bool
    {
        let events: [JournalEvent] = attempts.flatMap { attempt -> [JournalEvent] in
            let index: Int = attempt.context.index
            let called = JournalEvent(
                .called(state.calls.place(index), attempt: attempt.context.attempt),
                effect: effectNote(of: index, orders[index]))
            return senderEntry(of: attempt).map { [JournalEvent($0), called] } ?? [called]
        }
        let hasEffects: Bool = attempts.contains { $0.tool.effect != .pure }
        let mustWait: Bool = hasEffects || state.calls.caller == .model
        guard mustWait || journal.hasPending && writeTime <= runtime.now else {
            for event in events { record(event) }
            return true
        }
        let answer: RunJournal.Answer = try await journal.commit(
            unlessWoken: events, checksControls: hasEffects, summary: state.summary)
        guard case .written = answer else {
            apply(try await journal.news())
            return false
        }
        for entry in events { state.apply(entry, at: runtime.wallTime) }
        // A write that was repeated after a lost reply may have been overtaken by a cancellation.
        apply(try await journal.news())
        guard Task.isCancelled || state.calls.cancellation != nil else {
            return try await passWitness(attempts, orders)
        }
        for context in attempts.map(\.context) {
            record(.deferred(state.calls.place(context.index), .until(runtime.wallTime), attempt: context.attempt))
        }
        return false
    }

    /// Advances the calls that are not running, and chooses those that the `CallSchedule` lets begin.
    /// - Parameter agenda: The calls to look at when no more attempts can begin, so that a person gets all questions
    ///   at once.
    mutating func choose(
        from source: some CallSource<State>, _ running: Set<Int>, _ agenda: inout CallAgenda
    ) async throws(RunError) -> Choice {
        if mustStop { return Choice() }
        let (orders, width): ([CallOrder], Int) = (source.orders, max(1, source.width))
        if polled.wakes != journal.wakes { agenda.first = 0 }
        if agenda.alarm.map({ $0 <= runtime.wallTime }) == true { (agenda.first, agenda.alarm) = (0, nil) }
        defer { agenda.first = .max }
        polled.begin(wakes: journal.wakes)
        if source.hasAnswers { try await askPermissions(orders, running) }
        schedule.beginPass(state.calls, orders, free: width - running.count, hasAnswers: source.hasAnswers)
        var choice: Choice = Choice()
        for index in state.calls.openIndexes where state.calls[index].outcome == nil {
            if schedule.isFull, agenda.first == .max { break }
            if schedule.isFull, index < agenda.first { continue }
            let order: CallOrder = orders[index]
            let action: CallTable.Action? = running.contains(index) ? nil : try await advance(index, order)
            let stage: CallSchedule.Stage = schedule.stage(
                of: index, order, readiness(of: index, for: action), names: names(of: index, order), in: state.calls,
                now: runtime.now)
            switch (stage, action) {
            case (.begins, .begin(let arguments)): choice.attempts.append(attempt(index, order, arguments))
            case (.leftOut(let reason), _): try await note(state.calls.end(index, order, .failed(reason)), index)
            case (_, .lookUp): choice.lookUps.append(index)
            case (_, .wait): choice.retry(at: endOfShortPause(of: index, order))
            default: break
            }
            if let due = state.calls[index].due, due > runtime.wallTime { agenda.wake(at: due) }
        }
        choice.retry(at: schedule.nextPass(state.calls, now: runtime.now))
        return mustStop ? Choice() : choice
    }

    private func readiness(of index: Int, for action: CallTable.Action?) -> CallSchedule.Readiness {
        guard case .begin = action else { return .notReady }
        // A call that was blocked is checked again only after its run has been woken, or after its pause.
        let isBlocked: Bool = state.calls[index].blockage.map { $0.until > runtime.wallTime } == true
        return isBlocked && polled.wasPolled(state.calls.place(index)) ? .blockedByOtherRun : .ready
    }

    /// When a call or its look-up is repeated, if the run stays on its worker until then.
    private func endOfShortPause(of index: Int, _ order: CallOrder) -> Instant? {
        let end: Instant
        switch state.calls[index].stage {
        case .retrying(let time): end = runtime.instant(of: time)
        case .lookingUp(let plan): end = runtime.instant(of: plan.due ?? runtime.wallTime)
        default: return nil
        }
        let longest: Duration = order.blocksCode ? shortWait : runtime.pauseOnWorker(usually: .seconds(5))
        return runtime.now.duration(to: end) <= longest ? end : nil
    }

    /// Asks all questions of the open answers, because their other calls depend on them.
    private mutating func askPermissions(_ orders: [CallOrder], _ running: Set<Int>) async throws(RunError) {
        for index in state.calls.openIndexes where !running.contains(index) {
            switch state.calls[index].stage {
            case .ready where orders[index].tool.approval.isNeeded(for: orders[index].arguments), .decided:
                _ = try await advance(index, orders[index])
            default: break
            }
        }
    }

    /// Does what the table says, until the call waits or could begin an attempt or a look-up.
    private mutating func advance(_ index: Int, _ order: CallOrder) async throws(RunError) -> CallTable.Action {
        guard try await findNames(index, order) else { return .wait }
        if state.calls[index].isWithdrawn, case .deferred(let wait) = state.calls[index].stage,
            !polled.wasPolled(state.calls.place(index))
        {
            try await store.cancel(wait, of: run, at: state.calls.keyPlace(of: index), reason: "its step was cancelled")
        }
        while true {
            let twin: RepeatGuard.Twin? = repeats.twin(of: index, order, in: state.calls)
            switch state.calls.action(for: index, order, twin: twin, now: runtime.wallTime) {
            case .wait: return .wait
            case .begin(let arguments): return .begin(arguments)
            case .lookUp: return .lookUp
            case .record(let entry):
                if case .asked(_, let question) = entry.event, question.reason == .permission,
                    try await refuseEarly(index, order)
                {
                    continue
                }
                try await note(entry, index)
                if state.calls[index].outcome != nil { try await closeClaims(of: [index], on: order.tool.lockNodes) }
                if case .ended(_, .failed(let message), _) = entry.event, order.mistake != nil {
                    let context: ToolContext = ToolContext(runID: run, step: state.calls.steps.count, index: index)
                    host.observe(.toolFailed(state.calls[index].wanted, context, message: message))
                }
            case .poll(let wait):
                guard polled.isDue(state.calls.place(index)), let result = try await result(of: wait, index, order.tool)
                else { return .wait }
                observe(result.reads, index, order)
                // Work that this run has cancelled, now or in an earlier generation, may owe that to a bug.
                let isCancelledByOthers =
                    result.isCancelled && state.calls[index].generation == 0 && !state.calls[index].isWithdrawn
                let type: JSONValue? = result.errorTypes.isEmpty ? .none : .some(["raised": .texts(result.errorTypes)])
                try await settle(
                    index, order, result.outcome, spent: result.spent, type: type,
                    isRefused: result.isRefused || isCancelledByOthers, thrownType: result.errorTypes.first,
                    childUndo: result.childUndo, conflict: result.conflict)
            }
        }
    }

    /// The result of the job or run that a call waits for. Nil if there is none yet.
    func result(
        of wait: ToolWait, _ index: Int, _ tool: AnyTool
    ) async throws(RunError) -> WaitResult? {
        func take() async throws(RunError) -> WaitResult? {
            try await store.take(
                wait, for: run, at: state.calls.keyPlace(of: index), effect: tool.effect,
                mayHaveActed: state.calls.mayHaveActed(index, tool))
        }
        guard let source = tool.resultSource else { return try await take() }
        return try await source.observing(take)
    }

    private func attempt(_ index: Int, _ order: CallOrder, _ arguments: JSONValue) -> AgentLoop.PlannedCall {
        AgentLoop.PlannedCall(
            call: state.calls[index].wanted, tool: mask.protect(named(index, order).tool), arguments: arguments,
            context: context(of: index, order))
    }

    /// The context of a call's next attempt.
    func context(of index: Int, _ order: CallOrder) -> ToolContext {
        let call: CallTable.Call = state.calls[index]
        var context: ToolContext = ToolContext(
            runID: run, step: state.calls.steps.count, index: index, attempt: call.attempt + 1)
        (context.values, context.thread) = (host.context, state.request?.thread)
        context.inheritedThread = state.request?.inherited?.thread
        context.generation = call.generation
        context.keyPlace = state.calls.keyPlace(of: index)
        if order.tool.effect != .pure {
            context.origin = state.calls.origin(of: index, in: run)
            context.startingCall = state.request.map { StartingCall(key: context.idempotencyKey, order, in: $0) }
            if order.tool.rules.undo != nil || call.wanted.isUndoable { context.reportedStarts = ReportedStarts() }
        }
        context.mayHaveActed = state.calls.mayHaveActed(index, order.tool)
        if state.calls.caller == .program || call.isApproved { context.resultType = AttemptType() }
        if order.tool.isDelegating, let request = state.request {
            context.parent = RunParent(request, state.summary)
            if call.wanted.isUndoable { context.parent?.bequest.undoers.append(run) }
            context.parent?.bequest.hasStrictReads = state.calls.mayHaveStrictReads(index, order, request)
        }
        if order.tool.isDelegating, !order.tool.effect.isRepeatable {
            context.witness = host.workWitness?.witness(for: context)
        }
        return context
    }

    mutating func ended(_ end: AttemptEnd, _ order: CallOrder) async throws(RunError) {
        // An attempt that the worker has cut off stays recorded as begun. The next worker decides by its effect.
        if case .unknown = end.outcome, Task.isCancelled { return }
        observe(end, order)
        if let verdict = end.attempt.context.access?.findings.withLock({ $0.verdict }),
            try await escalate(verdict, end.attempt.context.index, order)
        {
            return
        }
        if let excess = excess(of: end, order) {
            let index: Int = end.attempt.context.index
            return try await pause(index, with: state.calls.question(about: excess, index, order))
        }
        let error = end.attempt.context.resultType?.error
        let toolError = error as? ToolError
        if case .failed(let message) = end.outcome, toolError?.isDefect == true,
            let question = state.calls.question(afterDefect: message, end.attempt.context.index, order)
        {
            return try await pause(end.attempt.context.index, with: question)
        }
        var type: JSONValue? = end.attempt.context.resultType?.value.map(mask.masked)
        if let starts = end.attempt.context.reportedStarts { type = starts.added(to: type) }
        let stop: WallTime? = hasStopped(end.attempt) ? runtime.wallTime : nil
        let thrownType = toolError == nil ? error.map { ToolError.name(of: Swift.type(of: $0)) } : toolError?.thrownType
        try await settle(
            end.attempt.context.index, order, end.outcome, spent: TokenUsage(), type: type, stoppedBy: stop,
            isRefused: toolError?.isRefusal == true, thrownType: thrownType,
            conflict: end.attempt.context.access?.findings.withLock { $0.conflict })
        if end.attempt.context.access?.findings.withLock({ $0.lacksDatabase }) == true {
            recordOutage(of: end.attempt.context.index)
        }
        // Without its outcome, an unprotected call would need a person, or happen again.
        if case .unprotected = order.tool.effect { writeTime = runtime.now }
        if state.calls.caller == .model { writeTime = runtime.now }
    }

    private mutating func settle(
        _ index: Int, _ order: CallOrder, _ outcome: ToolOutcome, spent: TokenUsage, type: JSONValue? = nil,
        stoppedBy stop: WallTime? = nil, isRefused: Bool, thrownType: String? = nil, childUndo: UndoExtent? = nil,
        conflict: Conflict?
    ) async throws(RunError) {
        var outcome: ToolOutcome = outcome
        if state.calls.caller == .model, case .succeeded(let result) = outcome {
            outcome = .succeeded(await store.keepAttachments(in: result, of: run))
        }
        if case .conflict(let message) = outcome { outcome = self.outcome(ofConflict: conflict, message, index, order) }
        var entry: JournalEvent = state.calls.event(after: outcome, spent: spent, index, order, stoppedBy: stop) {
            order.retryTime(of: state.calls[index], after: outcome, by: state.calls.caller, runtime)
        }
        entry.details?.type = type
        if case .ended(_, .failed, _) = entry.event { entry.details?.isRefused = isRefused }
        entry.details?.thrownType = thrownType
        entry.details?.childUndo = childUndo
        if case .retrying = entry.event { lastErrorType = type?["cause"]?["name"]?.string ?? thrownType ?? "" }
        try await note(entry, index)
        try await leave(index, order)
    }

    /// Records an event about a call, with the marks that ``RunScripts/append`` needs for it.
    mutating func note(_ entry: JournalEvent, _ index: Int) async throws(RunError) {
        let place: CallPlace = state.calls.place(index)
        var marks: [EntryMark] = []
        switch (entry.event, state.calls[index].stage) {
        case (.asked, _): marks = [.opensQuestion(place)]
        case (.ended, .asking): marks = [.closesQuestion(place)]
        case (.deferred(_, let wait, _), _):
            marks = try await store.follow(wait, for: run, at: state.calls.keyPlace(of: index))
            polled.reset(place)
        default: break
        }
        if case .asked = entry.event { await flushOutput() }
        record(entry, marks: marks)
        // Nothing stays locked while a person thinks.
        if case .asked = entry.event { await host.locks.endTurn() }
    }
}
