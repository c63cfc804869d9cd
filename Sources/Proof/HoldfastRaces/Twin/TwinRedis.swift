import Foundation
import HoldfastRedis

/// Keeps a copy of a test's Redis keys on the search's own server, and tells what a run has changed there.
struct TwinRedis: Sendable {
    struct Entry: Sendable, Decodable {
        let database: Int
        let name: Data
        /// The words of the command that makes it. This server may not read what `DUMP` gives on another version.
        let command: [Data]
        let expires: Bool
    }

    /// A Redis key must not expire by itself during the search, because the runs would then differ by chance.
    private static let lifetimeMilliseconds: Int = 86_400_000

    private let inspector: ServerInspector
    private let entries: [Entry]
    private var saved: KeyCopies = [:]
    private var savedRows: [ServerKey: [Outcome.Row]] = [:]

    init(_ entries: [Entry], _ inspector: ServerInspector) async throws {
        self.entries = entries
        self.inspector = inspector
        try await restore()
        saved = try await inspector.copies(of: try await keys())
        for key in saved.keys { savedRows[key] = try await rows(of: key) }
    }

    func restore() async throws {
        _ = try await inspector.client(.redis).send(RedisCommand("FLUSHALL"))
        _ = try await inspector.client(.redis).send(RedisCommand("CONFIG", "RESETSTAT"))
        for (database, entries) in Dictionary(grouping: entries, by: \.database) {
            let commands = entries.flatMap { entry in
                let expiry = RedisCommand(
                    "PEXPIRE", RedisArgument(Array(entry.name)), RedisArgument(Self.lifetimeMilliseconds))
                let write = RedisCommand(
                    String(decoding: entry.command[0], as: UTF8.self),
                    arguments: entry.command.dropFirst().map { RedisArgument(Array($0)) })
                return entry.expires ? [write, expiry] : [write]
            }
            for reply in try await inspector.client(.redis, database: database).pipeline(commands) {
                _ = try reply.get()
            }
        }
    }

    /// Shortens each time to live.
    func age(by seconds: Double) async throws {
        for key in try await keys() {
            let client = try await inspector.client(.redis, database: key.key.database)
            let name = RedisArgument(key.key.name)
            guard let left = try await client.send(RedisCommand("PTTL", name)).integer, left >= 0 else { continue }
            _ = try await client.send(RedisCommand("PEXPIRE", name, RedisArgument(Int(left) - Int(seconds * 1000))))
        }
    }

    /// The run's published messages. The server counts them, because a script may publish too.
    func messages() async throws -> [SideEffect] {
        let info = try await inspector.client(.redis).send(RedisCommand("INFO", "commandstats")).text ?? ""
        let count = info.matches(of: /cmdstat_s?publish:calls=([0-9]+)/).compactMap { Int($0.1) }.reduce(0, +)
        return Array(repeating: SideEffect(name: "PUBLISH", site: nil), count: count)
    }

    func changes() async throws -> [Outcome.Row] {
        let present = try await inspector.copies(of: try await keys())
        var changes: [Outcome.Row] = []
        for key in Set(present.keys).union(saved.keys) where present[key] != saved[key] {
            changes += try await rows(of: key)
            changes += (savedRows[key] ?? []).map {
                Outcome.Row(table: $0.table, fields: $0.fields, count: -1, key: key)
            }
        }
        return changes
    }

    private func keys() async throws -> [ServerKey] {
        let info = try await inspector.client(.redis).send(RedisCommand("INFO", "keyspace")).text
        var keys: [ServerKey] = []
        for database in ServerInfo.fields(of: info ?? "").keys.compactMap({ Int($0.dropFirst("db".count)) }) {
            let names = try await inspector.client(.redis, database: database).send(RedisCommand("KEYS", "*")).array
            keys += (names ?? []).compactMap(\.bytes).map {
                ServerKey(server: .redis, key: WireCommand.Key(database: database, name: $0))
            }
        }
        return keys
    }

    /// A string or a hash is one row. Other types have one for each element, so that a doubled element shows.
    private func rows(of key: ServerKey) async throws -> [Outcome.Row] {
        let client = try await inspector.client(.redis, database: key.key.database)
        let name = RedisArgument(key.key.name)
        func read(_ command: String, _ arguments: RedisArgument...) async throws -> [String] {
            Self.texts(of: try await client.send(RedisCommand(command, arguments: [name] + arguments)))
        }
        func pairs(_ texts: [String]) -> [(String, String?)] {
            stride(from: 1, to: texts.count, by: 2).map { (texts[$0 - 1], texts[$0]) }
        }
        let elements: [[String: String?]]
        switch try await read("TYPE").first {
        case "none": elements = []
        case "string": elements = try await read("GET").map { ["value": $0] }
        case "hash": elements = [Dictionary(pairs(try await read("HGETALL"))) { first, _ in first }]
        case "list": elements = try await read("LRANGE", 0, -1).map { ["element": $0] }
        case "set": elements = try await read("SMEMBERS").map { ["element": $0] }
        case "zset":
            elements = pairs(try await read("ZRANGE", 0, -1, "WITHSCORES")).map { ["element": $0, "score": $1] }
        case "stream":
            let entries = try await client.send(RedisCommand("XRANGE", name, "-", "+")).array ?? []
            elements = entries.map {
                Dictionary(pairs(Self.texts(of: $0).dropFirst().map(\.self))) { first, _ in first }
            }
        default: elements = try await read("DUMP").map { ["value": $0] }
        }
        let table = Datum.key(key).title
        return elements.map { fields in
            let named = fields.merging(["(name)": key.name]) { field, _ in field }
            return Outcome.Row(table: table, fields: named, count: 1, key: key)
        }
    }

    private static func texts(of reply: RedisReply) -> [String] {
        if let replies = reply.array { return replies.flatMap(texts) }
        guard let bytes = reply.bytes else { return [reply.text ?? reply.description] }
        // A pickle may have a set, whose order depends on the process. So the order of binary bytes does not count.
        return [
            String(validating: bytes, as: UTF8.self) ?? Outcome.binaryPrefix
                + Data(bytes.sorted()).base64EncodedString()
        ]
    }
}
