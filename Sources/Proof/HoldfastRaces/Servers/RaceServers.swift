import HoldfastChaos
import HoldfastCluster
import HoldfastLocks
import HoldfastRuntime

/// Servers behind a proxy, on which the races of an application can be searched.
///
///     let report = try await RaceServers.with { servers in
///         try await servers.race(
///             { try await deposit(10, at: $0.redis) }, { try await deposit(5, at: $0.redis) },
///             setup: { try await openAccount(at: $0.redis) }, observe: { try await balance(at: $0.redis) })
///     }
///     #expect(report.hasPassed, "\(report)")
public struct RaceServers: Sendable {
    /// The addresses for all code but the callers, and for pools that the callers share.
    public private(set) var shared: RaceAddresses = .init()
    private(set) var ofCallers: [Racer: RaceAddresses] = [:]
    let proxy: Proxy = .init()
    private var upstreams: [Upstream] = []
    private(set) var inspector: ServerInspector = .init([])
    let runtime: any Runtime = LiveRuntime()
    /// Whether all servers were started for the search, so that nobody else has data there.
    private(set) var areAllOwn: Bool = false
    /// The proxy serves one search at a time.
    let searches: AsyncSemaphore = .init(permits: 1)

    /// Runs `body` with the servers. Those that were started for it are removed afterwards.
    /// - Parameters:
    ///   - testRedis: The URL of a Redis that is only for tests; nil starts one. The search deletes leases there.
    ///   - testPostgres: The URL of a PostgreSQL that is only for tests, or `"none"`. Nil starts one if it can.
    /// - Throws: ``RaceError`` for a URL that the search cannot use, or a server that does not answer.
    public static func with<Value>(
        testRedis: String? = nil, testPostgres: String? = nil, _ body: (RaceServers) async throws -> Value
    ) async throws -> Value {
        var servers: [Upstream] = []
        if let testRedis { servers.append(try Upstream(.redis, url: testRedis)) }
        if let testPostgres, testPostgres != "none" { servers.append(try Upstream(.postgres, url: testPostgres)) }
        let areAllOwn = servers.isEmpty
        let stores: Int = testRedis == nil ? 2 : 1
        return try await withTemporaryCluster(nodes: 1, stores: stores, nodeFsync: .never, storeFsync: .never) { own in
            _ = try await LockCluster.initialize(try LockClusterConfiguration(urls: own.nodeURLs))
            // The application's own client would not know the options of a store's URL.
            let urls = own.nodeURLs + [own.storeURLs[0]] + own.stores.dropFirst().map(\.url)
            for (role, url) in zip([ServerRole.lockNode, .store, .redis], urls) {
                servers.append(try Upstream(role, url: url))
            }
            guard testPostgres == nil, TemporaryPostgres.isInstalled else {
                return try await serve(servers, areAllOwn: areAllOwn, body)
            }
            return try await TemporaryPostgres.with(runtime: LiveRuntime()) { url in
                try await serve(servers + [try Upstream(.postgres, url: url)], areAllOwn: areAllOwn, body)
            }
        }
    }

    /// Runs `body` with so many lock nodes for Holdfast, and as many for another library's Redlock.
    /// - Parameter lockNodes: 1 to 9. From three on, the search also injects the faults of nodes.
    public static func with<Value>(
        lockNodes: Int, testRedis: String? = nil, testPostgres: String? = nil,
        _ body: (RaceServers) async throws -> Value
    ) async throws -> Value {
        try await with(testRedis: testRedis, testPostgres: testPostgres) { try await $0.withNodes(lockNodes, body) }
    }

    /// The application's Redis and PostgreSQL keep their addresses. The store is new, as it belongs to its lock nodes.
    package func withNodes<Value>(_ count: Int, _ body: (RaceServers) async throws -> Value) async throws -> Value {
        guard (1...9).contains(count) else { throw RaceError("the number of lock nodes must be 1 to 9") }
        return try await withTemporaryCluster(nodes: 2 * count, nodeFsync: .never, storeFsync: .never) { own in
            _ = try await LockCluster.initialize(try LockClusterConfiguration(urls: Array(own.nodeURLs.prefix(count))))
            let nodes = try own.nodeURLs.enumerated().map { place, url in
                try Upstream(place < count ? .lockNode : .redisNode, node: place % count, url: url)
            }
            return try await using(nodes + [try Upstream(.store, url: own.storeURLs[0])], body)
        }
    }

    var nodeCount: Int { shared.lockNodes.count }

    func upstream(_ role: ServerRole) -> Upstream? { upstreams.first { $0.role == role } }

    private static func serve<Value>(
        _ upstreams: [Upstream], areAllOwn: Bool, _ body: (RaceServers) async throws -> Value
    ) async throws -> Value {
        var servers = RaceServers()
        servers.areAllOwn = areAllOwn
        return try await withCleanUp(servers.proxy.close) { try await servers.using(upstreams, body) }
    }

    /// Runs `body` with these servers in the place of those that have the same roles.
    private func using<Value>(_ new: [Upstream], _ body: (RaceServers) async throws -> Value) async throws -> Value {
        var servers = self
        let roles = Set(new.map(\.role))
        servers.upstreams = upstreams.filter { !roles.contains($0.role) } + new
        servers.inspector = ServerInspector(servers.upstreams)
        return try await withCleanUp(servers.inspector.close) {
            for role in roles { try await servers.connect(role) }
            return try await body(servers)
        }
    }

    private mutating func connect(_ role: ServerRole) async throws {
        try await inspector.check(role)
        shared.urls[role] = try await listen(for: nil, to: role)
        for caller in Racer.allCases {
            let urls = try await listen(for: caller, to: role)
            ofCallers[caller, default: RaceAddresses()].urls[role] = urls
        }
    }

    private func listen(for caller: Racer?, to role: ServerRole) async throws -> [String] {
        var urls: [String] = []
        for server in upstreams where server.role == role {
            if let url = server.url(through: try await proxy.listen(for: caller, to: server)) { urls.append(url) }
        }
        return urls
    }

    func addresses(for part: RacePart) -> RaceAddresses { part.caller.flatMap { ofCallers[$0] } ?? shared }
}
