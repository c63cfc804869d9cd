package import HoldfastChaos
package import HoldfastCluster
package import HoldfastRedis
import HoldfastRuntime

/// The servers of a measurement, and the network between them and its clients.
package struct BenchServers: Sendable {
    package struct Server: Sendable {
        let role: String
        let url: String
        /// Nil for a server that does not speak Redis's protocol.
        let configuration: RedisConfiguration?
        /// The time that a proxy adds to each round trip.
        var delay: Duration = .zero
        /// Whether a proxy cuts the server off.
        var isDown: Bool = false
    }

    /// The servers as the clients reach them.
    package struct Links: Sendable {
        package let store: RedisConfiguration?
        package let nodes: [RedisConfiguration]
        package let nodeURLs: [String]
        package let transport: NIOTransport
        package let proxies: Proxies
        /// The positions among the proxies of the nodes that are to be down.
        fileprivate let down: [Int]

        /// Cuts those nodes off. Call it when the clients have connected.
        package func cutOff() async throws { try await proxies.set(.cut, on: down) }
    }

    private(set) var store: Server?
    private(set) var nodes: [Server] = []
    /// Whether the benchmark has started them.
    let areTemporary: Bool
    private let tls: NIOTransport.TLSProvider?

    /// - Parameter nodes: The configuration of a server of another kind than Redis is nil.
    package init(
        store: (url: String, configuration: RedisConfiguration)? = nil,
        nodes: [(url: String, configuration: RedisConfiguration?)] = [], tls: NIOTransport.TLSProvider? = nil,
        areTemporary: Bool = false
    ) {
        self.store = store.map { Server(role: "store", url: $0.url, configuration: $0.configuration) }
        self.nodes = nodes.enumerated().map {
            Server(role: "lock node \($0 + 1)", url: $1.url, configuration: $1.configuration)
        }
        self.tls = tls
        self.areTemporary = areTemporary
    }

    /// The servers that the benchmark has started.
    package init(_ cluster: LocalCluster) throws {
        self.init(
            store: try cluster.storeURLs.first.map { ($0, try RedisConfiguration(url: $0)) },
            nodes: try cluster.nodeURLs.map { ($0, try RedisConfiguration(url: $0)) }, areTemporary: true)
    }

    var all: [Server] { [store].compactMap(\.self) + nodes }

    /// The delay of each lock node.
    package var nodeDelays: [Duration] { nodes.map(\.delay) }

    /// - Parameters:
    ///   - nodeDelays: One for each lock node; nil gives them `delay` too.
    ///   - down: So many of the first lock nodes are cut off.
    /// - Throws: ``BenchMistake`` if the numbers do not fit the nodes.
    package func behind(delay: Duration, nodeDelays: [Duration]? = nil, down: Int = 0) throws -> BenchServers {
        if let nodeDelays, nodeDelays.count != nodes.count {
            throw BenchMistake(
                "--node-delay needs one time for each lock node: \(nodes.count), not \(nodeDelays.count)")
        }
        guard (0...max(0, (nodes.count - 1) / 2)).contains(down) else {
            throw BenchMistake("--down must leave a majority of the lock nodes, of which there are \(nodes.count)")
        }
        var servers = self
        servers.store?.delay = delay
        for index in nodes.indices {
            servers.nodes[index].delay = nodeDelays?[index] ?? delay
            servers.nodes[index].isDown = index < down
        }
        return servers
    }

    /// Starts a proxy before each server that is delayed or will be down. Clients reach the others directly.
    /// - Parameter forFaults: Whether all servers get one.
    package func withLinks<Value>(forFaults: Bool = false, _ body: (Links) async throws -> Value) async throws -> Value
    {
        let proxied = all.filter { $0.delay > .zero || $0.isDown || forFaults }
        guard proxied.allSatisfy({ $0.configuration?.sentinels == nil && $0.configuration?.partition == nil }) else {
            throw BenchMistake.linkedSentinels
        }
        return try await Proxies.with(proxied.map(\.url), delays: proxied.map(\.delay), forFaults: true, tls: tls) {
            proxies in
            let urls = Dictionary(uniqueKeysWithValues: zip(proxied.map(\.role), proxies.urls))
            func reached(_ server: Server) throws -> RedisConfiguration? {
                guard let url = urls[server.role], var configuration = server.configuration else {
                    return server.configuration
                }
                configuration.address = try RedisConfiguration(url: url).address
                configuration.secure = false
                return configuration
            }
            return try await body(
                Links(
                    store: try store.flatMap(reached), nodes: try nodes.compactMap(reached),
                    nodeURLs: nodes.map { urls[$0.role] ?? $0.url }, transport: NIOTransport(tls: tls),
                    proxies: proxies, down: proxied.indices.filter { proxied[$0].isDown }))
        }
    }

    /// Calls `body` with a client for each of ``all``, which passes no proxy. It is nil for a server that is not Redis.
    func withClients<Value>(_ body: ([RedisClient?]) async throws -> Value) async throws -> Value {
        let transport = NIOTransport(tls: tls)
        let clients = all.map { $0.configuration.map { RedisClient($0, transport: transport) } }
        return try await closing(clients.compactMap(\.self)) { try await body(clients) }
    }

    /// Asks each server for its state.
    package func states() async throws -> [ServerState] {
        try await withClients { clients in
            await Array(zip(all, clients)).concurrentMap { await ServerState($0, $1, isTemporary: areTemporary) }
        }
    }
}
