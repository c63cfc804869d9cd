import Foundation
package import HoldfastRedis
import HoldfastRuntime
import NIOCore
import NIOPosix

/// Ports of this machine through which clients reach their servers by plain TCP: with a delay, through a fault, or in
/// place of TLS and socket files. If there is such a tunnel, only our own user can connect to them.
package struct Proxies: Sendable {
    package enum Fault: Sendable {
        /// Connections end, and new ones are refused, as if the server had died.
        case cut
        /// No byte passes until the fault is over, as if the server were paused.
        case stall
    }

    /// A URL for each server. It is the server's own if that needs no proxy.
    package private(set) var urls: [String] = []
    /// By the servers' positions, each with its delay.
    private var links: [Int: (link: FaultyLink, delay: LinkFault?)] = [:]

    /// - Parameters:
    ///   - delays: For each server, the time that a round trip takes longer, half of it in each direction.
    ///   - forFaults: Whether each server gets a proxy, so that ``set(_:on:)`` can strike it.
    ///   - tls: The TLS provider for `rediss://` servers.
    package static func with<Value>(
        _ urls: [String], delays: [Duration]? = nil, forFaults: Bool = false, tls: NIOTransport.TLSProvider? = nil,
        _ body: (Proxies) async throws -> Value
    ) async throws -> Value {
        let tunnelled = try urls.map(configurationUnlessPlain)
        // Each tunnel has a thread, so that the TLS handshakes with one server do not make the others look silent.
        let group = MultiThreadedEventLoopGroup(numberOfThreads: max(1, tunnelled.count { $0 != nil }))
        var proxies = Proxies(urls: urls)
        return try await withCleanUp {
            for (link, _) in proxies.links.values { await link.close() }
            try? await group.shutdownGracefully()
        } after: {
            try await Relay.$arePrivate.withValue(Relay.arePrivate || tunnelled.contains { $0 != nil }) {
                for (place, server) in tunnelled.enumerated() {
                    let delay = delays?[place] ?? .zero
                    guard server != nil || delay > .zero || forFaults else { continue }
                    let link = try await proxies.open(place, tunnelled: server, tls: tls, on: group.next())
                    proxies.links[place] = (link, delay > .zero ? LinkFault(kind: .delay, latency: delay / 2) : nil)
                }
                try await proxies.set(nil, on: Array(proxies.links.keys))
                return try await body(proxies)
            }
        }
    }

    /// Begins a fault before the servers at these positions, or ends it if it is nil.
    package func set(_ fault: Fault?, on places: some Sequence<Int>) async throws {
        for (link, delay) in places.compactMap({ links[$0] }) {
            try await link.set(fault.map { LinkFault(kind: $0 == .cut ? .refuse : .stall) } ?? delay)
        }
    }

    private mutating func open(
        _ place: Int, tunnelled server: RedisConfiguration?, tls: NIOTransport.TLSProvider?, on loop: any EventLoop
    ) async throws -> FaultyLink {
        guard let server else {
            let node = try Ground.given([urls[place]])[0]
            let link = try await FaultyLink.start(Relay(to: node.address, on: loop), runtime: LiveRuntime())
            urls[place] = node.url(through: link.port)
            return link
        }
        if server.secure, tls == nil { throw ChaosError("\(server) needs TLS settings") }
        try await SocketOwner.requireAnswers(on: loop)
        let relay = Relay(to: server.address, tls: server.secure ? tls : nil, on: loop)
        let link = try await FaultyLink.start(relay, runtime: LiveRuntime())
        urls[place] = try Self.url(of: server, through: link.port)
        return link
    }

    private static func configurationUnlessPlain(_ url: String) throws -> RedisConfiguration? {
        if try ForeignNode(url) != nil { return nil }
        let configuration = try RedisConfiguration(url: url)
        if case .tcp = configuration.address, !configuration.secure { return nil }
        return configuration
    }

    private static func url(of configuration: RedisConfiguration, through port: Int) throws -> String {
        var parts = URLComponents()
        parts.scheme = "redis"
        parts.user = configuration.username
        parts.password = configuration.password
        parts.host = "127.0.0.1"
        parts.port = port
        parts.path = "/\(configuration.database)"
        let options = options(of: configuration)
        parts.queryItems = options.isEmpty ? nil : options
        guard let plain = parts.string else { throw ChaosError("the URL of \(configuration) cannot be written") }
        return plain
    }

    /// The promises and timeouts that the user has given. Defaults are left out, because each library has its own.
    private static func options(of configuration: RedisConfiguration) -> [URLQueryItem] {
        func seconds(_ span: Duration) -> String { "\(span / Duration.seconds(1))" }
        let defaults = RedisConfiguration(address: configuration.address)
        let options: [(name: String, value: String, isGiven: Bool)] = [
            ("eviction", "never", configuration.neverEvicts),
            ("failover", "never", configuration.neverFailsOver),
            ("socket_connect_timeout", seconds(configuration.connectTimeout), configuration.isConnectTimeoutSet),
            (
                "socket_timeout", seconds(configuration.commandTimeout),
                configuration.commandTimeout != defaults.commandTimeout
            ),
        ]
        return options.filter(\.isGiven).map { URLQueryItem(name: $0.name, value: $0.value) }
    }
}
