package import HoldfastRuntime

/// Puts off a call that had no effect yet. The run waits without a worker, and makes the call again with the same key.
package enum Postponement {
    /// After so many attempts the model is told instead.
    package static let mostAttempts = 20
    private static let longest = Duration.seconds(3600)

    /// - Parameters:
    ///   - pause: What the other side asked for; nil doubles the pause with each attempt, up to a minute.
    ///   - mayHaveActed: Whether the other side may have acted on this attempt all the same.
    package static func of(
        _ context: ToolContext, after pause: Duration?, because reason: String, mayHaveActed: Bool = false,
        _ runtime: any Runtime
    ) -> any Error {
        if context.attempt >= mostAttempts {
            return ToolError(
                "after \(context.attempt) attempts: \(reason)", outcome: mayHaveActed ? .unknown : .notApplied)
        }
        let pause = pause ?? .seconds(min(60, 1 << min(context.attempt - 1, 6)))
        let time: WallTime = runtime.wallTime.advanced(by: min(pause, longest))
        return mayHaveActed ? RetryRequest(at: time, because: reason) : ToolWait.until(time, because: reason)
    }
}
