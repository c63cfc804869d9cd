package import HoldfastRedis

/// The yardstick of a ``Ratio``: one plain write to a server, which includes the processor, the network and the disk.
package enum ReferenceWrite {
    /// The median time of a write by one caller.
    /// - Parameter key: The key to write. It expires after a second.
    package static func time(to key: String, on client: RedisClient) async throws -> Duration {
        try await client.ready()
        let writes: Throughput = try await Throughput.closedLoop(callers: 1, for: .milliseconds(300)) { _, _ in
            _ = try await client.send(RedisCommand("SET", RedisArgument(key), "1", "PX", 1000).idempotent)
        }
        return writes.latencies.percentile(50) ?? .milliseconds(300)
    }
}
