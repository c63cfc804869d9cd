import Foundation
import GRDB
import HoldfastAgents
import HoldfastRuntime

/// Facts in the file `memory` of a library's directory.
struct FactFile: FactStorage {
    let file: IndexFile

    /// "HFME", for `file(1)` and for us.
    private static let kind = IndexFile.Kind(
        applicationID: 0x4846_4D45, version: 2,
        tables: """
            CREATE TABLE counter (value INTEGER NOT NULL) STRICT;
            INSERT INTO counter VALUES (0);
            CREATE TABLE fact (
                id INTEGER PRIMARY KEY,
                namespace TEXT NOT NULL,
                name TEXT NOT NULL,
                text TEXT NOT NULL,
                revision INTEGER NOT NULL,
                written INTEGER NOT NULL,
                expires INTEGER,
                UNIQUE (namespace, name)
            ) STRICT;
            CREATE INDEX fact_expires ON fact (expires);
            CREATE TABLE once (
                key TEXT NOT NULL PRIMARY KEY,
                digest BLOB NOT NULL,
                revision INTEGER NOT NULL,
                expires INTEGER NOT NULL
            ) STRICT;
            CREATE INDEX once_expires ON once (expires);
            CREATE VIRTUAL TABLE word USING fts5(
                name, text, content='', tokenize='porter unicode61 remove_diacritics 2'
            );
            """,
        additions: """
            CREATE TABLE IF NOT EXISTS vector (
                fact INTEGER PRIMARY KEY,
                revision INTEGER NOT NULL,
                model TEXT NOT NULL,
                value BLOB NOT NULL
            ) STRICT;
            CREATE TABLE IF NOT EXISTS owner (
                key TEXT NOT NULL,
                namespace TEXT NOT NULL,
                name TEXT NOT NULL,
                PRIMARY KEY (key, namespace, name)
            ) STRICT, WITHOUT ROWID;
            """, addWords: addWords)

    static func exists(in directory: String) -> Bool { FileManager.default.fileExists(atPath: "\(directory)/memory") }

    init(in directory: String, onlyReads: Bool = false, runtime: any Runtime) async throws(DocumentError) {
        file = try await IndexFile("\(directory)/memory", Self.kind, onlyReads: onlyReads, runtime: runtime)
    }

    func get(_ name: String, in namespace: String, at now: WallTime) async throws(DocumentError) -> Fact? {
        try await file.read { db in try Self.row(db, namespace, name, now.microseconds).map(Self.fact) }
    }

    func put(_ write: FactWrite) async throws(DocumentError) -> Int64 {
        let (namespace, name, now) = (write.id.namespace, write.id.name, write.time.microseconds)
        return try await file.write { db in
            try Self.forgetSome(db, now)
            if let key = write.key, let written = try Self.revision(of: key, write.digest, db, now) { return written }
            let old: Fact? = try Self.row(db, namespace, name, now).map(Self.fact)
            guard old?.revision == write.replaced else { throw DocumentError.changed(name, to: old) }
            // One that has expired may still be there.
            if let stored = try Self.row(db, namespace, name, .min) { try Self.delete(stored, db) }
            let next = try IndexFile.nextNumber(db)
            let row = try Row.fetchOne(
                db,
                sql: """
                    INSERT INTO fact (namespace, name, text, revision, written, expires) VALUES (?, ?, ?, ?, ?, ?)
                    RETURNING *
                    """, arguments: [namespace, name, write.text, next, now, write.expires?.microseconds])
            guard let row else { preconditionFailure("an insertion returns its row") }
            try Self.addWords(of: row, db)
            for owner in write.owners {
                try db.execute(
                    sql: "INSERT OR IGNORE INTO owner VALUES (?, ?, ?)", arguments: [owner.key, namespace, name])
            }
            if let key = write.key {
                try db.execute(
                    sql: "INSERT OR REPLACE INTO once (key, digest, revision, expires) VALUES (?, ?, ?, ?)",
                    arguments: [key, write.digest, next, write.time.advanced(by: FactWrite.keyTime).microseconds])
            }
            return next
        }
    }

    func delete(_ name: String, in namespace: String, revision: Int64?, at now: WallTime) async throws(DocumentError)
        -> Bool
    {
        try await file.write { db in
            guard let row = try Self.row(db, namespace, name, now.microseconds) else { return false }
            if let revision, revision != row["revision"] as Int64 {
                throw DocumentError.changed(name, to: Self.fact(row))
            }
            try Self.delete(row, db)
            return true
        }
    }

    func list(_ namespace: String, after name: String, limit: Int, at now: WallTime) async throws(DocumentError)
        -> [Fact]
    {
        try await file.read { db in
            try Row.fetchAll(
                db,
                sql: """
                    SELECT * FROM fact WHERE namespace = ? AND name > ? AND (expires IS NULL OR expires > ?)
                    ORDER BY name LIMIT ?
                    """, arguments: [namespace, name, now.microseconds, limit]
            ).map(Self.fact)
        }
    }

    func namespaces(at now: WallTime) async throws(DocumentError) -> [String] {
        try await file.read { db in
            try String.fetchAll(
                db,
                sql: "SELECT DISTINCT namespace FROM fact WHERE expires IS NULL OR expires > ? ORDER BY namespace",
                arguments: [now.microseconds])
        }
    }

    /// Also rewrites the file, so that the text of these facts is gone.
    func erase(_ owner: RunOwner, namespaces: [String]) async throws(DocumentError) -> Set<FactID> {
        let erased: Set<FactID> = try await file.write { db in
            var facts: [Row] = try Row.fetchAll(
                db, sql: "SELECT fact.* FROM owner JOIN fact USING (namespace, name) WHERE key = ?",
                arguments: [owner.key])
            for namespace in namespaces {
                facts += try Row.fetchAll(db, sql: "SELECT * FROM fact WHERE namespace = ?", arguments: [namespace])
                try db.execute(sql: "DELETE FROM owner WHERE namespace = ?", arguments: [namespace])
            }
            var deleted: Set<Int64> = []
            for fact in facts where deleted.insert(fact["id"]).inserted { try Self.delete(fact, db) }
            try db.execute(
                sql: "DELETE FROM owner WHERE (namespace, name) IN (SELECT namespace, name FROM owner WHERE key = ?)",
                arguments: [owner.key])
            // The index keeps deleted words until its parts are merged.
            try db.execute(sql: "INSERT INTO word (word) VALUES ('optimize')")
            return Set(facts.map { FactID(namespace: $0["namespace"], name: $0["name"]) })
        }
        try await file.compact()
        return erased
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
            throw DocumentError.reused(key: key)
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
