import HoldfastRuntime

/// The settings and the URL of a store that is a Redis Cluster.
enum ShardedStore {
    static let slots: Int = 16_384
    /// The nodes talk to each other on the port that is so much higher.
    static let busOffset: Int = 10_000
    /// Beside the data directory, so that a node that loses its data keeps its place in the cluster.
    static let nodesFile: String = "nodes.conf"

    static func settings(failureTimeout: Duration) -> [ServerSetting] {
        [
            ServerSetting("cluster-enabled", "yes"), ServerSetting("cluster-config-file", "../" + nodesFile),
            ServerSetting("cluster-node-timeout", "\(failureTimeout.milliseconds)"),
            // Each shard keeps its replicas, and any of them may take over, however long the primary was away.
            ServerSetting("cluster-migration-barrier", "99"), ServerSetting("cluster-replica-validity-factor", "0"),
            // The failure of one shard does not stop the partitions on the others.
            ServerSetting("cluster-require-full-coverage", "no"), ServerSetting("repl-diskless-sync-delay", "0"),
        ]
    }

    static func url(ports: [Int], partitions: Int?, _ access: LocalAccess) -> String {
        access.storeURL(
            access.url("redis+cluster", ports: Array(ports.prefix(3))),
            options: partitions.map { ["partitions=\($0)"] } ?? [])
    }
}
