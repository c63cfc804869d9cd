import HoldfastRedis

/// A node's record, and the incarnation that showed it.
struct NodeSighting: Sendable {
    let record: NodeRecord
    let runID: String

    init(of client: RedisClient, _ keys: LockKeys) async throws(RedisError) {
        runID = try await client.ready().runID
        record = try await NodeRecord.read(client, keys)
        guard try client.serverInfo().runID == runID else {
            throw RedisError(.disconnected, .notSent, "it was restarted just now", server: client.server)
        }
    }

    /// Whether it has its place in this cluster. It may have to be admitted again before it votes.
    func belongs(to cluster: ClusterDescriptor, at place: Int) -> Bool {
        record.descriptor == cluster && record.index == place
    }

    func votes(in cluster: ClusterDescriptor, at place: Int) -> Bool {
        belongs(to: cluster, at: place) && record.admitted == runID
    }
}
