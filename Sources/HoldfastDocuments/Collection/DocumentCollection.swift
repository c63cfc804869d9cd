import Foundation
import GRDB
import HoldfastRuntime

/// Documents that can be searched together. Open it with ``DocumentLibrary/collection(_:)``.
///
/// Any number of tasks and processes can add, search and remove at the same time. They must be on the machine that has
/// the directory.
public final class DocumentCollection: Sendable {
    public let name: String
    let file: IndexFile
    /// Where uploads wait until they are indexed.
    let uploads: String
    let embeddings: (any EmbeddingModel)?
    let vectors: (any VectorIndex)?
    let runtime: any Runtime
    /// Documents that are read at the same time: each may need a program and much memory.
    let reading = AsyncSemaphore(permits: max(2, ProcessInfo.processInfo.activeProcessorCount))
    /// Requests to the embedding model at the same time.
    let asking = AsyncSemaphore(permits: 8)

    init(
        _ name: String, file: IndexFile, uploads: String, embeddings: (any EmbeddingModel)?,
        vectors: (any VectorIndex)?, runtime: any Runtime
    ) {
        self.name = name
        self.file = file
        self.uploads = uploads
        self.embeddings = embeddings
        self.vectors = vectors
        self.runtime = runtime
    }

    /// All documents, sorted by name.
    public func documents() async throws(DocumentError) -> [DocumentInfo] {
        try await file.read { db in
            try Row.fetchAll(db, sql: "SELECT * FROM document ORDER BY name").map(Self.info)
        }
    }

    /// - Returns: nil if there is none of this name.
    public func document(_ name: String) async throws(DocumentError) -> DocumentInfo? {
        try await file.read { db in
            try Row.fetchOne(db, sql: "SELECT * FROM document WHERE name = ?", arguments: [name]).map(Self.info)
        }
    }

    /// Removes a document. A job that indexes it now ends without effect.
    /// - Returns: Whether it was there.
    public func remove(_ name: String) async throws(DocumentError) -> Bool {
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

    /// Tells this collection from others of the same name.
    func id() async throws(DocumentError) -> String {
        try await file.read { db in
            try String.fetchOne(db, sql: "SELECT value FROM setting WHERE name = 'id'") ?? ""
        }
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
