public import HoldfastRedis
public import HoldfastRuntime

extension LockCluster {
    /// The beginning of the error for a node that does not answer, or refuses to write.
    package static let missingNode: String = "every node is needed to initialise a cluster"

    /// Makes a lock cluster of blank nodes: writes the descriptor to all of them, then lets all vote. Every node must
    /// answer.
    ///
    /// Repeating it on an initialised cluster changes nothing. If it was interrupted, it can be repeated as long as no
    /// node has been restarted.
    /// - Parameter maximumTTL: The maximum TTL of a lease, at most a day. A node that may have forgotten leases waits
    ///   as long before it votes again.
    /// - Throws: ``LockError/invalid(_:)`` if nodes belong to different clusters or were used before.
    public static func initialize(
        _ configuration: LockClusterConfiguration, maximumTTL: Duration = .seconds(60),
        transport: any ByteTransport = NIOTransport(), runtime: any Runtime = LiveRuntime()
    ) async throws(LockError) -> ClusterDescriptor {
        try configuration.validate()
        guard !configuration.isStore else { throw .invalid("a store that is its own lock node needs no initialising") }
        guard maximumTTL >= .milliseconds(10), maximumTTL <= .seconds(86_400) else {
            throw .invalid("a maximum TTL of \(maximumTTL) is not between 10 ms and a day")
        }
        let clients = NodeClients(
            configuration.nodes.map(\.patient), scripts: LockScripts.all, transport: transport, runtime: runtime)
        let outcome: Result<ClusterDescriptor, LockError>
        do throws(LockError) {
            let initializer = Initializer(
                clients: clients.all, keys: LockKeys(prefix: configuration.prefix), runtime: runtime)
            outcome = .success(try await initializer.run(maximumTTL))
        } catch {
            outcome = .failure(error)
        }
        await clients.close()
        return try outcome.get()
    }
}

extension RedisConfiguration {
    /// For a task in which nobody waits for a lock, so that a slow node gets more time than in a round.
    var patient: RedisConfiguration {
        var patient = self
        patient.connectTimeout = max(connectTimeout, .seconds(10))
        patient.commandTimeout = max(commandTimeout, .seconds(10))
        return patient
    }
}

struct Initializer {
    let clients: [RedisClient]
    let keys: LockKeys
    let runtime: any Runtime

    /// Reads the servers, and refuses those that cannot be lock nodes.
    func examine() async throws(LockError) -> [NodeSighting] {
        let infos = try await each { client throws(RedisError) in try await client.ready() }
        for (client, info) in zip(clients, infos) where !info.keepsTogether(keys.prefix) {
            throw .invalid("\(client.server) belongs to a Redis Cluster: use servers with cluster mode disabled")
        }
        let nodes = try await each { client throws(RedisError) in try await NodeSighting(of: client, keys) }
        guard Set(infos.map(\.runID)).count == clients.count else {
            throw .invalid("a server is listed twice, under two names: every node must be a server of its own")
        }
        for client in clients {
            let replication: String? = try? await client.send(RedisCommand("INFO", "replication").idempotent).text
            if ServerInfo.fields(of: replication ?? "")["role"] == "slave" {
                throw .invalid("\(client.server) is a replica: every node must be an independent server")
            }
            if let hazard = await client.evictionHazard() { throw .invalid("\(client.server): \(hazard)") }
        }
        return nodes
    }

    func run(_ maximumTTL: Duration) async throws(LockError) -> ClusterDescriptor {
        let nodes = try await examine()
        let records = nodes.map(\.record)
        for (client, record) in zip(clients, records) {
            if let retirement = record.retirement { throw .invalid("\(client.server): \(retirement.advice)") }
        }
        let known = Set(records.compactMap(\.descriptor))
        guard known.count <= 1 else {
            throw .invalid("the nodes belong to \(known.count) different lock clusters: \(list(known.map(\.id)))")
        }
        let cluster =
            known.first
            ?? ClusterDescriptor(id: runtime.randomHex(bytes: 16), nodes: clients.count, maximumTTL: maximumTTL)
        guard cluster.nodes == clients.count else {
            throw .invalid("the cluster was initialised with \(cluster.nodes) nodes, not \(clients.count)")
        }
        for (place, record) in records.enumerated() where record.admitted != nil {
            guard let index = record.index, index != place else { continue }
            throw .invalid(
                "\(clients[place].server) is node \(index) of the cluster, but listed as node \(place): "
                    + "list the nodes in the order of the first time")
        }
        let used = records.indices.filter { records[$0].admitted != nil }
        if used.count == clients.count { return cluster }
        guard used.isEmpty else { return try await finish(cluster, nodes) }
        for (index, client) in clients.enumerated() { try await prepare(client, nodes[index].runID, cluster, index) }
        for (index, client) in clients.enumerated() { try await admit(client, nodes[index].runID, cluster, index) }
        return cluster
    }

    /// Some nodes vote, and some do not. Nodes that were prepared in this incarnation are admitted at once. The others
    /// may have forgotten something, so clients admit them by the ordinary rule.
    private func finish(
        _ cluster: ClusterDescriptor, _ nodes: [NodeSighting]
    ) async throws(LockError) -> ClusterDescriptor {
        for (index, client) in clients.enumerated() where nodes[index].record.admitted == nil {
            if nodes[index].record.prepared == nodes[index].runID {
                try await admit(client, nodes[index].runID, cluster, index)
            }
        }
        return cluster
    }

    private func prepare(
        _ client: RedisClient, _ runID: String, _ cluster: ClusterDescriptor, _ index: Int
    ) async throws(LockError) {
        let arguments = LockScripts.Prepare.arguments {
            switch $0 {
            case .run: RedisArgument(runID)
            case .cluster: RedisArgument(cluster.id)
            case .nodes: RedisArgument(cluster.nodes)
            case .index: RedisArgument(index)
            case .maximumTTL: RedisArgument(cluster.maximumTTL.milliseconds)
            }
        }
        let reply = try await ask(client, LockScripts.prepare, arguments)
        guard reply == 1 else {
            throw .invalid("\(client.server) was prepared before a restart: remove its key \(keys.prefix)node first")
        }
    }

    private func admit(
        _ client: RedisClient, _ runID: String, _ cluster: ClusterDescriptor, _ index: Int
    ) async throws(LockError) {
        let node = AdmissionRule.Node(
            record: NodeRecord(), index: index, runID: runID, uptime: .zero,
            syncsEveryWrite: await client.syncsEveryWrite(), ownName: await client.ownName())
        let reply = try await ask(client, LockScripts.admit, LockScripts.admitArguments(node, cluster, floor: 0))
        guard reply == 1 else {
            throw .invalid("\(client.server) was restarted or flushed while it was initialised: try again")
        }
    }

    private func ask(
        _ client: RedisClient, _ script: RedisScript, _ arguments: [RedisArgument]
    ) async throws(LockError) -> Int64? {
        do throws(RedisError) {
            return try await client.run(script, keys: [keys.node], arguments: arguments).integer
        } catch {
            throw .invalid("\(LockCluster.missingNode): \(error)")
        }
    }

    private func each<Value>(
        _ body: (RedisClient) async throws(RedisError) -> Value
    ) async throws(LockError) -> [Value] {
        var values: [Value] = []
        for client in clients {
            do throws(RedisError) {
                values.append(try await body(client))
            } catch {
                throw .invalid("\(LockCluster.missingNode): \(error)")
            }
        }
        return values
    }

    private func list(_ items: [String]) -> String { items.sorted().joined(separator: ", ") }
}
