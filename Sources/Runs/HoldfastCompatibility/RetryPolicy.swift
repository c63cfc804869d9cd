public import HoldfastAgents

// HoldfastJobs and HoldfastAgents both have a `RetryPolicy`. In a file that imports `Holdfast`, the name stands for the
// type of HoldfastJobs. These two declarations keep older code compiling that creates the policy of HoldfastAgents
// there: `RetryPolicy(attempts: 3)` and `RetryPolicy.init(attempts: 3)`. They are in a module of their own, because a
// module cannot declare a type and a function with the same name. Elsewhere the types themselves are preferred.

/// Creates the retry policy of a model, `HoldfastAgents.RetryPolicy`.
@_disfavoredOverload
public func RetryPolicy(
    attempts: Int = 5, base: Duration = .milliseconds(500), longest: Duration = .seconds(30),
    longestRetryAfter: Duration = .seconds(60)
) -> HoldfastAgents.RetryPolicy {
    HoldfastAgents.RetryPolicy(
        attempts: attempts, base: base, longest: longest, longestRetryAfter: longestRetryAfter)
}

/// The retry policy of a model, `HoldfastAgents.RetryPolicy`.
@_disfavoredOverload
public var RetryPolicy: HoldfastAgents.RetryPolicy.Type { HoldfastAgents.RetryPolicy.self }
