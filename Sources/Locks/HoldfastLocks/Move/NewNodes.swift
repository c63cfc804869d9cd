import HoldfastRedis
import HoldfastRuntime
import HoldfastValues

/// The lock nodes that a ``LockMove`` leads to. There are none if the locks go to the store.
struct NewNodes: Sendable {
    typealias Survey = [(address: RedisAddress, sighting: NodeSighting)]

    let clients: NodeClients
    let addresses: [RedisAddress]
    let keys: LockKeys
    let runtime: any Runtime

    /// - Throws: ``LockError/invalid(_:)`` if a node does not answer, or cannot be a lock node.
    func survey() async throws(LockError) -> Survey {
        let seen = try await Initializer(clients: clients.all, keys: keys, runtime: runtime).examine()
        return Array(zip(addresses, seen))
    }

    /// Lets the nodes issue tokens above the floor. They join one after the other, so the first one decides between two
    /// moves that run at once.
    /// - Parameter surveyed: The nodes before the wait. One that was restarted since may have forgotten leases.
    func activate(as cluster: ClusterDescriptor, surveyed: Survey, floor: Int64) async throws {
        var silent: [RedisAddress] = []
        for (place, client) in clients.all.enumerated() {
            let (address, before) = surveyed[place]
            if before.belongs(to: cluster, at: place), before.record.admitted != nil {
                let arguments = [RedisArgument(floor), RedisArgument(try await client.ready().runID)]
                let reply = try await client.run(LockScripts.level, keys: [keys.node], arguments: arguments)
                if reply.array?.first?.integer != LockReply.done.rawValue { silent.append(address) }
                continue
            }
            let node = AdmissionRule.Node(
                record: NodeRecord(), index: place, runID: before.runID, uptime: .zero,
                syncsEveryWrite: await client.syncsEveryWrite(), ownName: await client.ownName())
            let arguments = LockScripts.admitArguments(node, cluster, floor: floor)
            guard try await client.run(LockScripts.join, keys: [keys.node], arguments: arguments).integer == 1 else {
                throw LockError.invalid("\(address) was restarted or joined a cluster during the move: run it again")
            }
        }
        // Each token is the largest number of a quorum, and each quorum has one of the other nodes.
        guard !silent.isEmpty, silent.count > Quorum(nodes: addresses.count).tolerated else { return }
        throw LockError.invalid("\(silent[0]) does not vote: 'holdfast cluster doctor' says why. Then move again")
    }
}
