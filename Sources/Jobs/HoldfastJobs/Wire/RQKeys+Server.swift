package import HoldfastRedis

extension RQKeys {
    /// The keys as this client's server has them: on a Redis Cluster, in the client's partition.
    package func on(_ client: RedisClient) -> RQKeys { RQKeys(unchecked: client.configuration.key(prefix)) }

    /// Refuses a node of a Redis Cluster, which may accept jobs that no worker can take. With a hash tag in the prefix
    /// all keys have one slot, so the node with that slot can serve them.
    /// - Throws: `RedisError` with `handshakeRefused`, or why there is no connection.
    package func checkServer(of client: RedisClient) async throws(RedisError) {
        if try await client.readyInAnyPartition().keepsTogether(on(client).prefix) { return }
        throw RedisError(
            .handshakeRefused, .notSent, "it is a node of a Redis Cluster: use redis+cluster://host:port",
            server: client.server)
    }

    /// As ``checkServer(of:)``, and refuses data of a later format. Scripts do that themselves, but plain reads cannot.
    package func checkStore(of client: RedisClient) async throws(RedisError) {
        try await checkServer(of: client)
        let partition = await client.firstAvailablePartition()
        // The commands that follow report a store that cannot be read.
        let reply = try? await partition.send(
            RedisCommand("GET", RedisArgument(on(partition).prefix + JobKey.format.rawValue)))
        guard let format = reply?.text, Int(format) ?? 0 > StoredFormat.current else { return }
        var error = RedisError(.handshakeRefused, .notSent, StoredFormat.refusal(of: format), server: client.server)
        error.source = .settings
        throw error
    }
}
