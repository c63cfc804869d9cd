import Foundation

/// A server of another lock service, such as etcd. Only an adapter talks to it; links need just its address.
package struct HTTPNode: Sendable {
    let host: String
    let port: Int

    /// Nil if the URL has another scheme.
    /// - Throws: ``ChaosError`` for `https://`, whose certificate would not match a link, and for a URL without a host.
    init?(_ url: String) throws(ChaosError) {
        guard url.hasPrefix("http://") || url.hasPrefix("https://") else { return nil }
        guard let parts = URLComponents(string: url), parts.scheme == "http", let host = parts.host, !host.isEmpty,
            (1...65_535).contains(parts.port ?? 80)
        else { throw ChaosError("give the nodes of an adapter as http://HOST:PORT, without TLS", isUsage: true) }
        self.host = host.trimmingCharacters(in: ["[", "]"])
        port = parts.port ?? 80
    }

    /// Whether none of these nodes is a Redis server.
    package static func areAll(_ urls: [String]) throws -> Bool { try urls.allSatisfy { try HTTPNode($0) != nil } }
}
