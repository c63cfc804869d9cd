/// How the commands of a task treat a shard of a cluster that does not answer.
package enum OutagePolicy: Sendable {
    /// They wait for ``RedisConfiguration/failoverTimeout``. Workers and the library do this.
    case wait
    /// They wait for a failover, but fail as soon as the cluster reports that no replica can take over.
    case failFast
    /// Lists and counts leave the shard out, and other commands to it fail at once.
    case skip(PartialRead)

    @TaskLocal static var current: OutagePolicy = .wait

    package func apply<Value>(
        isolation: isolated (any Actor)? = #isolation, _ body: () async throws -> Value
    ) async rethrows -> Value {
        try await Self.$current.withValue(self, operation: body)
    }
}
