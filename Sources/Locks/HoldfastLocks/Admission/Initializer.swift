import HoldfastRedis
import HoldfastRuntime
import HoldfastValues

/// Makes a lock cluster of blank servers.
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

    func run(_ maximumTTL: Duration, waits: (Duration) -> Void) async throws(LockError) -> ClusterDescriptor {
        var notes: [NewServer?] = clients.map { _ in nil }
        while true {
            let nodes = try await examine()
            let cluster = try descriptor(of: nodes.map(\.record), maximumTTL)
            guard nodes.allSatisfy({ $0.record.admitted == nil }) else { return try await finish(cluster, nodes) }
            if notes.contains(nil) { notes = try await each { client in try? await NewServer.take(from: client) } }
            let floor = notes.allSatisfy { $0 == .throwAway } ? 0 : try await clockFloor()
            let wait = notes.contains(nil) ? try await remainingWait(in: cluster) : .zero
            guard wait > .zero else {
                for index in clients.indices {
                    try await prepare(clients[index], nodes[index].runID, cluster, index, floor)
                }
                for index in clients.indices {
                    try await admit(clients[index], nodes[index].runID, cluster, index, floor)
                }
                return cluster
            }
            waits(wait)
            do { try await runtime.sleep(for: wait) } catch { throw .cancelled(name: "the lock cluster") }
        }
    }

    /// How long until the blank servers have forgotten nothing for longer than a lease lasts.
    private func remainingWait(in cluster: ClusterDescriptor) async throws(LockError) -> Duration {
        let memories = try await each { client throws(RedisError) -> Duration? in
            guard try await client.run(LockScripts.notice, keys: [keys.node]).integer == 1 else { return nil }
            let info = try await client.send(RedisCommand("INFO", "server")).text.flatMap { ServerInfo(info: $0) }
            guard let info, let lapse = try await NodeRecord.read(client, keys).lapse, lapse.runID == info.runID else {
                return .zero
            }
            return info.uptime - lapse.since
        }
        let needed = AdmissionRule.neededMemory(in: cluster)
        return .seconds((needed - (memories.compactMap(\.self).min() ?? needed)).roundedUpSeconds)
    }

    private func clockFloor() async throws(LockError) -> Int64 {
        var highest: Int64 = 0
        for (client, floor) in zip(
            clients, try await each { client throws(RedisError) in try await client.clockFloor(runtime) })
        {
            switch floor {
            case .success(let floor): highest = max(highest, floor)
            case .failure(let refusal): throw .invalid("\(client.server): \(refusal.sentence)")
            }
        }
        return highest
    }

    /// The cluster that the nodes have begun, or else a new one.
    private func descriptor(of records: [NodeRecord], _ maximumTTL: Duration) throws(LockError) -> ClusterDescriptor {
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
                "\(clients[place].server) is \(NodeName.of(index)) of the cluster, but listed as "
                    + "\(NodeName.of(place)): list the nodes in the order of the first time")
        }
        return cluster
    }

    /// Admits the nodes that were prepared in this incarnation. The others may have forgotten something, so clients
    /// admit them by the ordinary rule.
    private func finish(
        _ cluster: ClusterDescriptor, _ nodes: [NodeSighting]
    ) async throws(LockError) -> ClusterDescriptor {
        for (index, node) in nodes.enumerated() where node.record.admitted == nil && node.record.prepared == node.runID
        {
            try await admit(clients[index], node.runID, cluster, index, node.record.high)
        }
        return cluster
    }

    private func prepare(
        _ client: RedisClient, _ runID: String, _ cluster: ClusterDescriptor, _ index: Int, _ floor: Int64
    ) async throws(LockError) {
        let arguments = LockScripts.Prepare.arguments {
            switch $0 {
            case .run: RedisArgument(runID)
            case .cluster: RedisArgument(cluster.id)
            case .nodes: RedisArgument(cluster.nodes)
            case .index: RedisArgument(index)
            case .maximumTTL: RedisArgument(cluster.maximumTTL.milliseconds)
            case .floor: RedisArgument(floor)
            }
        }
        let reply = try await ask(client, LockScripts.prepare, arguments)
        guard reply == 1 else {
            throw .invalid("\(client.server) was prepared before a restart: remove its key \(keys.prefix)node first")
        }
        let addition = Addresses(listed: clients.map(\.configuration.address)).addition(keys)
        do { try await client.send(addition) } catch { throw .invalid("\(LockCluster.missingNode): \(error)") }
    }

    private func admit(
        _ client: RedisClient, _ runID: String, _ cluster: ClusterDescriptor, _ index: Int, _ floor: Int64
    ) async throws(LockError) {
        let node = AdmissionRule.Node(
            record: NodeRecord(), index: index, runID: runID, uptime: .zero,
            syncsEveryWrite: await client.syncsEveryWrite(), ownName: await client.ownName())
        let reply = try await ask(client, LockScripts.admit, LockScripts.admitArguments(node, cluster, floor: floor))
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
