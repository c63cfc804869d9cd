import HoldfastRuntime

/// A look-up that has ended.
struct LookUpEnd: Sendable {
    let index: Int
    let answer: LookUp.Answer
    let began: WallTime
    /// See ``CallDetails/type``.
    let type: JSONValue?
}

/// Makes the look-ups that the table asks for, and collects the facts that its rule needs.
extension CallExecutor {
    /// The entry that names the process of an attempt. A job or a task is made by a process that nobody here knows.
    func senderEntry(of attempt: AgentLoop.PlannedCall) -> RunEvent? {
        guard let lookUp = attempt.tool.lookUp, !attempt.tool.isDelegating else { return nil }
        let process: String? =
            switch lookUp.sender {
            case .worker: host.processes.own
            case .client(let name): name
            }
        return process.map { .lookUp(state.calls.place(attempt.context.index), LookUpEvent(.sender($0))) }
    }

    /// Whether an attempt that has ended here can send nothing more. A client may be unable to stop its function.
    func hasStopped(_ attempt: AgentLoop.PlannedCall) -> Bool {
        guard let lookUp = attempt.tool.lookUp, !attempt.tool.isDelegating else { return false }
        return lookUp.sender == .worker || attempt.context.resultType?.hasFunctionEnded == true
    }

    /// - Parameter lost: A call that the store has lost. Its key is looked up instead of the call's own.
    func lookUpWork(_ index: Int, _ order: CallOrder, lost: CallMark? = nil) -> @Sendable () async -> LookUpEnd {
        guard let lookUp = mask.protect(order.tool).lookUp else { preconditionFailure("the tool has a look-up") }
        let place: CallPlace = lost?.place ?? state.calls.place(index)
        var context: ToolContext = ToolContext(
            runID: run, step: place.step, index: place.index,
            attempt: lost?.attempt ?? state.calls[index].attempts.count)
        (context.values, context.thread, context.resultType) = (host.context, state.request?.thread, AttemptType())
        let arguments: JSONValue = state.calls.arguments(of: index, order)
        return { [context, runtime, mask, store, run] in
            do throws(RunError) { try await store.outlastDeadWorker(of: run) } catch {
                return LookUpEnd(index: index, answer: .uncertain("\(error)"), began: runtime.wallTime, type: nil)
            }
            let began: WallTime = runtime.wallTime
            let answer: LookUp.Answer = await lookUp.answer(arguments, context, runtime)
            let type: JSONValue? = context.resultType?.value.map(mask.masked)
            return LookUpEnd(index: index, answer: answer, began: began, type: type)
        }
    }

    mutating func lookedUp(_ end: LookUpEnd, _ order: CallOrder) async throws(RunError) {
        let isGone: Bool = state.calls[end.index].attempts.lookUp.sender.map(host.processes.hasEnded) == true
        let entries: [JournalEvent] = state.calls.events(
            after: end.answer, end.index, order, began: end.began, isSenderGone: isGone, now: runtime.wallTime)
        try await note(entries, after: end, order)
    }

    mutating func note(_ entries: [JournalEvent], after end: LookUpEnd, _ order: CallOrder) async throws(RunError) {
        for var entry in entries {
            if case .found = end.answer { entry.details?.type = end.type }
            try await note(entry, end.index)
        }
        let call: CallTable.Call = state.calls[end.index]
        guard let outcome = call.outcome else { return }
        try await closeClaims(of: [end.index], on: order.tool.lockNodes)
        guard case .succeeded(let result) = outcome else { return }
        let context: ToolContext = ToolContext(
            runID: run, step: state.calls.steps.count, index: end.index, attempt: call.attempts.count)
        host.observe(.toolSucceeded(call.wanted, context, result))
    }
}
