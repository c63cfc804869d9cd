/// What all nodes and all clients of a lock cluster agree on.
public struct ClusterDescriptor: Sendable, Hashable {
    /// 32 random hexadecimal digits, chosen when the cluster was initialised.
    public var id: String
    /// The number of nodes.
    public var nodes: Int
    /// The maximum TTL of a lease. A node that may have forgotten leases waits as long before it votes again.
    public var maximumTTL: Duration
}
