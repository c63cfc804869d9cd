import HoldfastCluster
import HoldfastRedis
import HoldfastRuntime
import TestWorld

@testable import HoldfastLocks

/// A store without lock nodes, whose clients wait briefly for old leases.
struct OneServer {
    let cluster: LocalCluster
    let client: RedisClient
    // The name is a constant and valid.
    let name = try! LockName("a")

    var member: ClusterMember { cluster.stores[0] }

    /// - Parameter nodes: Blank lock nodes beside it.
    static func with(
        nodes: Int = 0, fsync: AppendFsync = .everySecond, _ body: (OneServer) async throws -> Void
    ) async throws {
        try await withTemporaryCluster(nodes: nodes, storeFsync: fsync) { cluster in
            let client = RedisClient(try RedisConfiguration(url: cluster.storeURLs[0]))
            try await body(OneServer(cluster: cluster, client: client))
            await client.close()
        }
    }

    func configuration(options: String = "") throws -> LockClusterConfiguration {
        var configuration = LockClusterConfiguration(store: try RedisConfiguration(url: member.url + options))
        configuration.usualTTL = .milliseconds(500)
        return configuration
    }

    /// A client of a server that has just been created.
    func first(options: String = "") async throws -> LockCluster {
        var configuration = try configuration(options: options)
        configuration.isNewStore = true
        return try await LockCluster.connect(configuration, patience: .seconds(30))
    }

    func nodes() async throws -> LockCluster {
        let configuration = try LockClusterConfiguration(urls: cluster.nodeURLs)
        _ = try await LockCluster.initialize(configuration, maximumTTL: .seconds(1))
        return try await LockCluster.connect(configuration, patience: .seconds(30))
    }

    @discardableResult
    func send(_ name: String, _ arguments: RedisArgument...) async throws -> RedisReply {
        try await client.send(RedisCommand(name, arguments: arguments).idempotent)
    }

    /// Makes the server evict the keys that have a TTL, and keep the others.
    func evict() async throws {
        try await send("SET", "ballast", RedisArgument([UInt8](repeating: 1, count: 100)), "EX", 1000)
        try await send("CONFIG", "SET", "maxmemory-policy", "volatile-random")
        try await send("CONFIG", "SET", "maxmemory", 1)
        try await eventually { try await send("EXISTS", "ballast", "holdfast:lock:a").integer == 0 }
        try await send("CONFIG", "SET", "maxmemory", 0)
    }
}
