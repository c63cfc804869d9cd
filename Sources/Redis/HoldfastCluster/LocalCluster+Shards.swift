import Foundation
import HoldfastRedis

/// A store that is a Redis Cluster: forming it, and finding out which node has which role.
extension LocalCluster {
    /// The number of shards; nil unless the store is a Redis Cluster.
    public var shards: Int? { configuration.shards > 0 ? configuration.shards : nil }

    var partitions: Int? { configuration.partitions > 1 ? configuration.partitions : nil }

    /// The slot of the first partition that ``storeURLs`` names.
    static let slot: Int = RedisPartition(nodes: []).slot

    /// The servers that replicate ``primary``, or will do so when they run.
    public var replicas: [ClusterMember] {
        guard shards != nil else { return sentinels.isEmpty ? [] : stores.filter { $0 !== primary } }
        guard let owner = recordedOwner(), let member = member(owner) else { return [] }
        return recordedNodes(of: member).filter { $0.primary == owner.id }.compactMap(self.member)
    }

    /// Gives the first servers equal shares of the slots, and the others to them as replicas. Every step may be
    /// repeated, in case an earlier start was interrupted.
    func formShards() async throws(ClusterError) {
        let mark: String = directory + "/shards-formed"
        guard let shards, !FileManager.default.fileExists(atPath: mark) else { return }
        for (index, store) in stores.enumerated() {
            _ = await ask(store, RedisCommand("CLUSTER", "SET-CONFIG-EPOCH", RedisArgument(index + 1)))
            guard index < shards else { continue }
            let share: Range<Int> = index * ShardedStore.slots / shards..<(index + 1) * ShardedStore.slots / shards
            _ = await ask(store, RedisCommand("CLUSTER", arguments: ["ADDSLOTS"] + share.map { RedisArgument($0) }))
        }
        // Gossip would introduce them too, but takes seconds.
        for (index, store) in stores.enumerated() {
            for other in stores.prefix(index) {
                _ = await ask(store, RedisCommand("CLUSTER", "MEET", "127.0.0.1", RedisArgument(other.port)))
            }
        }
        for (index, replica) in stores.enumerated().dropFirst(shards) {
            let primary: ClusterMember = stores[index % shards]
            try await wait(configuration.startTimeout) {
                let id: String = await ask(primary, RedisCommand("CLUSTER", "MYID"))?.text ?? ""
                let reply: RedisReply? = await ask(replica, RedisCommand("CLUSTER", "REPLICATE", RedisArgument(id)))
                return reply == nil ? (replica, "it cannot replicate \(primary.name)") : nil
            }
        }
        try await waitForReplicas(patience: configuration.startTimeout)
        guard FileManager.default.createFile(atPath: mark, contents: nil) else {
            throw .directory(path: directory, reason: "it cannot be written")
        }
    }

    /// A replica takes over only if a majority of the primaries knows it as one.
    func shardObstacle() async -> (ClusterMember, String)? {
        var owners: Set<String?> = []
        for store in stores {
            let nodes: [ClusterNode] = await nodes(knownTo: store).filter { !$0.isFailing }
            guard nodes.count == stores.count, nodes.count(where: { $0.primary == nil }) == shards else {
                return (store, "it does not know all nodes in their roles")
            }
            owners.insert(nodes.first { $0.has(Self.slot) }?.id)
            let state: String = await ask(store, RedisCommand("CLUSTER", "INFO"))?.text ?? ""
            guard owners.count == 1, state.contains("cluster_state:ok"),
                state.contains("cluster_slots_ok:\(ShardedStore.slots)")
            else { return (store, "it does not agree with the others on the slots") }
            let info: String = await ask(store, RedisCommand("INFO", "replication"))?.text ?? ""
            guard info.contains("role:slave") || info.ranges(of: "state=online").count == configuration.replicas else {
                return (store, "not all of its replicas are connected")
            }
        }
        return nil
    }

    func nodes(knownTo store: ClusterMember) async -> [ClusterNode] {
        ClusterNode.list(await ask(store, RedisCommand("CLUSTER", "NODES"))?.text ?? "", asked: store.address)
    }

    /// The newest owner of ``slot`` in the files of all nodes, which also tell it while nodes are down.
    func recordedOwner() -> ClusterNode? {
        stores.flatMap(recordedNodes).filter { $0.has(Self.slot) }.max { $0.epoch < $1.epoch }
    }

    func member(_ node: ClusterNode) -> ClusterMember? { stores.first { $0.address == node.address } }

    private func recordedNodes(of store: ClusterMember) -> [ClusterNode] {
        let text: String? = try? String(contentsOfFile: "\(store.directory)/\(ShardedStore.nodesFile)", encoding: .utf8)
        return ClusterNode.list(text ?? "", asked: store.address)
    }
}
