import HoldfastRuntime

/// The second part of a pass. In a call, these round trips wait for each other:
///
/// | call | before its function | after it |
/// |---|---|---|
/// | a pure step | none | none, because the result goes with the next write |
/// | with an effect | journal, witness | none |
/// | with a free `lock`, from Python | journal and lock together, witness | none |
/// | with `writes` | lock, claim, journal, witness | journal |
///
/// The journal must precede the witness, or a crash between them would look like a store that has lost a write. It must
/// also hold the claim before the call begins.
extension ExecutorStateMachine {
    /// A call whose check passes is chosen again by a later pass, because anything may happen during a check.
    mutating func prepare(_ choice: Choice, _ calls: CallTable, _ facts: Facts) -> Action {
        if choice.candidates.isEmpty, choice.lookUps.isEmpty { return exchangeWithCode(retry: choice.retry, calls) }
        return enter(
            .preparing(lookUps: choice.lookUps, retry: choice.retry),
            .prepare(choice.candidates, lookUps: choice.lookUps))
    }

    mutating func beginCheck(_ index: Int, _ calls: CallTable) {
        active[index]?.activity = .checking
        polled.markPolled(calls.place(index))
    }

    mutating func control(
        _ attempts: [AgentLoop.PlannedCall], retry: Instant?, _ calls: CallTable, _ facts: Facts
    ) -> Action {
        if attempts.isEmpty { return exchangeWithCode(retry: retry, calls) }
        for attempt in attempts { active[attempt.context.index]?.activity = .prepared(attempt.context.locking) }
        if facts.hasControls { return enter(.controlling(retry: retry), .applyControls(attempts)) }
        return announce(attempts, retry: retry, calls, facts)
    }

    /// The store must have an attempt, and all that happened before, before it can take effect. A cancellation that the
    /// store has by then declines the write. The pure steps of a workflow need not wait for that.
    mutating func announce(
        _ attempts: [AgentLoop.PlannedCall], retry: Instant?, _ calls: CallTable, _ facts: Facts
    ) -> Action {
        let isWriteDue = facts.writeTime.map { $0 <= facts.now } == true
        guard isWriteDue || calls.caller == .model || attempts.contains(where: { $0.tool.effect != .pure }) else {
            return enter(.recording(attempts, retry: retry), .recordStarts(attempts))
        }
        return enter(.committing(attempts, retry: retry), .commitStarts(attempts))
    }

    /// This is the last look at a cancellation before the attempts start. It finds one that has overtaken a write whose
    /// reply was lost. A later one does not stop them: their results are recorded, and then the run is cancelled.
    mutating func mark(
        _ attempts: [AgentLoop.PlannedCall], retry: Instant?, _ calls: CallTable, _ facts: Facts
    ) -> Action {
        if facts.isCutOff || calls.cancellation != nil { return enter(.restarting, .takeBack(attempts)) }
        return enter(.marking(attempts, retry: retry), .markWitness(attempts))
    }

    mutating func start(_ attempts: [AgentLoop.PlannedCall], retry: Instant?) -> Action {
        for attempt in attempts { active[attempt.context.index]?.activity = .attempting }
        return enter(.starting(retry: retry), .start(attempts))
    }
}
