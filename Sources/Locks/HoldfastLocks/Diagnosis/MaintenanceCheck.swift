package import HoldfastRedis
package import HoldfastRuntime
import HoldfastValues

/// Whether any one lock node may go down now, so that locks go on and no lease is lost.
package struct MaintenanceCheck: Sendable, Hashable {
    /// Why not, and what to do; nil if a node may go down.
    package var obstacle: String?
    /// The locks whose leases are only on a bare quorum of the voting nodes.
    package var leasesAtRisk: [LockName] = []

    package var mayStopNode: Bool { obstacle == nil }

    /// The time in which a new lease ends or spreads to all nodes, and so is not reported.
    private static let spreading: Duration = .milliseconds(500)

    /// - Parameter wait: How long to wait for a yes. A check that waits also admits restarted nodes, as every client
    ///   does; otherwise it changes nothing.
    /// - Throws: ``LockError/invalid(_:)`` for an unusable configuration, ``LockError/cancelled(name:)``.
    package static func run(
        _ configuration: LockClusterConfiguration, wait: Duration, transport: any ByteTransport, runtime: any Runtime
    ) async throws(LockError) -> MaintenanceCheck {
        try configuration.validate()
        let quorum = Quorum(nodes: configuration.nodes.count)
        guard quorum.tolerated > 0 else {
            return MaintenanceCheck(obstacle: "every node is needed for a quorum: move the locks to three nodes")
        }
        let deadline = runtime.now.advanced(by: wait)
        let admitting: LockCluster? =
            wait > .zero
            ? try? await LockCluster.connect(configuration, patience: wait, transport: transport, runtime: runtime)
            : nil
        let clients = NodeClients(configuration.nodes, transport: transport, runtime: runtime)
        var observer = Observer(clients: clients, keys: LockKeys(prefix: configuration.prefix), quorum: quorum)
        var check = await observer.look()
        let end = check.leasesAtRisk.isEmpty ? deadline : max(deadline, runtime.now.advanced(by: spreading))
        while !check.mayStopNode, runtime.now < end, (try? await runtime.sleep(for: .milliseconds(100))) != nil {
            check = await observer.look()
        }
        await clients.close()
        await admitting?.close()
        if Task.isCancelled { throw .cancelled(name: "the check of the nodes") }
        return check
    }
}

private struct Observer {
    let clients: NodeClients
    let keys: LockKeys
    let quorum: Quorum
    /// The owners of the leases that were at risk at each look since enough nodes vote. A lease that begins later
    /// spreads by itself, and on a busy cluster there is always such a one.
    var suspects: [LockName: Set<String>]?

    mutating func look() async -> MaintenanceCheck {
        var (voters, secondServer) = await survey()
        if let secondServer {
            return MaintenanceCheck(
                obstacle: "clients still reach the superseded server of \(NodeName.of(secondServer.place)) at "
                    + "\(secondServer.address): restart them with the new address")
        }
        var atRisk: [HeldLock] = []
        if voters.count > quorum.majority {
            let reader = HeldLockReader(clients: clients, keys: keys)
            let held =
                if let suspects { await reader.look(at: suspects.keys.sorted(), withWaiters: false) } else {
                    await reader.read(limit: .max)
                }
            voters = NodeSet(voters.filter { held.nodes[$0].failure == nil })
            atRisk = held.locks.filter { lock in
                suspects.map { $0[lock.name]?.contains(lock.owner) == true } ?? true && lock.isAtRisk(among: voters)
            }
        }
        guard voters.count > quorum.majority else {
            suspects = nil
            return MaintenanceCheck(
                obstacle: "\(voters.count) of \(quorum.nodes) nodes vote, and \(quorum.majority) are needed: "
                    + "bring the others back first")
        }
        suspects = Dictionary(grouping: atRisk, by: \.name).mapValues { Set($0.map(\.owner)) }
        let names = Set(atRisk.map(\.name)).sorted()
        guard !names.isEmpty else { return MaintenanceCheck() }
        let shown = names.prefix(5).map(\.text) + (names.count > 5 ? ["\(names.count - 5) more"] : [])
        return MaintenanceCheck(
            obstacle: "only \(quorum.majority) nodes have the leases of \(shown.joined(separator: ", ")): "
                + "wait for their next renewal",
            leasesAtRisk: names)
    }

    private func survey() async -> (voters: NodeSet, secondServer: NodeRecord.SecondServer?) {
        let sightings = await clients.onAll { [keys] _, client throws(RedisError) in
            await client.evictionHazard() == nil ? try await NodeSighting(of: client, keys) : nil
        }.map { try? $0.get() }
        let records = sightings.enumerated().compactMap { index, node in node.map { (index, $0.record) } }
        guard let cluster = try? OperatorAdmission.descriptor(in: records, listed: quorum.nodes).get() else {
            return ([], nil)
        }
        let known = Membership(knownTo: records.map(\.1), in: cluster)
        let voters = records.filter { place, record in
            sightings[place]?.votes(in: cluster, at: place) == true && !known.supersedes(record, at: place)
        }
        return (NodeSet(voters.map(\.0)), records.compactMap(\.1.secondServer).first)
    }
}

extension HeldLock {
    /// Whether it can be renewed now, but not after the loss of one of its nodes.
    fileprivate func isAtRisk(among voters: NodeSet) -> Bool {
        let counters = holdings.filter { voters.contains($0.node) }.map { $0.counter?.rawValue ?? 0 }.sorted()
        guard !isRevoked, counters.count >= majority else { return false }
        // A node that has counted beyond a writer's token does not renew its lease.
        return counters.count { mode == .shared || $0 <= counters[majority - 1] } == majority
    }
}
