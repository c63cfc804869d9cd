package import HoldfastJobs
import HoldfastRedis

extension AgentRuns {
    package var keys: RQKeys { store.keys }

    /// A fencing token for a worker that has taken a run.
    ///
    /// Take it before the worker's first write to the journal, and use it only after that write. The write proves that
    /// no other worker had taken the run, so every later owner of the run or of its thread gets a larger token.
    package func nextToken() async throws(RunError) -> Int64 {
        let reply: RedisReply = try await store.call(Self.tokenScript, [])
        guard let token = reply.text.flatMap({ Int64($0) }) else { throw .damaged("the store gave an unknown reply") }
        return token
    }

    /// Counts up, and never stays behind the clock. So tokens also grow if the store forgets the counter.
    ///
    /// - KEYS: none; see ``Lua``.
    /// - ARGV: prefix.
    /// - Returns: the token, as a text.
    private static let tokenScript: RedisScript = RedisScript(
        name: "agent.token",
        """
        local key, time = ARGV[1] .. ':hf:run-token', redis.call('TIME')
        local token = math.max((tonumber(redis.call('GET', key)) or 0) + 1, time[1] * 1000000 + time[2])
        token = string.format('%.0f', token)
        redis.call('SET', key, token)
        return token
        """)
}
