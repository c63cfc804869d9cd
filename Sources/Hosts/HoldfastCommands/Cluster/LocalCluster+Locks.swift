import HoldfastCluster
import HoldfastLocks
import HoldfastRedis

extension LocalCluster {
    /// Makes the servers ready to grant locks. Nodes that are a lock cluster already stay what they are.
    /// - Parameter isNew: Whether they were just created. A store that is its own lock node then has no old leases to
    ///   wait for.
    func prepareLocks(isNew: Bool) async throws {
        guard nodes.isEmpty else {
            _ = try await LockCluster.initialize(LockClusterConfiguration(urls: nodeURLs))
            return
        }
        guard isNew, stores.count == 1, status.shards == nil else { return }
        var locks: LockClusterConfiguration = LockClusterConfiguration(store: try RedisConfiguration(url: storeURLs[0]))
        locks.isNewStore = true
        try await LockCluster.connect(locks).close()
    }
}
