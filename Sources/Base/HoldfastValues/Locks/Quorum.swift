/// The size of a cluster and of its majorities. All configured nodes count, whether or not they can be reached.
package struct Quorum: Sendable, Hashable {
    package let nodes: Int

    /// - Precondition: There is at least one node.
    package init(nodes: Int) {
        precondition(nodes > 0, "a cluster has at least one node")
        self.nodes = nodes
    }

    /// Any two sets of this size share a node. A cluster with an even number of nodes tolerates no more losses than a
    /// cluster with one node less.
    package var majority: Int { nodes / 2 + 1 }

    /// How many nodes may refuse. With more refusals no majority is left.
    package var tolerated: Int { nodes - majority }
}
