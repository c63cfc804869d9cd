import HoldfastRuntime
import Synchronization
import HoldfastValues

/// An attempt that has ended.
struct AttemptEnd: Sendable {
    let attempt: AgentLoop.PlannedCall
    let outcome: ToolOutcome
    /// Those of the reads that were repeated after a write.
    var digests: [String: String] = [:]
}

/// Advances single calls as the ``CallTable`` says, and records the starts and the ends of their attempts.
extension CallExecutor {
    func work(of attempt: AgentLoop.PlannedCall, _ order: CallOrder) -> @Sendable () async -> AttemptEnd {
        let isRetry = state.calls[attempt.context.index].attempts.series.failures > 0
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

    /// The entries with which attempts begin.
    func startEntries(of attempts: [AgentLoop.PlannedCall], _ orders: [CallOrder]) -> [JournalEvent] {
        attempts.flatMap { attempt -> [JournalEvent] in
            let index = attempt.context.index
            let called = JournalEvent(
                .called(state.calls.place(index), attempt: attempt.context.attempt),
                effect: effectNote(of: index, orders[index]))
            return senderEntry(of: attempt).map { [JournalEvent($0), called] } ?? [called]
        }
    }

    /// - Returns: false if nothing was written, because the store had news that may forbid the attempts.
    mutating func commitStarts(_ attempts: [AgentLoop.PlannedCall], _ orders: [CallOrder]) async throws(RunError)
        -> Bool
    {
        let entries = startEntries(of: attempts, orders)
        let answer = try await journal.commit(
            unlessWoken: entries, checksControls: attempts.contains { $0.tool.effect != .pure }, summary: state.summary)
        if answer == .written { for entry in entries { state.apply(entry, at: runtime.wallTime) } }
        apply(try await journal.news())
        return answer == .written
    }

    /// Records that the code has cancelled a step. Its attempt may still end, and the result is recorded then.
    mutating func recordWithdrawal(of place: CallPlace) {
        guard !state.calls[place].isWithdrawn else { return }
        machine.polled.reset(place)
        record(.withdrawn(place))
    }

    /// Records that the call was just put off because a server is away.
    mutating func recordOutage(of index: Int) {
        guard case .deferred(.until(let time, let reason?)) = state.calls[index].stage else { return }
        record(.blocked(state.calls.place(index), Blockage(reason: reason, run: nil, until: time, obstacle: .outage)))
    }

    /// Does what the table says, until the call waits or could begin an attempt or a look-up.
    mutating func advance(_ index: Int, _ order: CallOrder) async throws(RunError) -> CallTable.Action {
        if order.tool.rules.names.given.function != nil, try await !findNames(index, order) { return .wait }
        if state.calls[index].isWithdrawn, case .deferred(let wait) = state.calls[index].stage,
            !machine.polled.wasPolled(state.calls.place(index))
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
                guard machine.polled.isDue(state.calls.place(index)),
                    let result = try await result(of: wait, index, order.tool)
                else { return .wait }
                observe(result.reads, index, order)
                // Work that this run has cancelled, now or in an earlier generation, may owe that to a bug.
                let isCancelledByOthers =
                    result.isCancelled && state.calls[index].attempts.generation == 0 && !state.calls[index].isWithdrawn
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
        func read() async throws(RunError) -> WaitResult? {
            try await store.result(of: wait, effect: tool.effect, mayHaveActed: state.calls.mayHaveActed(index, tool))
        }
        guard let source = tool.resultSource else { return try await read() }
        return try await source.observing(read)
    }

    func attempt(_ index: Int, _ order: CallOrder, _ arguments: JSONValue) -> AgentLoop.PlannedCall {
        AgentLoop.PlannedCall(
            call: state.calls[index].wanted, tool: mask.protect(named(index, order).tool), arguments: arguments,
            context: context(of: index, order))
    }

    /// The context of a call's next attempt.
    func context(of index: Int, _ order: CallOrder) -> ToolContext {
        let call: CallTable.Call = state.calls[index]
        var context: ToolContext = ToolContext(
            runID: run, step: state.calls.steps.count, index: index, attempt: call.attempts.count + 1)
        (context.values, context.thread) = (host.context, state.request?.thread)
        context.inheritedThread = state.request?.inherited?.thread
        context.generation = call.attempts.generation
        let rules = order.tool.rules
        if rules.approval.isNever { context.lackedGuards.append(.approval) }
        if rules.names.locks.isEmpty, rules.names.writes.isEmpty { context.lackedGuards.append(.locks) }
        context.keyPlace = state.calls.keyPlace(of: index)
        if order.tool.effect != .pure {
            context.origin = state.calls.origin(of: index, in: run)
            context.startingCall = state.request.map { StartingCall(key: context.idempotencyKey, order, in: $0) }
            if order.tool.rules.undo != nil || call.wanted.isUndoable { context.reportedStarts = ReportedStarts() }
        }
        context.mayHaveActed = state.calls.mayHaveActed(index, order.tool)
        if state.calls.caller == .program || call.approval.isGiven { context.resultType = AttemptType() }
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
        observe(end, order)
        if let use = end.attempt.context.access?.findings.withLock({ $0.commitLock }) {
            CommitLockLog(store).add(use.held, in: use.database)
        }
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
        case (.asked(_, let question), _): marks = [.opensQuestion(place, label: question.label(at: place))]
        case (.ended, .asking): marks = [.closesQuestion(place)]
        case (.deferred(_, let wait, let attempt), _):
            marks = try await store.follow(wait, for: run, at: state.calls.keyPlace(of: index), attempt: attempt)
            machine.polled.reset(place)
        default: break
        }
        if case .asked = entry.event { await flushOutput() }
        record(entry, about: index, marks: marks)
        // Nothing stays locked while a person thinks.
        if case .asked = entry.event { await host.locks.endTurn() }
    }

    /// If the event ends a wait for a job, that job is followed no longer once the event is stored.
    mutating func record(_ entry: JournalEvent, about index: Int, marks: [EntryMark] = []) {
        let stage = state.calls[index].stage
        let attempt = state.calls[index].attempts.count
        record(entry, marks: marks)
        guard case .deferred(.job(let job, _)) = stage, state.calls[index].stage != stage else { return }
        journal.endedFollowers.append(
            JobFollowers(of: job, for: run, at: state.calls.keyPlace(of: index), attempt: attempt))
    }
}
