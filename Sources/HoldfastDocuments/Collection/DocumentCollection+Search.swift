import Foundation
import GRDB

extension DocumentCollection {
    public static let mostPassages = 100

    /// Finds the passages that fit a question or some words best.
    ///
    /// Words are found in any of their English forms, and without accents. Words in double quotes belong together. With
    /// an embedding model, passages of a similar meaning are found too.
    /// - Parameters:
    ///   - limit: At most so many, 1 to 100.
    ///   - document: Searches only in this document.
    ///   - wordsOnly: Does without the embedding model, for example while its server is down.
    public func search(
        _ question: String, limit: Int = 8, in document: String? = nil, wordsOnly: Bool = false
    ) async throws(DocumentError) -> [Passage] {
        guard (1...Self.mostPassages).contains(limit) else {
            throw DocumentError(.invalid, "a search gives 1 to \(Self.mostPassages) passages, not \(limit)")
        }
        let depth = max(50, limit)
        var rankings: [[Int64]] = []
        if let query = SearchText.query(question) {
            rankings.append(try await byWords(query, depth, document))
        }
        if !wordsOnly, let embeddings, let vector = try await embeddings.vectors(for: [question]).first {
            rankings.append(try await byMeaning(Vector.normalized(vector), embeddings.name, depth, document))
        }
        return try await passages(Ranking.merged(rankings, limit: limit))
    }

    private func byWords(_ query: String, _ count: Int, _ document: String?) async throws(DocumentError) -> [Int64] {
        try await visible(count, document) { db, depth in
            try Int64.fetchAll(
                db, sql: "SELECT rowid FROM word WHERE word MATCH ? ORDER BY rank LIMIT ?", arguments: [query, depth])
        }
    }

    private func byMeaning(
        _ vector: [Float], _ model: String, _ count: Int, _ document: String?
    ) async throws(DocumentError) -> [Int64] {
        if let vectors {
            var depth = count * 2
            while true {
                let found = try await vectors.nearest(to: vector, count: depth)
                let visible = try await file.read { db in try Self.visible(found, document, db) }
                if visible.count >= count || found.count < depth { return Array(visible.prefix(count)) }
                depth *= 4
            }
        }
        return try await file.read { db in
            let rows = try Row.fetchCursor(
                db,
                sql: """
                    SELECT vector.part, vector.value FROM document
                    JOIN edition ON edition.id = document.edition AND edition.model = ?1
                    JOIN part ON part.edition = edition.id JOIN vector ON vector.part = part.id
                    WHERE ?2 IS NULL OR document.name = ?2
                    """, arguments: [model, document])
            return try Ranking.nearest(to: vector, among: rows, count: count)
        }
    }

    /// Looks deeper until there are enough parts that readers may see: others are being written or removed.
    private func visible(
        _ count: Int, _ document: String?, _ find: @escaping @Sendable (Database, Int) throws -> [Int64]
    ) async throws(DocumentError) -> [Int64] {
        try await file.read { db in
            var depth = document == nil ? count * 2 : count * 16
            while true {
                let found = try find(db, depth)
                let visible = try Self.visible(found, document, db)
                if visible.count >= count || found.count < depth { return Array(visible.prefix(count)) }
                depth *= 4
            }
        }
    }

    private static func visible(_ parts: [Int64], _ document: String?, _ db: Database) throws -> [Int64] {
        let statement = try db.cachedStatement(
            sql: """
                SELECT document.name FROM part JOIN document ON document.edition = part.edition WHERE part.id = ?
                """)
        return try parts.filter { part in
            let name = try String.fetchOne(statement, arguments: [part])
            return name != nil && (document == nil || name == document)
        }
    }

    private func passages(_ parts: [(id: Int64, score: Double)]) async throws(DocumentError) -> [Passage] {
        try await file.read { db in
            try parts.compactMap { part in
                let row = try Row.fetchOne(
                    db,
                    sql: """
                        SELECT document.name, document.title, part.* FROM part
                        JOIN document ON document.edition = part.edition WHERE part.id = ?
                        """, arguments: [part.id])
                return row.map { row in
                    Passage(
                        document: row["name"], title: row["title"], heading: row["heading"], page: row["page"],
                        line: row["line"], text: row["text"], score: part.score)
                }
            }
        }
    }
}
