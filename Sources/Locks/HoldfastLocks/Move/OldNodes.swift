import HoldfastRedis
import HoldfastRuntime

/// The lock nodes that a ``LockMove`` leaves.
struct OldNodes: Sendable {
    let clients: NodeClients
    let addresses: [RedisAddress]
    let keys: LockKeys
    let runtime: any Runtime

    /// How many of them must be retired.
    var needed: Int { MovePlan.needed(of: addresses.count) }

    func survey() async -> [MovePlan.Node] {
        let sightings = await clients.onAll { _, client throws(RedisError) in try await NodeSighting(of: client, keys) }
        return zip(addresses, sightings).map { MovePlan.Node(address: $0, sighting: $1) }
    }

    /// - Returns: The places of the nodes that are retired now.
    func retire(_ places: NodeSet, from cluster: ClusterDescriptor, advice: String) async -> NodeSet {
        let results = await clients.onAll { place, client throws(RedisError) in
            guard places.contains(place) else { return false }
            let runID = try await client.ready().runID
            let arguments = LockScripts.Retire.arguments {
                switch $0 {
                case .run: RedisArgument(runID)
                case .cluster: RedisArgument(cluster.id)
                case .nodes: RedisArgument(cluster.nodes)
                case .index: RedisArgument(place)
                case .maximumTTL: RedisArgument(cluster.maximumTTL.milliseconds)
                case .advice: RedisArgument(advice)
                }
            }
            return try await client.run(LockScripts.retire, keys: [keys.node], arguments: arguments).integer == 1
        }
        return NodeSet(places.filter { (try? results[$0].get()) == true })
    }

    /// Tells the retired nodes their successor. It goes in order and stops at a refusal, so that of two moves at the
    /// same time one gets all nodes.
    /// - Returns: The places of the nodes that have recorded it.
    func record(
        _ successor: Successor, at places: NodeSet, of cluster: ClusterDescriptor, overruled: Set<String>
    ) async -> NodeSet {
        var recorded = NodeSet()
        for place in places {
            let isRecorded = try? await successor.record(
                in: keys.node, of: clients.all[place], if: NodeField.retired.rawValue, is: cluster.id,
                overruled: overruled)
            if isRecorded == false { break }
            if isRecorded == true { recorded.insert(place) }
        }
        return recorded
    }

    /// Returns when no lease of the old cluster is valid any more.
    ///
    /// Each lease is on a quorum, and so on one of any ``needed`` nodes. So it suffices that as many retired nodes hold
    /// no lock, if they have forgotten nothing. Otherwise only time proves it.
    /// - Parameter longest: The time after which every lease has ended.
    func awaitLeases(on retired: NodeSet, atMost longest: Duration, progress: (LockMove.Step) -> Void) async throws {
        let deadline = runtime.now.advanced(by: longest)
        let watched = NodeClients(all: await trusted(among: retired).map { clients.all[$0] })
        if watched.all.count >= needed {
            let reader = HeldLockReader(clients: watched, keys: keys)
            var held = await reader.read(limit: .max)
            if !held.locks.isEmpty { progress(.waitsForLeases(held.locks)) }
            // A retired node takes no new lock, so only these names can be held.
            while held.nodes.allSatisfy({ $0.failure == nil }), runtime.now < deadline {
                if held.locks.isEmpty {
                    guard await trusted(among: retired).count == watched.all.count else { break }
                    return
                }
                try await runtime.sleep(for: .milliseconds(20))
                held = await reader.look(at: Set(held.locks.map(\.name)).sorted(), withWaiters: false)
            }
        }
        guard runtime.now < deadline else { return }
        progress(.waits(runtime.now.duration(to: deadline)))
        try await runtime.sleep(until: deadline)
    }

    /// The nodes that voted until their retirement, and have not been restarted or emptied since.
    private func trusted(among retired: NodeSet) async -> NodeSet {
        let results = await clients.onAll { place, client throws(RedisError) in
            guard retired.contains(place), await client.evictionHazard() == nil else { return false }
            let node = try await NodeSighting(of: client, keys)
            return node.record.retirement?.lastVoter == node.runID
        }
        return NodeSet(retired.filter { (try? results[$0].get()) == true })
    }
}
