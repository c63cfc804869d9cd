/// The state of a lock cluster, as ``LockCluster/diagnose(_:transport:runtime:)`` found it.
public struct Diagnosis: Sendable, Hashable {
    public enum Severity: String, Sendable, Hashable, Codable, CaseIterable, Comparable {
        case ok
        /// Locks work and are safe now, but something should be improved.
        case warning
        /// Locks do not work, or are not safe.
        case error

        public static func < (left: Severity, right: Severity) -> Bool {
            let order = allCases
            return order.firstIndex(of: left)! < order.firstIndex(of: right)!  // every case is among all cases
        }
    }

    /// In the order of the configuration.
    public var nodes: [Node]
    /// The findings about each node, in their order, and then those about the cluster.
    public var findings: [Finding]
    /// The descriptor that most nodes show; nil if none shows one.
    public var cluster: ClusterDescriptor?
    /// How many nodes are needed for a lock.
    public var majority: Int

    /// The severity of the worst finding.
    public var severity: Severity { findings.map(\.severity).max() ?? .ok }
    /// How many nodes answered as Redis servers.
    public var reachable: Int { nodes.count { $0.failure == nil } }
    /// How many nodes vote now.
    public var voting: Int { nodes.count(where: \.votes) }
}
