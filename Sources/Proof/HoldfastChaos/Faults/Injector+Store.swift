import Foundation
import HoldfastCluster
import HoldfastRedis
import HoldfastRuntime

/// Faults of the store. With replicas, each lasts until real Sentinels or a real cluster have promoted one.
extension Injector {
    /// How long replicas lag before their primary dies, and how much a server forgets of its file.
    private static let lostSpan: Duration = .milliseconds(900)
    /// How long the owner of a slot lacks half of its keys, and may know of no move.
    private static let unmarkedSpan: Duration = .seconds(1)

    func strikeStore(
        _ entry: FaultPlan.Entry, _ kind: FaultSpec.Kind, span: Duration, _ restart: FaultSpec.Restart
    ) async {
        guard let cluster = ground.cluster, let primary = cluster.primary else {
            return skip(entry, "store", "the store is not the run's own")
        }
        do {
            if kind.isOfShards {
                try await reshard(entry, kind, from: primary, of: cluster, span: span)
            } else if kind == .powerFailure {
                try await failPower(entry, of: cluster, primary: primary, span: span)
            } else if !cluster.replicas.isEmpty {
                try await failOver(entry, kind, primary, of: cluster, span: span, restart)
            } else if kind == .pause {
                await pause(entry, [primary], span: span)
            } else {
                try await crash(entry, primary, span: span, restart)
            }
        } catch {
            abandon(entry, primary.name, "\(error)")
        }
    }

    /// - Parameter span: How long the old primary stays as it is after the promotion.
    private func failOver(
        _ entry: FaultPlan.Entry, _ kind: FaultSpec.Kind, _ old: ClusterMember, of cluster: LocalCluster,
        span: Duration, _ restart: FaultSpec.Restart
    ) async throws {
        note(entry, kind, old.name, Self.words(kind))
        switch kind {
        case .pause: await old.pause()
        case .lag: try await lagAndKill(old, replicas: cluster.replicas)
        case .cutOff: try await cutOff(old)
        case .failover: try await orderFailover(cluster)
        default: await old.kill()
        }
        let deadline: Instant = runtime.now.advanced(by: .seconds(60))
        while cluster.primary === old, runtime.now < deadline { try await runtime.sleep(for: .milliseconds(20)) }
        if let new = cluster.primary, new !== old {
            confirm(entry, "the \(cluster.shards == nil ? "Sentinels" : "shards") have promoted \(new.name)")
        }
        // It wakes up as a primary, and executes what it was sent meanwhile.
        if kind == .pause { old.resume() }
        try await runtime.sleep(for: span)
        // It starts as a replica. The Sentinels would make it one too, but only after eight seconds.
        try await old.restart(empty: restart == .empty)
        try await cluster.waitForReplicas(patience: .seconds(60))
        if cluster.shards != nil { try await confirmByAllReplicas(of: cluster) }
        heal(entry)
    }

    /// - Parameter span: How long half of the keys are on each shard.
    private func reshard(
        _ entry: FaultPlan.Entry, _ kind: FaultSpec.Kind, from old: ClusterMember, of cluster: LocalCluster,
        span: Duration
    ) async throws {
        note(entry, kind, old.name, Self.words(kind))
        let halfway: @Sendable () async throws -> Void = { [runtime] in try await runtime.sleep(for: span) }
        let unmarked: @Sendable () async throws -> Void = { [runtime] in
            try await runtime.sleep(for: Self.unmarkedSpan)
        }
        var new: ClusterMember = old
        switch kind {
        case .reshardFix: try await cluster.takeBackMove(halfway: halfway, unmarked: unmarked)
        case .reshardFailover:
            new = try await cluster.movePartitionThroughFailover(halfway: halfway, promoted: unmarked)
        default: new = try await cluster.movePartition(halfway: halfway)
        }
        try await confirmByAllReplicas(of: cluster)
        confirm(entry, "\(new.name) has the partition")
        heal(entry)
    }

    /// A replica counts as online up to a second before it gets new writes, and a cluster may promote it nevertheless.
    /// A fault in that time would be the failure of two servers.
    private func confirmByAllReplicas(of cluster: LocalCluster) async throws {
        var store: RedisConfiguration = try RedisConfiguration(url: cluster.storeURLs[0])
        store.replicas = cluster.replicas.count
        let client: RedisClient = RedisClient(store, runtime: runtime)
        let failure: RedisError?
        do {
            try await client.send(RedisCommand("PING").idempotent)
            failure = nil
        } catch { failure = error }
        await client.close()
        if let failure { throw failure }
    }

    private static func words(_ kind: FaultSpec.Kind) -> String {
        switch kind {
        case .pause: "SIGSTOP of the primary until a replica is promoted"
        case .lag: "the replicas fall behind, then SIGKILL of the primary"
        case .cutOff: "the primary keeps its clients, and loses its replicas and Sentinels"
        case .failover: "an ordered failover while the primary works"
        case .reshard: "the partition moves to another shard, and rests halfway"
        case .reshardFix: "a move of the partition stops halfway, and is taken back"
        case .reshardFailover: "a move of the partition stops halfway, and the old shard fails over"
        default: "SIGKILL of the primary"
        }
    }

