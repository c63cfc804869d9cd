/// Limits for the ended runs of one agent. They replace ``AgentRuns/retention``, and the worker that ends a run applies
/// them.
///
/// A run that another run has started stays until that one has completed, because a parent that misses the result would
/// start it again. If the parent does not complete, the child is kept for ``AgentRuns/retention``.
public struct RunRetention: Sendable, Hashable {
    /// How long a run is kept after its end, rounded up to whole seconds.
    public var age: Duration?
    /// The most ended runs of each status, at least 1. The oldest are deleted first. On a cluster each partition
    /// keeps so many.
    public var runs: Int?
    /// The most bytes that a run's stream keeps, 4 MiB by default. The oldest events go first. With 0 the run emits
    /// nothing. Only the limits of an agent and of a worker count for this, and not those of a request.
    public var streamBytes: Int?

    public init(age: Duration? = nil, runs: Int? = nil) {
        self.age = age
        self.runs = runs
    }

    /// These limits, and those of `other` where these set none.
    package func completed(by other: RunRetention) -> RunRetention {
        var limits: RunRetention = RunRetention(age: age ?? other.age, runs: runs ?? other.runs)
        limits.streamBytes = streamBytes ?? other.streamBytes
        return limits
    }
}
