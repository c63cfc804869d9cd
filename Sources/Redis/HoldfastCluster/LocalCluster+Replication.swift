import HoldfastRedis
import HoldfastRuntime

extension LocalCluster {
    public var sentinels: [ClusterMember] { members.filter { $0.role == .sentinel } }

    /// The server of the store that takes writes: the one that the Sentinels have chosen last, the one that has the
    /// first partition of a Redis Cluster, else the first store.
    public var primary: ClusterMember? {
        guard shards == nil else { return recordedOwner().flatMap(member) }
        let port: Int? = SentinelRecord(directory: directory).primary
        return stores.first { $0.port == port } ?? stores.first
    }

    /// Waits until all other servers of the store replicate the primary, and every Sentinel could promote any of them.
    /// With shards, it waits until all nodes agree. It returns immediately for a single server.
    /// - Throws: `ClusterError.didNotStart` after `patience`, or `.cancelled`.
    public func waitForReplicas(patience: Duration = .seconds(30)) async throws(ClusterError) {
        try await wait(patience) { shards == nil ? await replicationObstacle() : await shardObstacle() }
    }

    /// - Parameter obstacle: Names a member that is not ready, and says why.
    func wait(_ patience: Duration, for obstacle: () async -> (ClusterMember, String)?) async throws(ClusterError) {
        let deadline: Instant = runtime.now.advanced(by: patience)
        while let (member, reason) = await obstacle() {
            guard runtime.now < deadline else {
                throw .didNotStart(member: member.name, reason: "\(reason); see \(member.logPath)", log: "")
            }
            do { try await runtime.sleep(for: .milliseconds(100)) } catch { throw .cancelled }
        }
    }

    private func replicationObstacle() async -> (ClusterMember, String)? {
        guard !sentinels.isEmpty, let primary else { return nil }
        let info: String = await ask(primary, RedisCommand("INFO", "replication"))?.text ?? ""
        for replica in stores where replica !== primary && !info.contains("port=\(replica.port),state=online") {
            return (replica, "it does not replicate \(primary.name)")
        }
        for sentinel in sentinels {
            let question: RedisCommand = RedisCommand("SENTINEL", "REPLICAS", RedisArgument(ReplicatedStore.name))
            let usable: Int = (await ask(sentinel, question)?.array ?? []).count { replica in
                let fields: [String] = replica.array?.compactMap(\.text) ?? []
                return fields.contains(["flags", "slave"]) && !fields.contains(["port", "\(primary.port)"])
            }
            if usable < stores.count - 1 { return (sentinel, "it does not see all replicas") }
        }
        return nil
    }

    /// Nil if the member does not answer, or refuses.
    func ask(_ member: ClusterMember, _ command: RedisCommand) async -> RedisReply? {
        try? await send(command, to: member)
    }

    @discardableResult
    func send(_ command: RedisCommand, to member: ClusterMember) async throws(RedisError) -> RedisReply {
        let client = RedisClient(member.configuration, runtime: runtime)
        let result: Result<RedisReply, RedisError>
        do { result = .success(try await client.send(command)) } catch { result = .failure(error) }
        await client.close(grace: .zero)
        return try result.get()
    }
}

extension ClusterMember {
    var address: RedisAddress { .tcp(host: "127.0.0.1", port: port) }
}
