package import HoldfastRuntime

/// How often something that failed is tried again, and how long to wait between the tries.
public struct CallRetry: Sendable, Hashable {
    /// What becomes of a call with an effect whose outcome is still unknown after its last attempt.
    public enum Exhaustion: Sendable, Hashable {
        case askHuman
        /// The call fails. If the run fails, the call's undo is left out, and the end lists it as not undone.
        case fail
        /// The call fails. If the run fails, the call's undo is made too, with the result null.
        case undo
    }

    /// How many tries there are in all, the first included.
    public var attempts: Int { didSet { followsEffect = false } }
    /// The longest wait after the first failure. It grows by ``factor`` with every failure, and each wait is random
    /// between zero and it ("full jitter").
    public var base: Duration { didSet { followsEffect = false } }
    public var factor: Double = 2 { didSet { followsEffect = false } }
    /// The limit of that growth.
    public var longest: Duration { didSet { followsEffect = false } }
    /// No try follows one that fails so long after the first failure. Nil leaves only the limit of ``attempts``.
    public var totalTime: Duration? { didSet { followsEffect = false } }
    /// The longest wait that a server can demand with `Retry-After`.
    public var longestRetryAfter: Duration
    public var whenExhausted: Exhaustion = .askHuman
    /// Whether each wait is as long as its limit.
    var isFixed: Bool = false
    /// Whether this is ``steps``, unchanged.
    var followsEffect: Bool = false

    public init(
        attempts: Int = 5, base: Duration = .milliseconds(500), longest: Duration = .seconds(30),
        longestRetryAfter: Duration = .seconds(60)
    ) {
        self.attempts = max(1, attempts)
        self.base = base
        self.longest = longest
        self.longestRetryAfter = longestRetryAfter
    }

    /// Tries again until `totalTime` has passed, 10,000 times at most.
    public static func within(
        _ totalTime: Duration, base: Duration = .milliseconds(100), factor: Double = 2, longest: Duration = .seconds(20)
    ) -> CallRetry {
        var policy: CallRetry = CallRetry(attempts: 10_000, base: base, longest: longest)
        (policy.totalTime, policy.factor) = (totalTime, factor)
        return policy
    }

    /// Polls: tries again after the same pause until `totalTime` has passed, 10,000 times at most.
    public static func every(_ pause: Duration, within totalTime: Duration) -> CallRetry {
        var policy: CallRetry = .within(totalTime, base: pause, factor: 1, longest: pause)
        policy.isFixed = true
        return policy
    }

    /// The wait after a failure. The first one has the number 1.
    package func pause(after failure: Int, runtime: any Runtime) -> Duration {
        var limit = base
        for _ in 1..<max(1, min(failure, 10_000)) where limit < longest { limit = limit * min(max(1, factor), 1000) }
        return isFixed ? min(limit, longest) : runtime.jitter(upTo: min(limit, longest))
    }

    /// The wait before the next try, which begins at the end of ``totalTime`` at the latest. Nil if none follows.
    /// - Parameter elapsed: The time since the first failure.
    package func pause(after failure: Int, elapsed: Duration, runtime: any Runtime) -> Duration? {
        guard failure < attempts else { return nil }
        let wait: Duration = pause(after: failure, runtime: runtime)
        guard let totalTime else { return wait }
        return elapsed < totalTime ? min(wait, totalTime - elapsed) : nil
    }
}
