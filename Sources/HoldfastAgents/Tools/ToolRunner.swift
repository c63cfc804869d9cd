internal import HoldfastRuntime

/// Makes the calls of one turn: in batches, each call within its time limit, and again if its effect allows that.
struct ToolRunner: Sendable {
    let runtime: any Runtime
    let limits: AgentLimits
    let deadline: Instant
    let observe: @Sendable (AgentEvent) -> Void
    /// How long to wait between the tries of a call.
    var backoff = RetryPolicy(base: .milliseconds(100), longest: .seconds(5))

    /// Makes the calls of these batches. Stops after a batch with an unknown outcome, and when the run's time has
    /// passed.
    /// - Returns: the outcomes by the index of the call.
    func run(_ batches: [[AgentLoop.PlannedCall]]) async -> [Int: ToolOutcome] {
        var outcomes: [Int: ToolOutcome] = [:]
        for batch in batches {
            if Task.isCancelled || runtime.now >= deadline { break }
            await withTaskGroup(of: (Int, ToolOutcome).self) { group in
                for (place, call) in batch.enumerated() {
                    if place >= max(1, limits.parallelCalls), let (index, outcome) = await group.next() {
                        outcomes[index] = outcome
                    }
                    group.addTask { (call.context.index, await run(call)) }
                }
                for await (index, outcome) in group { outcomes[index] = outcome }
            }
            if outcomes.values.contains(where: \.isUnknown) { break }
        }
        return outcomes
    }

    /// Makes one call. Repeats it while its outcome is unknown, if its effect allows that.
    func run(_ planned: AgentLoop.PlannedCall) async -> ToolOutcome {
        var attempt = planned.context.attempt
        while true {
            let context = ToolContext(
                runID: planned.context.runID, step: planned.context.step, index: planned.context.index,
                attempt: attempt)
            observe(.toolCalled(planned.call, context))
            var informed = context
            informed.tokens = planned.context.tokens
            informed.mayHaveActed = planned.context.mayHaveActed || attempt > planned.context.attempt
            let outcome = await once(planned, informed)
            switch outcome {
            case .succeeded(let value): observe(.toolSucceeded(planned.call, context, value))
            case .failed(let message): observe(.toolFailed(planned.call, context, message: message))
            case .unknown(let message, _): observe(.toolOutcomeUnknown(planned.call, context, message: message))
            case .later: break
            }
            if case .later = outcome { return outcome }
            guard outcome.isUnknown, planned.tool.effect.isRepeatable,
                attempt - planned.context.attempt + 1 < limits.attempts, !Task.isCancelled,
                runtime.now < deadline
            else { return outcome }
            let pause = backoff.pause(after: attempt, runtime: runtime)
            do { try await runtime.sleep(for: pause) } catch { return outcome }
            attempt += 1
        }
    }

    private func once(_ planned: AgentLoop.PlannedCall, _ context: ToolContext) async -> ToolOutcome {
        let tool = planned.tool
        await runtime.reach(AgentPoint.decided)
        let limit = min(runtime.now.advanced(by: tool.timeLimit), deadline)
        let raced = await runtime.race(until: limit) { () async -> Result<JSONValue, any Error> in
            do {
                return .success(
                    try await AgentSpans.system.execute(planned.call, context) {
                        try await tool.call(planned.arguments, context: context)
                    })
            } catch {
                return .failure(error)
            }
        }
        await runtime.reach(AgentPoint.effected)
        switch raced.value {
        case .success(let value): return .succeeded(value)
        case .failure(let wait as ToolWait): return .later(wait, attempt: context.attempt)
        case .failure(let error as ToolError) where error.outcome == .notApplied: return .failed(error.description)
        case .failure(let error):
            let span = limit == deadline ? "the run's time limit of \(limits.time)" : "\(tool.timeLimit)"
            let message = raced.isLate ? "no answer within \(span)" : "\(error)"
            // A pure tool has no effect that could be unknown.
            if tool.effect == .pure { return .failed(message) }
            return .unknown(message, needsHuman: tool.effect == .unprotected(onUnknown: .askHuman))
        }
    }
}

/// The outcome of a call after all its tries.
enum ToolOutcome: Sendable {
    case succeeded(JSONValue)
    case failed(String)
    case unknown(String, needsHuman: Bool)
    /// The result comes later. Only a durable run can wait for it.
    case later(ToolWait, attempt: Int)

    var recorded: AgentStep.Outcome {
        switch self {
        case .succeeded(let value): .succeeded(value)
        case .failed(let message): .failed(message)
        case .unknown(let message, _): .unknown(message)
        case .later: .unknown("its result comes later, and only a durable run can wait for it")
        }
    }

    var needsHuman: Bool { if case .unknown(_, true) = self { true } else { false } }

    var isUnknown: Bool {
        switch self {
        case .unknown, .later: true
        case .succeeded, .failed: false
        }
    }
}
