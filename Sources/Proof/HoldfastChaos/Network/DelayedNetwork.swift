package import HoldfastRedis
import HoldfastRuntime

/// Proxies between a benchmark's clients and its servers.
package enum DelayedNetwork {
    /// Runs `body` with URLs that reach the same servers by plain TCP.
    /// - Parameters:
    ///   - delay: The time that each round trip takes longer, half of it in each direction.
    ///   - tls: The TLS provider for `rediss://` servers.
    package static func with<Value>(
        _ urls: [String], delay: Duration, tls: NIOTransport.TLSProvider? = nil,
        _ body: ([String]) async throws -> Value
    ) async throws -> Value {
        let tunnels: Tunnels = Tunnels(tls: tls)
        var links: Links?
        let result: Result<Value, any Error>
        do {
            var plain: [String] = []
            for url in urls { plain.append(try await tunnels.url(for: url)) }
            if delay > .zero {
                let started: Links = try await Links.start(
                    workers: 1, nodes: Ground.given(plain), runtime: LiveRuntime())
                links = started
                for node in plain.indices {
                    try await started.link(FaultPlan.Link(worker: 0, node: node))
                        .set(LinkFault(kind: .delay, latency: delay / 2))
                }
            }
            result = .success(try await body(links?.urls(for: 0) ?? plain))
        } catch { result = .failure(error) }
        await links?.close()
        await tunnels.close()
        return try result.get()
    }
}
