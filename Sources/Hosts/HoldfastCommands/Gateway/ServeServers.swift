import HoldfastConnection
import HoldfastJobs
import HoldfastLocks
import HoldfastMetrics
import HoldfastRedis
import HoldfastRuntime

/// The lock nodes and the store of `holdfast serve`.
struct ServeServers {
    let connection: ConnectionOptions

    typealias Body = (RedisClient, LockCluster?, NIOTransport) async throws -> Void

    /// - Parameter needsLocks: Whether a Redis Cluster without lock nodes is not enough.
    func with(needsLocks: Bool, _ body: Body) async throws {
        let store = try connection.storeConfiguration()
        let nodes = try needsLocks || connection.canLock() ? connection.lockConfiguration() : nil
        let transport = try connection.transport(to: (nodes?.nodes ?? []) + [store])
        try await Self.use(store, nodes, transport, body)
    }

    static func use(
        _ store: RedisConfiguration, _ nodes: LockClusterConfiguration?, _ transport: NIOTransport, _ body: Body
    ) async throws {
        let client = RedisClient(store, scripts: JobScripts.all, transport: transport)
        try await withCleanUp({ await client.close() }) {
            try await RQKeys.configured().checkStore(of: client)
            var locks: LockCluster?
            if var nodes {
                // A renewal over HTTP needs a majority of the nodes that granted the lock.
                nodes.asks = .all
                locks = try await LockCluster.open(nodes, transport: transport).registered(with: client)
            }
            try await withCleanUp({ await locks?.close() }) { try await body(client, locks, transport) }
        }
    }

    /// Begins to collect metrics.
    /// - Returns: a function that writes them in Prometheus' format.
    static func metrics() -> @Sendable () async -> String {
        let metrics = PrometheusMetrics.bootstrapped()
        return { metrics.text() }
    }
}
