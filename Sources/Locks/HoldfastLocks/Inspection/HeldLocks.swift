public import HoldfastRedis
import HoldfastValues

/// The locks that a cluster's nodes hold. The nodes are read at slightly different times, so this is no exact snapshot.
public struct HeldLocks: Sendable {
    /// Whether one node could be read.
    public struct Node: Sendable, Hashable {
        /// `host:port` or a socket's path.
        public var server: String
        /// Why the node could not be read; nil if it answered.
        public var failure: RedisError?
    }

    /// Sorted by name. A name appears several times if nodes hold it for several owners.
    public var locks: [HeldLock]
    /// Sorted by name, then in the order in which they will be served; at most 1000 for each name.
    public var waiters: [WaitingClient] = []
    /// In the order of the configuration.
    public var nodes: [Node]
    /// False if there are more names than the limit allowed.
    public var isComplete: Bool

    /// Whether enough nodes answered to find every lock that is held.
    public var sawMajority: Bool { nodes.count { $0.failure == nil } >= Quorum(nodes: nodes.count).majority }
}
