import HoldfastRedis

extension LocalCluster {
    /// Moves the first partition of a Redis Cluster to another shard, in the steps of `redis-cli --cluster reshard`.
    /// - Parameter halfway: Runs when about half of the keys have moved.
    /// - Returns: The new primary.
    /// - Throws: `ClusterError.invalidConfiguration` without a second shard, or a server's `RedisError`.
    @discardableResult
    public func movePartition(
        isolation: isolated (any Actor)? = #isolation, halfway: () async throws -> Void = {}
    ) async throws -> ClusterMember {
        let known: [ClusterNode] = if let primary { await nodes(knownTo: primary) } else { [] }
        let primaries: [ClusterNode] = known.filter { $0.primary == nil }.sorted { $0.id < $1.id }
        guard primaries.count > 1, let index = primaries.firstIndex(where: { $0.has(Self.slot) }),
            case let (from, to) = (primaries[index], primaries[(index + 1) % primaries.count]),
            let source = member(from), let target = member(to)
        else { throw ClusterError.invalidConfiguration("a partition can only move between two running shards") }
        let slot: RedisArgument = RedisArgument(Self.slot)
        try await send(RedisCommand("CLUSTER", "SETSLOT", slot, "IMPORTING", RedisArgument(from.id)), to: target)
        try await send(RedisCommand("CLUSTER", "SETSLOT", slot, "MIGRATING", RedisArgument(to.id)), to: source)
        let count: Int = Int(try await send(RedisCommand("CLUSTER", "COUNTKEYSINSLOT", slot), to: source).integer ?? 0)
        try await migrate(count / 2, from: source, to: target)
        try await halfway()
        try await migrate(.max, from: source, to: target)
        for node in [target, source] + primaries.compactMap(member).filter({ $0 !== target && $0 !== source }) {
            try await send(RedisCommand("CLUSTER", "SETSLOT", slot, "NODE", RedisArgument(to.id)), to: node)
        }
        try await waitForReplicas(patience: .seconds(60))
        return target
    }

    private func migrate(_ most: Int, from source: ClusterMember, to target: ClusterMember) async throws(RedisError) {
        var left: Int = most
        while left > 0 {
            let list: RedisCommand = RedisCommand(
                "CLUSTER", "GETKEYSINSLOT", RedisArgument(Self.slot), RedisArgument(min(left, 1000)))
            let keys: [[UInt8]] = (try await send(list, to: source).array ?? []).compactMap(\.bytes)
            guard !keys.isEmpty else { return }
            let head: [RedisArgument] = ["127.0.0.1", RedisArgument(target.port), "", 0, 10_000, "KEYS"]
            try await send(RedisCommand("MIGRATE", arguments: head + keys.map { RedisArgument($0) }), to: source)
            left -= keys.count
        }
    }
}
