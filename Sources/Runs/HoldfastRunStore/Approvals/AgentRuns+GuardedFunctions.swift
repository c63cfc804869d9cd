import HoldfastJobs
import HoldfastRedis

/// The functions of jobs that a run may only start after an approval.
extension AgentRuns {
    /// Records in the store that these functions stand behind an approval. From then on every gateway and MCP server
    /// refuses to enqueue them for its clients, unless its operator allows them by name.
    ///
    /// Workers do this for the job tools of agent files. Call it for job tools that you define in Swift.
    /// - Throws: ``RunError``
    public func guardFunctions(_ functions: Set<String>) async throws(RunError) {
        guard !functions.isEmpty else { return }
        let key: RedisArgument = RedisArgument(store.keys.guarded)
        _ = try await store.first.send(RedisCommand("SADD", arguments: [key] + functions.map { RedisArgument($0) }))
    }
}
