import Foundation
import GRDB
import HoldfastAgents
import HoldfastCrypto
import HoldfastRedis
import HoldfastRuntime

extension MemoryStore {
    /// Whether a directory has a file with facts.
    package static func hasFile(in directory: String) -> Bool { FactFile.exists(in: directory) }

    /// Copies the facts of the file `memory` in a directory to the store, with their revisions, their owners and the
    /// keys of their writes. The file stays as it is.
    ///
    /// Each fact is copied once, so one that was corrected or forgotten in the store does not come back. If the store
    /// has another text under the same name, the copy is named `NAME~TIME`, with the Unix time of its write. For a file
    /// that has not changed since, the call costs one round trip.
    /// - Returns: the number of facts that are new in the store; 0 if there is no such file.
    /// - Throws: ``DocumentError`` with `storage`; `invalid` if this memory is itself a file.
    @discardableResult
    public func copyFacts(from directory: String) async throws(DocumentError) -> Int {
        guard let store = storage as? StoredFacts else {
            throw DocumentError(.invalid, "facts can only be copied to the store")
        }
        guard FactFile.exists(in: directory) else { return 0 }
        let file: IndexFile = try await FactFile(in: directory, onlyReads: true, runtime: runtime).file
        let copied: RedisArgument = RedisArgument(store.prefix + "copied")
        // Each write adds a row at the end, with a new revision.
        let state: String = try await file.read { db in
            try Row.fetchOne(db, sql: "SELECT * FROM fact ORDER BY id DESC LIMIT 1").map { "file " + Self.digest($0) }
                ?? ""
        }
        if state.isEmpty { return 0 }
        if try await store.send(RedisCommand("SISMEMBER", copied, RedisArgument(state))).integer == 1 { return 0 }
        let count: Int = try await copyFacts(of: file, to: store)
        try await copyKeys(of: file, to: store)
        _ = try await store.send(RedisCommand("SADD", copied, RedisArgument(state)))
        return count
    }

    private struct Copy: Sendable {
        let row: Int64
        let namespace: String
        let digest: String
        let fact: Fact
        let owners: [String]
    }

    /// The rows that are copied at the same time.
    private static let batch: Int = 200

    private func copyFacts(of file: IndexFile, to store: StoredFacts) async throws(DocumentError) -> Int {
        let now: WallTime = runtime.wallTime
        let owners: [FactID: [String]] = try await file.read { db in
            // The files of the first release have no owners.
            guard try db.tableExists("owner") else { return [:] }
            return try Row.fetchAll(db, sql: "SELECT * FROM owner").reduce(into: [:]) { owners, row in
                owners[FactID(namespace: row["namespace"], name: row["name"]), default: []].append(row["key"])
            }
        }
        var (count, last): (Int, Int64) = (0, 0)
        while true {
            let copies: [Copy] = try await file.read { [last] db in
                try Row.fetchAll(
                    db, sql: "SELECT * FROM fact WHERE id > ? AND (expires IS NULL OR expires > ?) ORDER BY id LIMIT ?",
                    arguments: [last, now.microseconds, Self.batch]
                ).map { row in
                    Copy(
                        row: row["id"], namespace: row["namespace"], digest: Self.digest(row), fact: FactFile.fact(row),
                        owners: owners[FactID(namespace: row["namespace"], name: row["name"])] ?? [])
                }
            }
            guard let end = copies.last?.row else { return count }
            count += try await Self.sum(over: copies) { copy throws(DocumentError) in
                let fact: Fact = copy.fact
                let content: StoredFacts.Content = try StoredFacts.Content(fact.name, fact.text, in: copy.namespace)
                let stored: Fact? = try await store.get(fact.name, in: copy.namespace, at: now)
                let same: RedisArgument =
                    stored.flatMap { $0.text == fact.text ? RedisArgument($0.revision) : nil } ?? ""
                return try await store.store(FactScripts.copy, copy.namespace, now) { sealer in
                    let names: [RedisArgument] = [
                        RedisArgument(copy.digest), RedisArgument(fact.name),
                        RedisArgument("\(fact.name)~\(fact.written.microseconds / 1_000_000)"),
                    ]
                    let rest: [RedisArgument] = [
                        RedisArgument(fact.revision),
                        RedisArgument(fact.written.microseconds), RedisArgument(fact.expires?.microseconds ?? 0),
                        RedisArgument(copy.owners.joined(separator: " ")), same,
                    ]
                    return names + content.arguments(sealer) + rest
                }.integer == 1
            }
            last = end
        }
    }

    /// A run that crashed just after a write repeats it, and must find it done.
    private func copyKeys(of file: IndexFile, to store: StoredFacts) async throws(DocumentError) {
        let now: Int64 = runtime.wallTime.microseconds
        var last: String = ""
        while true {
            let keys: [(key: String, command: RedisCommand)] = try await file.read { [last] db in
                try Row.fetchAll(
                    db, sql: "SELECT * FROM once WHERE key > ? AND expires > ? ORDER BY key LIMIT ?",
                    arguments: [last, now, Self.batch]
                ).map { row in
                    let (key, expires): (String, Int64) = (row["key"], row["expires"])
                    let value: String = "\(SHA256.hex(of: row["digest"] as Data)) \(row["revision"] as Int64)"
                    let command: RedisCommand = RedisCommand(
                        "SET", RedisArgument("\(store.prefix)once:\(SHA256.hex(of: key.utf8))"), RedisArgument(value),
                        "NX", "PX", RedisArgument((expires - now) / 1000 + 1))
                    return (key, command)
                }
            }
            guard let end = keys.last?.key else { return }
            _ = try await Self.sum(over: keys.map(\.command)) { command throws(DocumentError) in
                try await !store.send(command).isNull
            }
            last = end
        }
    }

    /// Runs `body` for all items at the same time, so that they share round trips, and counts its true results.
    private static func sum<Item: Sendable>(
        over items: [Item], _ body: @escaping @Sendable (Item) async throws(DocumentError) -> Bool
    ) async throws(DocumentError) -> Int {
        do {
            return try await withThrowingTaskGroup(of: Bool.self) { group in
                for item in items { group.addTask { try await body(item) } }
                var count: Int = 0
                while let isCounted = try await group.next() { count += isCounted ? 1 : 0 }
                return count
            }
        } catch { throw error as? DocumentError ?? DocumentError(.cancelled, "cancelled while facts were copied") }
    }

    private static func digest(_ fact: Row) -> String {
        let fields: [String] = [
            fact["namespace"], fact["name"], "\(fact["revision"] as Int64) \(fact["written"] as Int64)",
        ]
        return String(SHA256.hex(of: fields.joined(separator: "\u{0}").utf8).prefix(32))
    }
}
