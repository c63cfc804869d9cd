import HoldfastRedis

/// Tells each node the identities and addresses of the voters that it does not know yet. A restarted server votes
/// before the others have recorded its identity, and its twin is superseded only when they have.
struct Gossip {
    /// The connections, by place.
    let clients: [RedisClient]
    let keys: LockKeys

    /// A node that fails hears it from the next client.
    /// - Parameter nodes: All nodes that have answered.
    /// - Returns: Whether a node's membership has changed.
    func spread(among nodes: [AdmissionRule.Node], in cluster: ClusterDescriptor) async -> Bool {
        let known = Membership(knownTo: nodes.map(\.record), in: cluster)
        let current = nodes.filter { $0.belongs(to: cluster) && !known.supersedes($0.record, at: $0.index) }
        let voters = current.filter(\.isAdmitted)
        var hasChanged = false
        for node in current {
            let client = clients[node.index]
            let news = Addresses(of: voters, beyond: node.record.addresses)
            if !news.entries.isEmpty { _ = try? await client.send(news.addition(keys)) }
            var members = node.record.members
            for voter in voters { members[voter.index] = voter.identity }
            guard members != node.record.members else { continue }
            let arguments = [node.runID, node.record.membersText, members.text].map { RedisArgument($0) }
            let reply = try? await client.run(LockScripts.recordMember, keys: [keys.node], arguments: arguments)
            if reply?.integer == 1 { hasChanged = true }
        }
        return hasChanged
    }
}
