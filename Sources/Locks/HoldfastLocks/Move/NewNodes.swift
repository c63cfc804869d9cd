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

    /// Whether so many nodes are invited to the cluster that it can begin.
    static func areInvited(_ surveyed: Survey, to cluster: ClusterDescriptor) -> Bool {
        let invited = surveyed.enumerated().count { place, node in
            node.sighting.record.invitations.contains(Invitation(to: cluster, place: place, runID: node.sighting.runID))
        }
        return invited >= Quorum(nodes: cluster.nodes).majority
    }

    /// Tries a writing script on each node, so that a node which could not vote stops the move before it stops a lock.
    /// - Parameter cluster: The cluster to invite the nodes to; nil if it has its nodes already.
    func prepare(_ surveyed: Survey, for cluster: ClusterDescriptor?) async throws(LockError) {
        for (place, client) in clients.all.enumerated() {
            do throws(RedisError) {
                try await client.run(LockScripts.trialWrite, keys: ["\(keys.prefix)doctor"])
                guard let cluster else { continue }
                let invitation = Invitation(to: cluster, place: place, runID: surveyed[place].sighting.runID)
                try await client.run(LockScripts.invite, keys: [keys.node], arguments: [RedisArgument(invitation.text)])
            } catch {
                throw .invalid("\(addresses[place]) refuses a writing script (\(error.message)). No node was retired")
            }
        }
    }

    /// Refuses to go on if a node was restarted during the wait, because its invitation is void.
    func requireUnchanged(since surveyed: Survey) async throws(LockError) {
        for (before, now) in zip(surveyed, try await survey()) where before.sighting.runID != now.sighting.runID {
            throw .invalid("\(now.address) was restarted during the move: run it again")
        }
    }

    /// Lets the nodes issue tokens above the floor. They join one after the other, so the first one decides between two
    /// moves that run at once.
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
            switch try await client.run(LockScripts.join, keys: [keys.node], arguments: arguments).integer {
            case 1: try await client.send(Addresses(listed: addresses).addition(keys))
            case 2: silent.append(address)
            default:
                throw LockError.invalid("\(address) was restarted or joined a cluster during the move: run it again")
            }
        }
        // Each token is the largest number of a quorum, and each quorum has one of the other nodes.
        guard !silent.isEmpty, silent.count > Quorum(nodes: addresses.count).tolerated else { return }
        throw LockError.invalid("\(silent[0]) does not vote: 'holdfast cluster doctor' says why. Then move again")
    }
}
