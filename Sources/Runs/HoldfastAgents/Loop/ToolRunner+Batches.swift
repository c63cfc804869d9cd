internal import HoldfastRuntime

/// The calls of a run without a journal, ``Agent/run(_:runID:history:observe:)``. It can neither wait nor ask a person.
extension ToolRunner {
    /// Makes the calls of these batches. Stops after a batch with an unknown outcome, and when the run's time has
    /// passed.
    /// - Returns: the outcomes by the index of the call.
    func run(_ batches: [[AgentLoop.PlannedCall]], _ limits: AgentLimits) async -> [Int: AgentStep.Outcome] {
        var outcomes: [Int: AgentStep.Outcome] = [:]
        for batch in batches {
            if Task.isCancelled || runtime.now >= deadline { break }
            await withTaskGroup(of: (Int, AgentStep.Outcome).self) { group in
                for (place, call) in batch.enumerated() {
                    if place >= max(1, limits.parallelCalls), let (index, outcome) = await group.next() {
                        outcomes[index] = outcome
                    }
                    group.addTask { (call.context.index, await run(call, retry: limits.retry)) }
                }
                for await (index, outcome) in group { outcomes[index] = outcome }
            }
            if outcomes.values.contains(where: { if case .unknown = $0 { true } else { false } }) { break }
        }
        return outcomes
    }

    /// Makes one call. Repeats it while its outcome is unknown, if its effect allows that.
    private func run(_ first: AgentLoop.PlannedCall, retry: CallRetry) async -> AgentStep.Outcome {
        var planned: AgentLoop.PlannedCall = first
        var firstFailure: Instant?
        while true {
            let known: ToolContext = planned.context
            let outcome: ToolOutcome = await attempt(planned)
            switch outcome {
            case .succeeded(let value): return .succeeded(value)
            case .failed(let message), .conflict(let message), .partial(let message): return .failed(message)
            case .later, .retry: return .unknown("its result comes later, and only a durable run can wait for it")
            case .unknown(let message), .diagnosed(let message, _):
                let start: Instant = firstFailure ?? runtime.now
                firstFailure = start
                let failure: FailedAttempt = FailedAttempt(
                    number: known.attempt, elapsed: start.duration(to: runtime.now), cause: outcome.cause,
                    isForModel: true)
                guard let pause = first.tool.rules.pause(after: failure, usual: retry, runtime: runtime),
                    runtime.now.advanced(by: pause) < deadline, !Task.isCancelled,
                    (try? await runtime.sleep(for: pause)) != nil
                else { return first.tool.effect == .pure ? .failed(message) : .unknown(message) }
            }
            planned.context = ToolContext(
                runID: known.runID, step: known.step, index: known.index, attempt: known.attempt + 1)
            planned.context.mayHaveActed = first.tool.effect != .pure
        }
    }
}
