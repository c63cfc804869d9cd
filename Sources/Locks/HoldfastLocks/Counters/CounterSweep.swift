public import HoldfastRedis
import HoldfastValues

/// The result of ``LockCluster/forgetIdle(_:olderThan:dryRun:transport:runtime:progress:)``.
public struct CounterSweep: Sendable, Hashable {
    /// What was done with one node's counters.
    public struct Node: Sendable, Hashable {
        /// `host:port` or a socket's path.
        public var server: String
        /// How many counters were checked. A scan may find one twice while the node's table grows.
        public var seen = 0
        /// How many were used within the given time.
        public var used = 0
        /// How many have small numbers, whose last use the server did not record until now. A later sweep decides about
        /// them.
        public var unwatched = 0
        /// How many were not used within the given time.
        public var idle = 0
        /// How many were deleted; none in a dry run.
        public var forgotten = 0
        /// How many were kept because the lock is held.
        public var held = 0
        /// The node's floor afterwards; nil if it could not be read.
        public var floor: Int64?
        /// Why the sweep of this node is incomplete; nil if it is complete.
        public var failure: RedisError?
    }

    /// In the order of the configuration.
    public var nodes: [Node]

    /// Whether the sweep is complete on a majority of the nodes.
    public var sweptMajority: Bool { nodes.count { $0.failure == nil } >= Quorum(nodes: nodes.count).majority }
}
