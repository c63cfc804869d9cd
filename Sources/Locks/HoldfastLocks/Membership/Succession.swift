import HoldfastRedis
import HoldfastRuntime

/// The steps that come before the wait of a server that cannot prove that it has had its place all along. Its
/// predecessor may still run, and clients may still reach that one.
enum Succession: Sendable, Equatable {
    /// A superseded server notes since when its place's address has led to it.
    case awaitReturn
    /// The server gets an identity above all earlier ones of its place.
    case claim
    /// The other nodes record that identity. From then on they form no quorum with the predecessor.
    case record
    /// A majority has recorded it, and has voted with no predecessor for at least this long.
    case beginWait(waited: Duration)

    /// - Parameters:
    ///   - nodes: All nodes that have answered.
    ///   - clients: The connections, by place.
    /// - Returns: Whether a node has changed.
    /// - Throws: If the server itself fails. Another node that fails has not recorded the identity.
    func perform(
        for node: AdmissionRule.Node, among nodes: [AdmissionRule.Node], in cluster: ClusterDescriptor,
        clients: [RedisClient], keys: LockKeys, runtime: any Runtime
    ) async throws(RedisError) -> Bool {
        func run(
            _ script: RedisScript, on target: AdmissionRule.Node, _ rest: RedisArgument...
        ) async throws(RedisError) -> Bool {
            let arguments = [RedisArgument(target.runID), RedisArgument(target.record.membersText)] + rest
            return try await clients[target.index].run(script, keys: [keys.node], arguments: arguments).integer == 1
        }
        switch self {
        case .awaitReturn: return try await run(LockScripts.awaitReturn, on: node)
        case .claim:
            let former = node.record.hasLineage ? node.identity : nil
            let known = Membership(knownTo: nodes.map(\.record), in: cluster)
            var members = former == nil ? Membership() : node.record.members
            let latest = max(known[node.index], former ?? .original)
            members[node.index] = ServerID(after: latest, former: former, runtime: runtime)
            let isSuperseded: RedisArgument = known.supersedes(node.record, at: node.index) ? "1" : "0"
            return try await run(LockScripts.claimPlace, on: node, RedisArgument(members.text), isSuperseded)
        case .record:
            var hasChanged = false
            for other in nodes where other.index != node.index && other.belongs(to: cluster) {
                var members = other.record.members
                guard members[node.index] < node.identity else { continue }
                members[node.index] = node.identity
                let isRecorded = try? await run(LockScripts.recordMember, on: other, RedisArgument(members.text))
                hasChanged = hasChanged || isRecorded == true
            }
            return hasChanged
        case .beginWait(let waited):
            return try await run(LockScripts.beginWait, on: node, RedisArgument(waited.components.seconds))
        }
    }
}
