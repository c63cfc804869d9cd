import Foundation

enum ServerRole: Sendable, Hashable {
    case redis
    case postgres
    /// Holdfast has servers of its own, so that an application may empty its Redis.
    case lockNode
    case store
    /// The nodes for the application's own Redlock.
    case redisNode

    var isNode: Bool { self == .lockNode || self == .redisNode }
}

/// A server behind the proxy.
struct Upstream: Sendable {
    let role: ServerRole
    /// Its place among the servers of its role.
    let node: Int
    let url: String
    let host: String
    let port: Int
    private let parts: URLComponents

    init(_ role: ServerRole, node: Int = 0, url: String) throws(RaceError) {
        let isPostgres: Bool = role == .postgres
        let name: String = isPostgres ? "PostgreSQL" : "Redis"
        let schemes: [String] = isPostgres ? ["postgresql", "postgres"] : ["redis"]
        parts = URLComponents(string: url) ?? URLComponents()
        let query: [URLQueryItem] = parts.queryItems ?? []
        let needsTLS: Bool = query.contains {
            $0.name == "sslmode" && !["disable", "allow", "prefer"].contains($0.value)
        }
        if parts.scheme == "rediss" || needsTLS { throw .tls(name) }
        port = parts.port ?? (isPostgres ? 5432 : 6379)
        // An address among the parameters would lead a client past the proxy.
        guard schemes.contains(parts.scheme ?? ""), let host = parts.host, !host.isEmpty, !host.hasPrefix("/"),
            !host.contains(","), (1...65_535).contains(port),
            !query.contains(where: { ["host", "hostaddr", "port"].contains($0.name) })
        else {
            throw RaceError(
                "give the test's \(name) as \(schemes[0])://HOST:PORT. The search cannot follow socket files, several "
                    + "hosts, Sentinel or Redis Cluster")
        }
        self.role = role
        self.node = node
        self.url = url
        self.host = host.trimmingCharacters(in: ["[", "]"])
    }

    /// The same URL with a port of the proxy.
    func url(through port: Int?) -> String? {
        var parts: URLComponents = parts
        parts.host = "127.0.0.1"
        parts.port = port
        return parts.string
    }
}
