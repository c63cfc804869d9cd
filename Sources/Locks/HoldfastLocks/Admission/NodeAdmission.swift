/// The result of ``LockCluster/admit(_:of:floor:patience:transport:runtime:)``.
public struct NodeAdmission: Sendable, Hashable {
    /// The node's place in the configuration.
    public var node: Int
    /// `host:port` or a socket's path.
    public var server: String
    public var cluster: ClusterDescriptor
    /// The node only issues tokens above this number.
    public var floor: Int64
    /// Whether the node voted before. At most its floor was raised then.
    public var votedBefore: Bool
    /// How many nodes vote, this one included, or will vote when a client checks them next.
    public var voting: Int
    /// How many votes a lock needs.
    public var majority: Int
}
