public import HoldfastAgents
public import HoldfastCluster
import HoldfastJobs
public import HoldfastLocks
public import HoldfastRedis
import HoldfastRuntime

/// Real servers for one test: three lock nodes and a store, on free ports, with a client of each.
///
///     try await TestCluster.with { cluster in
///         let result = try await cluster.perform(Report(year: 2026))
///     }
///
/// It needs `redis-server` or `valkey-server` on the `PATH`, or the program's path in `HOLDFAST_REDIS_SERVER`.
public struct TestCluster: Sendable {
    /// The server processes, which a test can kill, pause and restart.
    public let processes: LocalCluster
    public let locks: LockCluster
    public let store: RedisClient

    /// The URL of the store, for other processes.
    public var storeURL: String { processes.storeURLs[0] }
    /// The URLs of the lock nodes, for other processes.
    public var nodeURLs: [String] { processes.nodeURLs }

    /// Starts, reads and answers the durable runs on ``store``.
    public var runs: AgentRuns { AgentRuns(store) }

    /// Runs `body` with new servers. When it returns or throws, the servers are stopped and their data is removed.
    /// - Parameter configure: Changes the settings of ``locks``, which waits up to 5 s for a node by default.
    public static func with<Value>(
        isolation: isolated (any Actor)? = #isolation,
        configure: (inout LockClusterConfiguration) -> Void = { _ in },
        _ body: (TestCluster) async throws -> Value
    ) async throws -> Value {
        try await start(hasClock: false, configure: configure, body)
    }

    static func start<Value>(
        hasClock: Bool, isolation: isolated (any Actor)? = #isolation,
        configure: (inout LockClusterConfiguration) -> Void, _ body: (TestCluster) async throws -> Value
    ) async throws -> Value {
        try await withTemporaryCluster(nodes: 3) { servers in
            var nodes = try LockClusterConfiguration(urls: servers.nodeURLs)
            // A busy machine must not fail a test.
            nodes.nodeTimeout = .seconds(5)
            for index in nodes.nodes.indices {
                nodes.nodes[index].commandTimeout = nodes.nodeTimeout
                nodes.nodes[index].connectTimeout = nodes.nodeTimeout
            }
            configure(&nodes)
            _ = try await LockCluster.initialize(nodes)
            let address = try RedisConfiguration(url: servers.storeURLs[0])
            let clock: TestClock? = hasClock ? try TestClock(LiveRuntime(), path: servers.directory + "/clock") : nil
            let locks = try await LockCluster.connect(nodes)
            let store: RedisClient = connect(address, clock: clock)
            let result: Result<Value, any Error>
            do {
                result = .success(try await body(TestCluster(processes: servers, locks: locks, store: store)))
            } catch { result = .failure(error) }
            await store.close()
            await locks.close()
            return try result.get()
        }
    }

    static func connect(_ address: RedisConfiguration, clock: TestClock?) -> RedisClient {
        guard let clock else { return RedisClient(address, scripts: JobScripts.all) }
        return RedisClient(address, scripts: JobScripts.all, transport: ClockTransport(), runtime: clock)
    }
}
