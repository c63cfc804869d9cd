import Foundation
import GRDB
import HoldfastDigest
import HoldfastRuntime

/// The facts of one namespace. Make it with ``MemoryStore/namespace(_:)``.
public struct Memory: Sendable {
    public let namespace: String
    let store: MemoryStore

    public static let longestText = 100_000
    /// How long the key of a write is recognised.
    private static let keyTime = Duration.seconds(7 * 86_400)

    /// - Returns: nil if there is none, or it has expired.
    public func get(_ name: String) async throws(DocumentError) -> Fact? {
        let (namespace, now) = (namespace, store.runtime.wallTime.microseconds)
        return try await store.file.read { db in try Self.row(db, namespace, name, now).map(Self.fact) }
    }

    /// Writes a fact.
    ///
    /// Nobody's update is lost: a write that does not know the latest revision is refused.
    /// - Parameters:
    ///   - revision: That of the fact that `text` replaces; nil for a new fact.
    ///   - ttl: How long the fact is kept; nil for ever.
    ///   - key: Makes the write happen once, however often it is repeated within a week.
    /// - Throws: ``DocumentError`` with `changed` if the fact has another revision, or there is none; `invalid`.
    @discardableResult
    public func put(
        _ name: String, _ text: String, replacing revision: Int64? = nil, ttl: Duration? = nil, key: String? = nil
    ) async throws(DocumentError) -> Fact {
        try Self.check(name, "a fact's name", longest: 400)
        guard !text.isEmpty, text.utf8.count <= Self.longestText, !text.utf8.contains(0) else {
            throw DocumentError(.invalid, "a fact has 1 to \(Self.longestText) bytes of text without NUL")
        }
        if let ttl, ttl <= .zero { throw DocumentError(.invalid, "a fact's time to live must be longer than zero") }
        let (namespace, time) = (namespace, store.runtime.wallTime)
        let now = time.microseconds
        let content = [namespace, name, text, revision.map { "\($0)" } ?? ""].joined(separator: "\u{0}")
        let digest = Data(SHA256.digest(of: Array(content.utf8)))
        let expires = ttl.map { time.advanced(by: $0).microseconds }
        return try await store.file.write { db in
            try Self.forgetSome(db, now)
            let old = try Self.row(db, namespace, name, now)
            // One that has expired may still be there.
            let stored = try Self.row(db, namespace, name, .min)
            if let key, let written = try Self.revision(of: key, digest, db, now) {
                // The fact may have changed since, but a repeat returns the result of the first write.
                return Fact(
                    name: name, text: text, revision: written, written: time,
                    expires: expires.map { WallTime(microseconds: $0) })
            }
            try Self.check(revision, old.map(Self.fact), name)
            if let stored { try Self.delete(stored, db) }
            let next = try DocumentCollection.next(db)
            let row = try Row.fetchOne(
                db,
                sql: """
                    INSERT INTO fact (namespace, name, text, revision, written, expires) VALUES (?, ?, ?, ?, ?, ?)
                    RETURNING *
                    """, arguments: [namespace, name, text, next, now, expires])
            guard let row else { preconditionFailure("an insertion returns its row") }
            try Self.addWords(of: row, db)
            if let key {
                try db.execute(
                    sql: "INSERT OR REPLACE INTO once (key, digest, revision, expires) VALUES (?, ?, ?, ?)",
                    arguments: [key, digest, next, time.advanced(by: Self.keyTime).microseconds])
            }
            return Self.fact(row)
        }
    }

    /// Changes a fact on the basis of what it says now. If somebody else changes it meanwhile, `change` is called
    /// again.
    /// - Parameter change: Gets nil if there is no such fact.
    @discardableResult
    public func update(
        _ name: String, ttl: Duration? = nil, _ change: @Sendable (String?) throws -> String
    ) async throws -> Fact {
        while true {
            try Task.checkCancellation()
            let old = try await get(name)
            do throws(DocumentError) {
                return try await put(name, try changed(old?.text, change), replacing: old?.revision, ttl: ttl)
            } catch {
                if error.code != .changed { throw error }
            }
        }
    }

    private func changed(_ text: String?, _ change: (String?) throws -> String) throws(DocumentError) -> String {
        do { return try change(text) } catch { throw error as? DocumentError ?? DocumentError(.invalid, "\(error)") }
    }

