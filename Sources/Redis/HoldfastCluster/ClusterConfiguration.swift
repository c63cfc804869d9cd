import HoldfastRedis

/// The servers of a local cluster, their settings and the directory of their data.
public struct ClusterConfiguration: Sendable, Hashable {
    /// The number of independent lock nodes, 0...99. Use an odd number, usually five.
    public var nodes: Int
    /// The number of servers for data (jobs, ledgers), 0...9.
    public var stores: Int
    /// The number of replicas of the store: 0, or 2...8 for a single store. They are further members with the role
    /// `store`, and three Sentinels come with them.
    public var replicas: Int = 0
    /// The number of shards, 1...9, if the single store is a Redis Cluster; else 0. Each shard has a primary and
    /// ``replicas`` replicas, and there are no Sentinels. A failover needs at least three shards.
    public var shards: Int = 0
    /// The number of partitions in the URL of a store with ``shards``.
    public var partitions: Int = 1
    /// How long a primary may be silent before a replica replaces it.
    public var failureTimeout: Duration = .seconds(2)
    /// The directory for data, logs and state. It is created if it is missing; only its owner has access.
    public var directory: String
    /// When a lock node syncs its writes to disk. With any value but `always`, a node can forget its promises after a
    /// power failure.
    public var nodeFsync: AppendFsync = .always
    /// When a store syncs its writes to disk. With any value but `always`, its URL accepts a power failure.
    public var storeFsync: AppendFsync = .always
    /// Additional settings, by member name (`node-1`, `store-1`). They override the standard ones.
    public var extraSettings: [String: [ServerSetting]] = [:]
    /// Additional environment variables, by member name.
    public var environment: [String: [String: String]] = [:]
    /// How long a server may take until it answers, including the loading of its data.
    public var startTimeout: Duration = .seconds(30)
    /// Whether this is an ``EmbeddedCluster``.
    var isOnDemand: Bool = false
    /// Whether the servers only serve one test or benchmark. Only those have no password, because they must also serve
    /// clients of other libraries, which get nothing but a port.
    package var isThrowAway: Bool = false

    public init(nodes: Int = 5, stores: Int = 1, directory: String) {
        self.nodes = nodes
        self.stores = stores
        self.directory = directory
    }

    /// - Throws: `ClusterError.invalidConfiguration` with what is allowed.
    func validate() throws(ClusterError) {
        guard (0...99).contains(nodes), (0...9).contains(stores), nodes + stores > 0 else {
            throw .invalidConfiguration("a cluster must have 0 to 99 nodes, 0 to 9 stores and at least one server")
        }
        guard replicas == 0 || (2...8).contains(replicas) else {
            throw .invalidConfiguration(
                "a store must have 2 to 8 replicas, or none: after a failover one must be left to confirm writes")
        }
        guard replicas == 0 || stores == 1 else { throw .invalidConfiguration("replicas need exactly one store") }
        guard shards == 0 || (1...9).contains(shards) && stores == 1 else {
            throw .invalidConfiguration("a Redis Cluster must have 1 to 9 shards, and be the only store")
        }
        guard partitions == 1 || shards > 0 && (1...RedisPartition.maximumCount).contains(partitions) else {
            throw .invalidConfiguration("only a store with shards has partitions: 1 to \(RedisPartition.maximumCount)")
        }
        guard shards == 0 || shards >= 3 || replicas == 0 else {
            throw .invalidConfiguration("replicas need at least 3 shards, because a majority of shards promotes them")
        }
        guard !directory.isEmpty, !directory.utf8.contains(0), !directory.contains("\n") else {
            throw .invalidConfiguration("the cluster's directory needs a name on one line")
        }
        let names = Set(members.map(\.name))
        for name in Set(extraSettings.keys).union(environment.keys) where !names.contains(name) {
            throw .invalidConfiguration("there are settings for '\(name)', but the cluster has no such member")
        }
    }

    var hasSentinels: Bool { replicas > 0 && shards == 0 }

    /// The members by name and role, nodes first.
    package var members: [(name: String, role: MemberRole)] {
        (0..<nodes).map { ("node-\($0 + 1)", .lockNode) }
            + (0..<(stores + replicas) * max(1, shards)).map { ("store-\($0 + 1)", .store) }
            + (0..<(hasSentinels ? ReplicatedStore.sentinels : 0)).map { ("sentinel-\($0 + 1)", .sentinel) }
    }

    /// The settings of a member, its own on top.
    func settings(of name: String, role: MemberRole) -> [ServerSetting] {
        let standard: [ServerSetting] =
            switch role {
            case .lockNode: ServerSetting.lockNode(fsync: nodeFsync)
            case .store: ServerSetting.store(fsync: storeFsync)
            case .sentinel: []
            }
        let isSharded: Bool = role == .store && shards > 0
        let sharding: [ServerSetting] = isSharded ? ShardedStore.settings(failureTimeout: failureTimeout) : []
        // As a lock node it needs no wait after a restart, if its name proves that the data are its own.
        let isLockNode: Bool = role == .store && nodes == 0 && replicas == 0 && shards == 0
        let naming: [ServerSetting] = isLockNode ? [ServerSetting.name("store")] : []
        return standard + sharding + naming + ServerSetting.local + (extraSettings[name] ?? [])
    }
}

/// The role of a cluster's member.
public enum MemberRole: String, Sendable, Hashable, Codable {
    case lockNode = "node"
    case store
    case sentinel
}

/// When the append-only file is synced to disk: Redis' `appendfsync`.
public enum AppendFsync: String, Sendable, Hashable, Codable, CaseIterable {
    /// Before each reply: every acknowledged write survives a power failure.
    case always
    /// Once a second: a power failure can lose the last second.
    case everySecond = "everysec"
    /// Whenever the kernel writes it.
    case never = "no"
}
