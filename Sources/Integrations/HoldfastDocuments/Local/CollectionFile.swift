import Foundation
import GRDB
import HoldfastProcess
import HoldfastRuntime

/// A collection in an SQLite file, with its uploads in a directory beside it.
struct CollectionFile: CollectionStorage {
    let file: IndexFile
    /// Where uploads wait until they are indexed.
    let uploads: String
    let vectors: (any VectorIndex)?

    private static let kind: IndexFile.Kind = IndexFile.Kind(
        applicationID: CollectionSchema.applicationID, version: CollectionSchema.version,
        tables: CollectionSchema.tables, additions: CollectionSchema.indexes, addWords: addWords)

    /// Opens the file. If it is missing, it is made.
    init(_ path: String, uploads: String, vectors: (any VectorIndex)?, runtime: any Runtime) async throws(DocumentError)
    {
        if !IndexFile.isReadOnly(path) {
            do {
                try FileManager.default.createDirectory(
                    atPath: uploads, withIntermediateDirectories: true, attributes: [.posixPermissions: 0o700])
            } catch {
                throw DocumentError(.storage, "cannot make the directory \(uploads): \(error.systemReason)")
            }
        }
        file = try await IndexFile(path, Self.kind, runtime: runtime)
        self.uploads = uploads
        self.vectors = vectors
    }

    func setting(_ name: String) async throws(DocumentError) -> String? {
        try await file.read { db in
            try String.fetchOne(db, sql: "SELECT value FROM setting WHERE name = ?", arguments: [name])
        }
    }

    func set(_ name: String, to value: String) async throws(DocumentError) {
        try await file.write { db in
            try db.execute(sql: "INSERT OR REPLACE INTO setting (name, value) VALUES (?, ?)", arguments: [name, value])
        }
    }

    func id() async throws(DocumentError) -> String { try await setting("id") ?? "" }

    func documents() async throws(DocumentError) -> [DocumentInfo] {
        try await file.read { db in
            try Row.fetchAll(db, sql: "SELECT * FROM document ORDER BY name").map(Self.info)
        }
    }

    func document(_ name: String) async throws(DocumentError) -> DocumentInfo? {
        try await file.read { db in
            try Row.fetchOne(db, sql: "SELECT * FROM document WHERE name = ?", arguments: [name]).map(Self.info)
        }
    }

    func document(upload: Int64) async throws(DocumentError) -> DocumentInfo? {
        try await file.read { db in
            try Row.fetchOne(db, sql: "SELECT * FROM document WHERE upload = ?", arguments: [upload]).map(Self.info)
        }
    }

    func remove(_ name: String) async throws(DocumentError) -> Bool {
        let upload: Int64? = try await file.write { db in
            let sql = "DELETE FROM document WHERE name = ? RETURNING upload"
            let upload = try Int64.fetchOne(db, sql: sql, arguments: [name])
            try db.execute(sql: "UPDATE edition SET is_waste = 1 WHERE name = ?", arguments: [name])
            return upload
        }
        guard let upload else { return false }
        try? FileManager.default.removeItem(atPath: path(of: upload))
        try await removeWaste()
        return true
    }

    func path(of upload: Int64) -> String { "\(uploads)/\(upload)" }

    static func info(_ row: Row) -> DocumentInfo {
        let problem: String? = row["problem"]
        let isIndexed = row["indexed"] as Int64? == row["upload"] as Int64?
        return DocumentInfo(
            name: row["name"], title: row["title"], state: problem != nil ? .failed : isIndexed ? .indexed : .waiting,
            problem: problem, remark: row["remark"], parts: row["parts"], bytes: row["bytes"],
            uploaded: WallTime(microseconds: row["uploaded"]))
    }
}
