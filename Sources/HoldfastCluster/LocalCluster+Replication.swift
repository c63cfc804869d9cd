import HoldfastRedis
import HoldfastRuntime

extension LocalCluster {
    public var sentinels: [ClusterMember] { members.filter { $0.role == .sentinel } }

    /// The server of the store that takes writes: the one that the Sentinels have chosen last, else the first store.
    public var primary: ClusterMember? {
        let port: Int? = SentinelRecord(directory: directory).primary
        return stores.first { $0.port == port } ?? stores.first
    }

    /// Waits until all other servers of the store replicate the primary, and every Sentinel could promote any of them.
    /// Returns immediately for a store without replicas.
    /// - Throws: `ClusterError.didNotStart` after `patience`, or `.cancelled`.
    public func waitForReplicas(patience: Duration = .seconds(30)) async throws(ClusterError) {
        let deadline: Instant = runtime.now.advanced(by: patience)
        while let (member, reason) = await replicationObstacle() {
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

    private func ask(_ member: ClusterMember, _ command: RedisCommand) async -> RedisReply? {
        var configuration: RedisConfiguration = RedisConfiguration(address: .tcp(host: "127.0.0.1", port: member.port))
        configuration.connectTimeout = .seconds(1)
        let client: RedisClient = RedisClient(configuration, runtime: runtime)
        let reply: RedisReply? = try? await client.send(command)
        await client.close(grace: .zero)
        return reply
    }
}
