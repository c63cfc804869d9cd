import HoldfastRedis

/// Moves of the first partition of a Redis Cluster to another shard: whole ones, and those that are interrupted.
extension LocalCluster {
    /// A primary, as the cluster names it and as a process.
    private struct Shard {
        let id: RedisArgument
        let member: ClusterMember
    }

    /// Moves the first partition of a Redis Cluster to another shard, in the steps of `redis-cli --cluster reshard`.
    /// - Parameter halfway: Runs when about half of the keys have moved.
    /// - Returns: The new primary.
    /// - Throws: `ClusterError.invalidConfiguration` without a second shard, or a server's `RedisError`.
    @discardableResult
    public func movePartition(
        isolation: isolated (any Actor)? = #isolation, halfway: () async throws -> Void = {}
    ) async throws -> ClusterMember {
        let (source, target): (Shard, Shard) = try await beginMove()
        try await halfway()
        try await migrate(.max, from: source, to: target)
        try await endMove(from: source, to: target)
        return target.member
    }

    /// Begins a move, and takes it back as `redis-cli --cluster fix` does if the old shard has most of the keys.
    /// - Parameters:
    ///   - halfway: Runs when about half of the keys have moved.
    ///   - unmarked: Runs when the owner knows of no move any more, and still lacks those keys.
    package func takeBackMove(
        isolation: isolated (any Actor)? = #isolation, halfway: () async throws -> Void = {},
        unmarked: () async throws -> Void
    ) async throws {
        let (source, target): (Shard, Shard) = try await beginMove()
        try await halfway()
        try await setSlot(on: source.member, "STABLE")
        try await unmarked()
        try await migrate(.max, from: target, to: source, replacing: true)
        try await setSlot(on: target.member, "STABLE")
        try await waitForReplicas(patience: .seconds(60))
    }

    /// Begins a move, lets the old shard fail over, and finishes the move in the steps that the doctor names.
    /// - Parameters:
    ///   - halfway: Runs when about half of the keys have moved.
    ///   - promoted: Runs when a replica owns the slot. One of Redis knows of no move; one of Valkey 8 or later does.
    /// - Returns: The new primary.
    @discardableResult
    package func movePartitionThroughFailover(
        isolation: isolated (any Actor)? = #isolation, halfway: () async throws -> Void = {},
        promoted: () async throws -> Void
    ) async throws -> ClusterMember {
        guard let replica = replicas.first else { throw ClusterError.invalidConfiguration("the shard has no replica") }
        let (_, target): (Shard, Shard) = try await beginMove()
        try await halfway()
        try await promote(replica)
        try await promoted()
        let id: String = try await send(RedisCommand("CLUSTER", "MYID"), to: replica).text ?? ""
        let source: Shard = Shard(id: RedisArgument(id), member: replica)
        // A node of Redis ignores news of a slot that it imports, and takes no keys of a slot without an owner.
        try await setSlot(on: target.member, "NODE", source.id)
        try await open(from: source, to: target)
        try await migrate(.max, from: source, to: target, replacing: true)
        try await endMove(from: source, to: target)
        return target.member
    }

    private func beginMove() async throws -> (source: Shard, target: Shard) {
        let known: [ClusterNode] = if let primary { await nodes(knownTo: primary) } else { [] }
        let primaries: [ClusterNode] = known.filter { $0.primary == nil }.sorted { $0.id < $1.id }
        guard primaries.count > 1, let index = primaries.firstIndex(where: { $0.has(Self.slot) }),
            let source = shard(primaries[index]), let target = shard(primaries[(index + 1) % primaries.count])
        else { throw ClusterError.invalidConfiguration("a partition can only move between two running shards") }
        try await open(from: source, to: target)
        let count: RedisReply = try await send(
            RedisCommand("CLUSTER", "COUNTKEYSINSLOT", RedisArgument(Self.slot)), to: source.member)
        try await migrate(Int(count.integer ?? 0) / 2, from: source, to: target)
        return (source, target)
    }

    private func open(from source: Shard, to target: Shard) async throws(ClusterError) {
        try await setSlot(on: target.member, "IMPORTING", source.id)
        try await setSlot(on: source.member, "MIGRATING", target.id)
    }

    private func endMove(from source: Shard, to target: Shard) async throws(ClusterError) {
        let primaries: [ClusterMember] = await nodes(knownTo: source.member).filter { $0.primary == nil }
            .compactMap(member)
        try await setSlot(on: target.member, "NODE", target.id)
        try await setSlot(on: source.member, "NODE", target.id)
        // The others would hear it a moment later anyway.
        for other in primaries where other !== target.member && other !== source.member {
            _ = await ask(other, RedisCommand("CLUSTER", "SETSLOT", RedisArgument(Self.slot), "NODE", target.id))
        }
        try await waitForReplicas(patience: .seconds(60))
    }

    /// A node refuses until it has heard of a failover, and one of Valkey also while its replicas lag.
    private func setSlot(on node: ClusterMember, _ words: RedisArgument...) async throws(ClusterError) {
        let command: RedisCommand = RedisCommand("CLUSTER", arguments: ["SETSLOT", RedisArgument(Self.slot)] + words)
        try await wait(.seconds(30)) {
            do throws(RedisError) { try await send(command, to: node) } catch {
                return (node, "it refuses CLUSTER SETSLOT (\(error.message))")
            }
            return nil
        }
    }

    /// An ordered failover loses no write. The replica gives it up after five seconds, so it is ordered again.
    private func promote(_ replica: ClusterMember) async throws(ClusterError) {
        try await wait(.seconds(60)) {
            _ = await ask(replica, RedisCommand("CLUSTER", "FAILOVER"))
            try? await wait(.seconds(6)) { primary === replica ? nil : (replica, "") }
            return primary === replica ? nil : (replica, "it does not take over")
        }
    }

    private func shard(_ node: ClusterNode) -> Shard? {
        member(node).map { Shard(id: RedisArgument(node.id), member: $0) }
    }

    /// - Parameter replacing: Whether to overwrite keys. A client that uses half a partition makes keys a second time.
    private func migrate(
        _ most: Int, from source: Shard, to target: Shard, replacing: Bool = false
    ) async throws(RedisError) {
        var head: [RedisArgument] = ["127.0.0.1", RedisArgument(target.member.port), "", 0, 10_000]
        if replacing { head.append("REPLACE") }
        if let password = access.password { head += ["AUTH", RedisArgument(password)] }
        head.append("KEYS")
        var left: Int = most
        while left > 0 {
            let list: RedisCommand = RedisCommand(
                "CLUSTER", "GETKEYSINSLOT", RedisArgument(Self.slot), RedisArgument(min(left, 1000)))
            let keys: [[UInt8]] = (try await send(list, to: source.member).array ?? []).compactMap(\.bytes)
            guard !keys.isEmpty else { return }
            let command: RedisCommand = RedisCommand("MIGRATE", arguments: head + keys.map { RedisArgument($0) })
            try await send(command, to: source.member)
            left -= keys.count
        }
    }
}
