package import HoldfastRedis

extension RQKeys {
    /// Refuses a node of a Redis Cluster, which may accept jobs that no worker can take. With a hash tag in the prefix
    /// all keys have one slot, so the node with that slot can serve them.
    /// - Throws: `RedisError` with `handshakeRefused`, or why there is no connection.
    package func checkServer(of client: RedisClient) async throws(RedisError) {
        if try await client.ready().keepsTogether(prefix) { return }
        throw RedisError(
            .handshakeRefused, .notSent, "jobs do not work on a Redis Cluster: use a server with cluster mode disabled",
            server: client.server)
    }
}
