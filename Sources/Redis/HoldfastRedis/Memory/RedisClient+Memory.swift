extension RedisClient {
    /// Reads the server's memory with `INFO`, which managed servers allow although they forbid `CONFIG`.
    /// - Returns: nil if the server does not answer that.
    package func memory() async -> ServerMemory? {
        let reply: RedisReply? = try? await send(RedisCommand("INFO").idempotent)
        return reply?.text.map { ServerMemory(fields: ServerInfo.fields(of: $0)) }
    }
}
