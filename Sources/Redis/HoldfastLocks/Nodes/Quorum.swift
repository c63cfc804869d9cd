/// The size of a cluster and of its majorities. All configured nodes count, whether or not they can be reached.
struct Quorum: Sendable, Hashable {
    let nodes: Int

    /// - Precondition: There is at least one node.
    init(nodes: Int) {
        precondition(nodes > 0, "a cluster has at least one node")
        self.nodes = nodes
    }

    /// All nodes of the cluster.
    var all: NodeSet { NodeSet(first: nodes) }

    /// Any two sets of this size share a node. A cluster with an even number of nodes tolerates no more losses than a
    /// cluster with one node less.
    var majority: Int { nodes / 2 + 1 }

    /// How many nodes may refuse. With more refusals no majority is left.
    var tolerated: Int { nodes - majority }
}
