import HoldfastLocks
import HoldfastRedis
import HoldfastTerminal

extension StoreDiagnosis {
    /// Compares the lock nodes that the store works with to those that were given.
    /// - Parameter nodes: Nil if none were given.
    /// - Returns: What the locks of a store without lock nodes promise, and what the next rung would add.
    mutating func examineLocks(of client: RedisClient, nodes: Diagnosis?) async -> [String] {
        guard failure == nil else { return [] }
        let choice: LockChoice? = try? await LockChoice.read(from: client)
        switch (choice, nodes) {
        case (.moving?, _): add(error: "its locks are being moved", "wait for 'holdfast cluster move', or run it again")
        case (.nodes(_, let servers)?, nil):
            return ["Its locks are on \(servers.visible). Give --nodes to check those too."]
        case (.nodes(let id, let servers)?, let given?) where given.cluster.map { $0.id != id } == true:
            add(error: "it works with other lock nodes: \(servers)", Self.otherNodes)
        case (.store?, let given?) where given.nodes.map(\.server) != [server]:
            add(error: "it is its own lock node, so processes with these nodes are refused", Self.otherNodes)
        case (_, nil) where client.configuration.partition != nil:
            return ["A Redis Cluster needs lock nodes for locks, 'reads' and 'writes'."]
        case (nil, nil): return ["It has granted no lock yet."] + promisesAsLockNode
        case (_, nil): return promisesAsLockNode
        default: break
        }
        return []
    }

    private static let otherNodes: String = "correct HOLDFAST_NODES, or move the locks with 'holdfast cluster move'"

    private var promisesAsLockNode: [String] {
        let replicas: String = "Next: replicas would make acknowledged writes survive the loss of this server."
        return [
            "It is its own lock node. If it may have lost data, locks pause until the old leases have ended, and",
            "tokens keep growing. Nothing notices the writes that it has lost, so an effect can happen again.",
        ] + (promise == .replicated ? [] : [replicas]) + [
            "Next: three lock nodes would keep locks through the loss of a server, and notice lost writes before an",
            "effect is repeated ('holdfast cluster move').",
        ]
    }
}
