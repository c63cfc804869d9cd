import HoldfastPostgres
import HoldfastRedis

/// A Redis key on one of the servers.
struct ServerKey: Sendable, Hashable {
    let server: ServerRole
    let key: WireCommand.Key

    var name: String { WireText.text(key.name) ?? WireText.hexadecimal(key.name) }
}

/// Asks the servers, past the proxy, who is blocked and which keys expire.
actor ServerInspector {
    private let urls: [ServerRole: String]
    private var clients: [RedisConfiguration: RedisClient] = [:]

    init(_ servers: [Upstream]) { urls = Dictionary(uniqueKeysWithValues: servers.map { ($0.role, $0.url) }) }

    func check(_ server: ServerRole) async throws {
        if server == .postgres {
            _ = try await isBlocked(backend: 0)
            return
        }
        let info: String? = try await client(server).send(RedisCommand("INFO", "cluster")).text
        if ServerInfo.fields(of: info ?? "")["cluster_enabled"] == "1" { throw RaceError.unreadable("Redis Cluster") }
    }

    /// Whether the server says that this request waits for another client.
    func isBlocked(_ outstanding: Traffic.Outstanding) async throws -> Bool {
        if let backend = outstanding.backend { return try await isBlocked(backend: backend) }
        guard case .reply(let name) = outstanding.request.wire.completion else { return false }
        let list: String? = try await client(outstanding.server).send(RedisCommand("CLIENT", "LIST")).text
        // A client's address cannot identify it, because a container's port mapping changes that.
        return (list ?? "").split(separator: "\n").contains { line in
            let fields: [Substring] = line.split(separator: " ")
            return fields.contains("cmd=\(name.lowercased())")
                && fields.contains { $0.hasPrefix("flags=") && $0.contains("b") }
        }
    }

    /// Those of the keys that exist, each with whether it has a time to live.
    func expiries(of keys: Set<ServerKey>) async throws -> [ServerKey: Bool] {
        var found: [ServerKey: Bool] = [:]
        for key in keys {
            if let left = try await send("PTTL", key), left != -2 { found[key] = left >= 0 }
        }
        return found
    }

    /// Lets those of the keys expire now that have a time to live.
    /// - Returns: The keys that have expired.
    @discardableResult
    func expire(_ keys: Set<ServerKey>) async throws -> [ServerKey] {
        let expiring: [ServerKey] = try await expiries(of: keys).filter(\.value).map(\.key)
        for key in expiring { _ = try await send("DEL", key) }
        return expiring
    }

    func close() async {
        for client in clients.values { await client.close() }
    }

    private func isBlocked(backend: Int32) async throws -> Bool {
        guard let url = urls[.postgres].flatMap(PostgresURL.init) else { return false }
        let query: String = "SELECT cardinality(pg_blocking_pids($1) || pg_safe_snapshot_blocking_pids($1))"
        do {
            return try await PostgresPool.shared(for: url).use { try $0.query(query, [.number(backend)]) }
                .first?.number(0) ?? 0 > 0
        } catch let error as PostgresError {
            try Task.checkCancellation()
            throw RaceError("the test's PostgreSQL does not answer: \(error.message)")
        }
    }

    private func send(_ command: String, _ key: ServerKey) async throws -> Int64? {
        try await client(key.server, database: key.key.database)
            .send(RedisCommand(command, RedisArgument(key.key.name))).integer
    }

    private func client(_ server: ServerRole, database: Int = 0) throws -> RedisClient {
        var configuration = try RedisConfiguration(url: urls[server] ?? "")
        configuration.database = database
        let client = clients[configuration] ?? RedisClient(configuration)
        clients[configuration] = client
        return client
    }
}