    /// Forgets a fact.
    /// - Parameter revision: The revision that the caller knows; nil for any.
    /// - Returns: Whether it was there.
    /// - Throws: ``DocumentError`` with `changed` if it has another revision.
    @discardableResult
    public func delete(_ name: String, revision: Int64? = nil) async throws(DocumentError) -> Bool {
        let (namespace, now) = (namespace, store.runtime.wallTime.microseconds)
        return try await store.file.write { db in
            guard let row = try Self.row(db, namespace, name, now) else { return false }
            if revision != nil { try Self.check(revision, Self.fact(row), name) }
            try Self.delete(row, db)
            return true
        }
    }

    /// The facts by name, beginning behind `name`.
    /// - Parameter limit: 1 to 100.
    public func list(after name: String = "", limit: Int = 100) async throws(DocumentError) -> [Fact] {
        try Self.check(limit: limit)
        let (namespace, now) = (namespace, store.runtime.wallTime.microseconds)
        return try await store.file.read { db in
            try Row.fetchAll(
                db,
                sql: """
                    SELECT * FROM fact WHERE namespace = ? AND name > ? AND (expires IS NULL OR expires > ?)
                    ORDER BY name LIMIT ?
                    """, arguments: [namespace, name, now, limit]
            ).map(Self.fact)
        }
    }

    // MARK: -

    static func check(_ name: String, _ what: String, longest: Int) throws(DocumentError) {
        guard (1...longest).contains(name.utf8.count), !name.utf8.contains(0) else {
            throw DocumentError(.invalid, "\(what) has 1 to \(longest) bytes and no NUL")
        }
    }

    static func check(limit: Int) throws(DocumentError) {
        if !(1...100).contains(limit) { throw DocumentError(.invalid, "at most 1 to 100 facts, not \(limit)") }
    }

    private static func check(_ revision: Int64?, _ fact: Fact?, _ name: String) throws {
        if revision == fact?.revision { return }
        guard let fact else {
            throw DocumentError(.changed, "there is no fact '\(name)' any more: write it without a revision")
        }
        throw DocumentError(
            .changed,
            "the fact '\(name)' has the revision \(fact.revision): write what holds now, with that revision. "
                + "It says: \(fact.text)")
    }

    private static func row(_ db: Database, _ namespace: String, _ name: String, _ now: Int64) throws -> Row? {
        try Row.fetchOne(
            db, sql: "SELECT * FROM fact WHERE namespace = ? AND name = ? AND (expires IS NULL OR expires > ?)",
            arguments: [namespace, name, now])
    }

    static func fact(_ row: Row) -> Fact {
        Fact(
            name: row["name"], text: row["text"], revision: row["revision"],
            written: WallTime(microseconds: row["written"]),
            expires: (row["expires"] as Int64?).map { WallTime(microseconds: $0) })
    }

    private static func revision(of key: String, _ digest: Data, _ db: Database, _ now: Int64) throws -> Int64? {
        let row = try Row.fetchOne(
            db, sql: "SELECT digest, revision FROM once WHERE key = ? AND expires > ?", arguments: [key, now])
        guard let row else { return nil }
        guard row["digest"] as Data == digest else {
            throw DocumentError(.invalid, "the key \(key) was used for another write")
        }
        return row["revision"]
    }

    static func addWords(_ db: Database) throws {
        let facts = try Row.fetchCursor(db, sql: "SELECT * FROM fact")
        while let fact = try facts.next() { try addWords(of: fact, db) }
    }

    private static func addWords(of fact: Row, _ db: Database) throws {
        try db.execute(
            sql: "INSERT INTO word (rowid, name, text) VALUES (?, ?, ?)",
            arguments: [fact["id"] as Int64, SearchText.indexed(fact["name"]), SearchText.indexed(fact["text"])])
    }

    static func delete(_ fact: Row, _ db: Database) throws {
        let id: Int64 = fact["id"]
        try db.execute(
            sql: "INSERT INTO word (word, rowid, name, text) VALUES ('delete', ?, ?, ?)",
            arguments: [id, SearchText.indexed(fact["name"]), SearchText.indexed(fact["text"])])
        try db.execute(sql: "DELETE FROM vector WHERE fact = ?", arguments: [id])
        try db.execute(sql: "DELETE FROM fact WHERE id = ?", arguments: [id])
    }

    /// A few with every write, so that no write pays for all.
    private static func forgetSome(_ db: Database, _ now: Int64) throws {
        for row in try Row.fetchAll(db, sql: "SELECT * FROM fact WHERE expires <= ? LIMIT 64", arguments: [now]) {
            try delete(row, db)
        }
        try db.execute(
            sql: "DELETE FROM once WHERE rowid IN (SELECT rowid FROM once WHERE expires <= ? LIMIT 64)",
            arguments: [now])
    }
}
