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
    let inspector: ServerInspector
    let runtime: any Runtime = LiveRuntime()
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
        let stores: Int = testRedis == nil ? 2 : 1
        return try await withTemporaryCluster(nodes: 1, stores: stores, nodeFsync: .never, storeFsync: .never) { own in
            _ = try await LockCluster.initialize(try LockClusterConfiguration(urls: own.nodeURLs))
            for (role, url) in zip([ServerRole.lockNode, .store, .redis], own.nodeURLs + own.storeURLs) {
                servers.append(try Upstream(role, url: url))
            }
            guard testPostgres == nil, TemporaryPostgres.isInstalled else { return try await serve(servers, body) }
            return try await TemporaryPostgres.with(runtime: LiveRuntime()) { url in
                try await serve(servers + [try Upstream(.postgres, url: url)], body)
            }
        }
    }

    private static func serve<Value>(
        _ upstreams: [Upstream], _ body: (RaceServers) async throws -> Value
    ) async throws -> Value {
        var servers = RaceServers(inspector: ServerInspector(upstreams))
        let result: Result<Value, any Error>
        do {
            for upstream in upstreams { try await servers.add(upstream) }
            result = .success(try await body(servers))
        } catch { result = .failure(error) }
        await servers.proxy.close()
        await servers.inspector.close()
        return try result.get()
    }

    private mutating func add(_ server: Upstream) async throws {
        try await inspector.check(server.role)
        shared.urls[server.role] = server.url(through: try await proxy.listen(for: nil, to: server))
        for caller in Racer.allCases {
            let port: Int? = try await proxy.listen(for: caller, to: server)
            ofCallers[caller, default: RaceAddresses()].urls[server.role] = server.url(through: port)
        }
    }

    func addresses(for part: RacePart) -> RaceAddresses { part.caller.flatMap { ofCallers[$0] } ?? shared }
}
