import HoldfastPostgres
import HoldfastRedis

/// A Redis key on one of the servers, or on all nodes of a lock.
struct ServerKey: Sendable, Hashable {
    let server: ServerRole
    let key: WireCommand.Key

    var name: String { WireText.text(key.name) ?? WireText.hexadecimal(key.name) }
}

/// A Redis key as one server has it.
struct KeyCopy: Sendable, Equatable {
    let expires: Bool
    /// The value as `DUMP` gives it.
    let value: [UInt8]?
}

/// The copies of Redis keys by their nodes. A Redis key that exists nowhere has no entry.
typealias KeyCopies = [ServerKey: [Int: KeyCopy]]

/// Asks the servers, past the proxy, who is blocked and what they store, and takes data away from them.
actor ServerInspector {
    private struct Database: Hashable {
        let server: ServerRole
        let node: Int
        let number: Int
    }

    private let urls: [ServerRole: [String]]
    private var clients: [Database: RedisClient] = [:]
    /// The commands that give an emptied lock node of Holdfast its data back.
    private var backups: [Int: [RedisCommand]] = [:]

    init(_ servers: [Upstream]) { urls = Dictionary(grouping: servers, by: \.role).mapValues { $0.map(\.url) } }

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
        let list = try await client(outstanding.server, node: outstanding.node).send(RedisCommand("CLIENT", "LIST"))
            .text
        // A client's address cannot identify it, because a container's port mapping changes that.
        return (list ?? "").split(separator: "\n").contains { line in
            let fields: [Substring] = line.split(separator: " ")
            return fields.contains("cmd=\(name.lowercased())")
                && fields.contains { $0.hasPrefix("flags=") && $0.contains("b") }
        }
    }

    func copies(of keys: some Sequence<ServerKey> & Sendable) async throws -> KeyCopies {
        var batches: [Database: [ServerKey]] = [:]
        for key in Set(keys) {
            for node in urls[key.server, default: []].indices {
                batches[Database(server: key.server, node: node, number: key.key.database), default: []].append(key)
            }
        }
        return try await withThrowingTaskGroup(of: KeyCopies.self) { group in
            for (database, keys) in batches { group.addTask { try await self.copies(of: keys, in: database) } }
            var found: KeyCopies = [:]
            for try await more in group { found.merge(more) { $0.merging($1) { first, _ in first } } }
            return found
        }
    }

    /// Lets those of the keys expire now that have a time to live.
    /// - Parameter only: The node on which they expire; nil for all.
    /// - Returns: The keys that have expired.
    @discardableResult
    func expire(_ keys: Set<ServerKey>, on only: Int? = nil) async throws -> Set<ServerKey> {
        var expired: Set<ServerKey> = []
        for (key, copies) in try await copies(of: keys) {
            for (node, copy) in copies where copy.expires && node == only ?? node {
                let client = try client(key.server, node: node, database: key.key.database)
                _ = try await client.send(RedisCommand("DEL", RedisArgument(key.key.name)))
                expired.insert(key)
            }
        }
        return expired
    }

    /// Removes these Redis keys from all their nodes, with or without a time to live.
    func remove(_ keys: Set<ServerKey>) async throws {
        for (key, copies) in try await copies(of: keys) {
            for node in copies.keys {
                let client = try client(key.server, node: node, database: key.key.database)
                _ = try await client.send(RedisCommand("DEL", RedisArgument(key.key.name)))
            }
        }
    }

    /// Removes all data of a node. Nodes are always servers that the search has started.
    func empty(node: Int) async throws {
        let own = try client(.lockNode, node: node)
        let names = try await own.send(RedisCommand("KEYS", "*")).array?.compactMap(\.bytes) ?? []
        let keys = names.map { ServerKey(server: .lockNode, key: WireCommand.Key(database: 0, name: $0)) }
        backups[node] = try await copies(of: keys).compactMap { key, copies in
            guard let copy = copies[node], !copy.expires, let value = copy.value else { return nil }
            return RedisCommand("RESTORE", RedisArgument(key.key.name), 0, RedisArgument(value), "REPLACE")
        }
        // The node claims its old identity, which the others know already, and then waits like any empty node. If a
        // client gave it a new one, the restored node would count as superseded.
        let runID = RedisArgument(try await own.ready().runID)
        var emptying = RedisTransaction()
        emptying.append(RedisCommand("FLUSHALL"))
        emptying.append(RedisCommand("HSET", "holdfast:node", "claim", runID, "recorded", 1))
        try await own.send(emptying)
        _ = try await client(.redisNode, node: node).send(RedisCommand("FLUSHALL"))
    }

    /// Holdfast keeps an empty node from voting for as long as a lease can last, and the next run cannot wait for that.
    func restoreNodes() async throws {
        for (node, commands) in backups {
            for reply in try await client(.lockNode, node: node).pipeline(commands) { _ = try reply.get() }
            backups[node] = nil
        }
    }

    func close() async {
        for client in clients.values { await client.close() }
    }

    private func isBlocked(backend: Int32) async throws -> Bool {
        guard let url = urls[.postgres]?.first.flatMap(PostgresURL.init) else { return false }
        let query: String = "SELECT cardinality(pg_blocking_pids($1) || pg_safe_snapshot_blocking_pids($1))"
        do {
            return try await PostgresPool.shared(for: url).use { try $0.query(query, [.number(backend)]) }
                .first?.number(0) ?? 0 > 0
        } catch let error as PostgresError {
            try Task.checkCancellation()
            throw RaceError("the test's PostgreSQL does not answer: \(error.message)")
        }
    }

    private func copies(of keys: [ServerKey], in database: Database) async throws -> KeyCopies {
        let commands = keys.flatMap { key in ["PTTL", "DUMP"].map { RedisCommand($0, RedisArgument(key.key.name)) } }
        let client = try client(database.server, node: database.node, database: database.number)
        let replies = try await client.pipeline(commands)
        var found: KeyCopies = [:]
        for (place, key) in keys.enumerated() {
            guard let left = try replies[2 * place].get().integer, left != -2 else { continue }
            found[key] = [database.node: KeyCopy(expires: left >= 0, value: try? replies[2 * place + 1].get().bytes)]
        }
        return found
    }

    func client(_ server: ServerRole, node: Int = 0, database: Int = 0) throws -> RedisClient {
        let place = Database(server: server, node: node, number: database)
        if let client = clients[place] { return client }
        var configuration = try RedisConfiguration(url: urls[server]?.dropFirst(node).first ?? "")
        configuration.database = database
        let client = RedisClient(configuration)
        clients[place] = client
        return client
    }
}