    /// A replica whose writes are paused stays connected, and drops what it has not applied when its primary dies.
    private func lagAndKill(_ primary: ClusterMember, replicas: [ClusterMember]) async throws {
        // Such a replica also forgets its offset, so the Sentinels cannot tell which has more. Therefore the primary
        // takes no writes until all have stopped at the same place.
        let pause: RedisCommand = RedisCommand("CLIENT", "PAUSE", 30_000, "WRITE")
        _ = await ask(primary, pause)
        try await catchUp(replicas, with: primary)
        for replica in replicas { _ = await ask(replica, pause) }
        _ = await ask(primary, RedisCommand("CLIENT", "UNPAUSE"))
        try await runtime.sleep(for: Self.lostSpan / 3)
        // Clients repeat their requests on new connections, and scripts answer that these are done already.
        _ = await ask(primary, RedisCommand("CLIENT", "KILL", "TYPE", "normal"))
        try await runtime.sleep(for: Self.lostSpan * 2 / 3)
        await primary.kill()
        for replica in replicas {
            _ = await ask(replica, RedisCommand("CLIENT", "KILL", "TYPE", "master"))
            _ = await ask(replica, RedisCommand("CLIENT", "UNPAUSE"))
        }
    }

    /// A replica that has just joined counts as online before it has the writes that followed its copy.
    private func catchUp(_ replicas: [ClusterMember], with primary: ClusterMember) async throws {
        func offset(_ server: ClusterMember, _ field: String) async -> Int? {
            let info: String = await ask(server, RedisCommand("INFO", "replication"))?.text ?? ""
            return info.split(whereSeparator: \.isNewline).first { $0.hasPrefix(field) }
                .flatMap { Int($0.dropFirst(field.count)) }
        }
        let deadline: Instant = runtime.now.advanced(by: .seconds(20))
        let wanted: Int = await offset(primary, "master_repl_offset:") ?? .max
        for replica in replicas {
            while await offset(replica, "slave_repl_offset:") ?? -1 < wanted {
                guard runtime.now < deadline else { throw ChaosError("\(replica.name) does not catch up") }
                try await runtime.sleep(for: .milliseconds(10))
            }
        }
    }

    /// A new password keeps out only those who connect again.
    private func cutOff(_ primary: ClusterMember) async throws {
        let client = RedisClient(primary.configuration, runtime: runtime)
        try await client.send(RedisCommand("CONFIG", "SET", "requirepass", RedisArgument(runtime.randomHex(bytes: 8))))
        try await client.send(RedisCommand("CLIENT", "KILL", "TYPE", "slave"))
        let connections: String = try await client.send(RedisCommand("CLIENT", "LIST")).text ?? ""
        for line in connections.split(whereSeparator: \.isNewline) where line.contains(" name=sentinel-") {
            let id: Substring = line.dropFirst("id=".count).prefix { $0 != " " }
            try await client.send(RedisCommand("CLIENT", "KILL", "ID", RedisArgument(id)))
        }
        await client.close()
    }

    /// A Sentinel refuses while it is busy with the last failover.
    private func orderFailover(_ cluster: LocalCluster) async throws {
        if cluster.shards != nil, let replica = cluster.replicas.first {
            // With FORCE the replica does not wait for the primary, which goes on taking writes for a moment.
            if await ask(replica, RedisCommand("CLUSTER", "FAILOVER", "FORCE")) != nil { return }
            throw ChaosError("\(replica.name) began no failover")
        }
        for attempt in 0..<100 {
            let sentinel: ClusterMember = cluster.sentinels[attempt % cluster.sentinels.count]
            if await ask(sentinel, RedisCommand("SENTINEL", "FAILOVER", "holdfast")) != nil { return }
            try await runtime.sleep(for: .milliseconds(200))
        }
        throw ChaosError("no Sentinel began a failover")
    }

    /// Kills a store without replicas, which comes back with all its data or with an earlier state.
    private func crash(
        _ entry: FaultPlan.Entry, _ store: ClusterMember, span: Duration, _ restart: FaultSpec.Restart
    ) async throws {
        let file: String = AppendOnlyFile.newest(in: store.dataDirectory) ?? ""
        let size: Int = ((try? FileManager.default.attributesOfItem(atPath: file))?[.size] as? NSNumber)?.intValue ?? 0
        if restart == .snapshot, let reason = Self.snapshot(store) { return skip(entry, store.name, reason) }
        if restart != .data { try await runtime.sleep(for: restart == .cut ? Self.lostSpan : Self.lostSpan * 3) }
        note(entry, .kill, store.name, "SIGKILL, back after \(span.milliseconds) ms with \(restart.words)")
        await store.kill()
        try await runtime.sleep(for: span)
        if restart == .cut, truncate(file, size) != 0 { throw ChaosError("its append-only file could not be cut") }
        if restart == .snapshot, let reason = Self.restore(store) { throw ChaosError(reason) }
        try await store.restart(empty: restart == .empty)
        confirm(entry, "the process ended, and another one answers")
        heal(entry)
    }
}
