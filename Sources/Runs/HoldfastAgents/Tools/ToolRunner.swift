import HoldfastJobs
internal import HoldfastRuntime
import Synchronization

/// Calls tools, each within its time limit, and says which of the three outcomes an attempt had.
struct ToolRunner: Sendable {
    let runtime: any Runtime
    /// The time limit of the run, and when it passes.
    let timeLimit: Duration?
    let deadline: Instant
    let observe: @Sendable (AgentEvent) -> Void
    /// Gets each error of a tool that is no refusal and no conflict.
    var report: (@Sendable (ToolCall, any Error) -> Void)?

    /// How often a tool that delegates is called until its work has started.
    private static let mostHandOvers: Int = 20

    /// Makes one attempt.
    func attempt(_ planned: AgentLoop.PlannedCall) async -> ToolOutcome {
        let (call, known): (ToolCall, ToolContext) = (planned.call, planned.context)
        let context = ToolContext(runID: known.runID, step: known.step, index: known.index, attempt: known.attempt)
        observe(.toolCalled(call, context))
        let outcome = await outcome(of: planned)
        switch outcome {
        case .succeeded(let value): observe(.toolSucceeded(call, context, value))
        case .failed(let message), .conflict(let message), .partial(let message):
            observe(.toolFailed(call, context, message: message))
        case .unknown(let message), .diagnosed(let message, _):
            observe(
                planned.tool.effect == .pure
                    ? .toolFailed(call, context, message: message)
                    : .toolOutcomeUnknown(call, context, message: message))
        case .later, .retry: break
        }
        return outcome
    }

    private static func isUnexpected(_ error: any Error) -> Bool {
        if let error = error as? ToolError { return !error.isRefusal && !error.isConflict }
        return !(error is ToolWait || error is RetryRequest)
    }

    private func outcome(of planned: AgentLoop.PlannedCall) async -> ToolOutcome {
        let (tool, context): (AnyTool, ToolContext) = (planned.tool, planned.context)
        await runtime.reach(AgentPoint.decided)
        ChaosProbe.current?.beginStep(
            context.idempotencyKey, function: tool.name, run: context.runID, isRepeatable: tool.effect.isRepeatable)
        let limit = min(runtime.now.advanced(by: tool.timeLimit), deadline)
        let raced = await runtime.race(until: limit) { () async -> Result<JSONValue, any Error> in
            do {
                let value: JSONValue = try await AgentSpans.system.execute(planned.call, context) {
                    try await AttemptKeys.$current.withValue(AttemptKeys(stem: context.idempotencyKey)) {
                        try await tool.call(planned.arguments, context: context)
                    }
                }
                // Code that leaves its loop at a cancellation returns with a part of its work. A client in another
                // language decides that itself.
                if !tool.rules.mayOutliveAttempt { try Task.checkCancellation() }
                return .success(value)
            } catch {
                return .failure(error)
            }
        }
        await runtime.reach(AgentPoint.effected)
        ChaosProbe.current?.end(context.idempotencyKey, function: tool.name)
        if tool.rules.isRead, !raced.isLate {
            context.access?.findings.withLock {
                $0.sighting = Sighting(raced.value, $0, comparing: tool.rules.names.recheck)
            }
        }
        if case .failure(let error) = raced.value {
            context.resultType?.error = error
            if Self.isUnexpected(error), !raced.isLate, !Task.isCancelled { report?(planned.call, error) }
        }
        switch raced.value {
        case .success(let value): return .succeeded(value)
        case .failure(let wait as ToolWait): return .later(wait)
        case .failure(let request as RetryRequest): return .retry(request)
        case .failure(let error as ToolError) where error.outcome == .notApplied:
            if error.isConflict { context.access?.findings.withLock { $0.refusal = error } }
            // The model must not read that nothing happened: it would make the call again under a new key.
            guard context.mayHaveActed, !error.coversAllAttempts else {
                return error.isConflict ? .conflict(error.description) : .failed(error.description)
            }
            return .unknown("an earlier try may have taken effect, and this one was refused: \(error)")
        case .failure(let error):
            let span = limit == deadline ? "the run's time limit of \(timeLimit ?? .zero)" : "\(tool.timeLimit)"
            let message = raced.isLate ? "no answer within \(span)" : "\(error)"
            if let cause = (error as? ToolError)?.cause { return .diagnosed(message, cause) }
            guard tool.isDelegating, !(error is ToolError), context.attempt < Self.mostHandOvers, !Task.isCancelled
            else { return .unknown(message) }
            let pause: Duration = CallRetry.steps.pause(after: context.attempt, runtime: runtime)
            return .later(.until(runtime.wallTime.advanced(by: pause), because: message))
        }
    }
}
