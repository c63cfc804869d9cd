package import HoldfastRuntime

extension CallRetry {
    /// The default for steps and tools: three quick tries. A call that is idempotent or fenced is then tried for two
    /// minutes, which outlasts the restart of a service, and so is a pure step after ``ToolError/outage(_:body:)``.
    ///
    /// Other errors of a pure step are often bugs, which should show soon, and each try of an unprotected call may
    /// repeat its effect. A changed copy of this policy does only what its values say.
    public static let steps: CallRetry = {
        var policy: CallRetry = CallRetry(attempts: 3, base: .milliseconds(100), longest: .seconds(5))
        policy.followsEffect = true
        return policy
    }()

    static let outlastingRestart: CallRetry = .within(.seconds(120))
}

/// An attempt whose outcome is unknown.
package struct FailedAttempt: Sendable {
    /// Counts such attempts from 1.
    var number: Int
    /// The time since the first of them ended.
    var elapsed: Duration
    var cause: ToolError.Cause?
    /// Whether a model has asked for the call, and not a workflow's code.
    var isForModel: Bool

    package init(number: Int, elapsed: Duration, cause: ToolError.Cause? = nil, isForModel: Bool) {
        self.number = number
        self.elapsed = elapsed
        self.cause = cause
        self.isForModel = isForModel
    }
}

extension ToolRules {
    /// The pause before the next attempt. Nil if none follows.
    /// - Parameter usual: The policy of the agent or the step, for a tool without its own.
    package func pause(after failure: FailedAttempt, usual: CallRetry, runtime: any Runtime) -> Duration? {
        guard effect.isRepeatable, failure.cause != .permanent else { return nil }
        // A model decides for itself whether to try a pure call again.
        if effect == .pure, failure.isForModel, retry == nil { return nil }
        var policy: CallRetry = retry ?? usual
        let waitsForService: Bool = effect == .pure ? failure.cause == .outage : effect.isKeyed
        if policy.followsEffect, waitsForService, failure.number >= policy.attempts { policy = .outlastingRestart }
        return policy.pause(after: failure.number, elapsed: failure.elapsed, runtime: runtime)
    }
}

extension CallOrder {
    /// Whether the attempt that has lost its worker was the last one that the call's own policy allows.
    func isExhausted(byInterruptionOf call: CallTable.Call) -> Bool {
        let policy: CallRetry = tool.rules.retry ?? retry
        // A deployment loses workers too, and is no reason to ask a person.
        guard tool.effect != .pure, policy.whenExhausted != .askHuman else { return false }
        return call.attempts.series.failures + call.attempts.series.interruptions + 1 >= policy.attempts
    }

    /// When the call's next attempt begins after an unknown outcome. Nil if none follows.
    package func retryTime(
        of call: CallTable.Call, after outcome: ToolOutcome, by caller: CallTable.Caller, _ runtime: any Runtime
    ) -> WallTime? {
        let now: WallTime = runtime.wallTime
        let first: WallTime = call.attempts.series.failures == 0 ? now : call.attempts.series.firstFailure ?? now
        let failure: FailedAttempt = FailedAttempt(
            number: call.attempts.series.failures + 1,
            elapsed: .microseconds(now.microseconds - first.microseconds), cause: outcome.cause,
            isForModel: caller == .model)
        return tool.rules.pause(after: failure, usual: retry, runtime: runtime).map { now.advanced(by: $0) }
    }
}
