/// The current state of a member.
public struct MemberStatus: Sendable, Hashable, Codable {
    public enum State: String, Sendable, Hashable, Codable {
        case running
        /// Suspended by SIGSTOP.
        case paused
        case down
    }

    public var name: String
    public var role: MemberRole
    public var url: String
    public var port: Int
    /// The process id; nil while the server is down.
    public var pid: Int32?
    public var state: State
}

/// The current state of a cluster.
public struct ClusterStatus: Sendable, Hashable, Codable {
    public var directory: String
    public var lifetime: ClusterLifetime
    public var members: [MemberStatus]
    /// The number of shards; nil unless the store is a Redis Cluster.
    public var shards: Int?
    /// The number of partitions; nil unless there are several.
    public var partitions: Int?
    var access: LocalAccess

    public var isAllRunning: Bool { members.allSatisfy { $0.state == .running } }

    /// Whether the store has replicas and Sentinels.
    public var hasReplicas: Bool { members.contains { $0.role == .sentinel } }

    /// The URLs of the lock nodes, in order.
    public var nodeURLs: [String] { members.filter { $0.role == .lockNode }.map(\.url) }
    /// The URLs of the stores, in order. A store with replicas or shards has one URL, which names its Sentinels or its
    /// nodes.
    public var storeURLs: [String] {
        let ports: [Int] = members.filter { $0.role == .store }.map(\.port)
        if shards != nil {
            return [ShardedStore.url(ports: ports, partitions: partitions, access)]
        }
        let sentinels: [Int] = members.filter { $0.role == .sentinel }.map(\.port)
        guard sentinels.isEmpty else { return [ReplicatedStore.url(sentinelPorts: sentinels, access)] }
        return members.filter { $0.role == .store }.map { access.storeURL($0.url) }
    }
}
