import HoldfastChaos

/// One of the lock libraries that take turns in a benchmark, and the kind of server that it needs.
package struct Contestant: Sendable {
    package enum Server: String, Sendable {
        case redis = "redis://"
        case postgreSQL = "postgresql://"
        /// Such as etcd.
        case http = "http://"

        package init(url: String) {
            self = url.hasPrefix("http") ? .http : url.hasPrefix("postgres") ? .postgreSQL : .redis
        }
    }

    /// The command line of its adapter.
    package let adapter: String
    package let server: Server
    /// Whether it locks on one server, however many there are.
    package let usesOneServer: Bool

    /// Asks the adapter which servers it needs.
    /// - Parameter given: The user's servers, of any kinds; nil if the benchmark starts its own.
    /// - Parameter name: Stands for the adapter in an error, because its command line may hold a password.
    /// - Throws: ``ChaosError`` if it needs a kind of server that is not given and cannot be started.
    package init(_ adapter: String, name: String, given: [String]?) async throws {
        self.adapter = adapter
        let kinds: [Server] = given?.map(Server.init) ?? [.redis, .postgreSQL]
        let needs: AdapterReply.Answer? = try await NodeRequest.needs(of: adapter)
        usesOneServer = needs?.nodes == 1
        server =
            switch needs?.server {
            case nil: kinds.contains(.redis) ? .redis : kinds[0]
            case "redis": .redis
            case "postgresql": .postgreSQL
            default: .http
            }
        guard kinds.contains(server) else {
            throw ChaosError("\(name) needs servers at \(server.rawValue)…: add their URLs to --nodes", isUsage: true)
        }
    }

    /// Its own among servers of any kinds.
    package func nodes(among urls: [String]) -> [String] {
        Array(urls.filter { Server(url: $0) == server }.prefix(usesOneServer ? 1 : urls.count))
    }
}
