import Foundation
import GRDB

extension CollectionFile {
    func parts(matching question: String, count: Int, in document: String?) async throws(DocumentError) -> [Int64] {
        guard let query = SearchText.query(question) else { return [] }
        return try await visible(count, document) { db, depth in
            try Int64.fetchAll(
                db, sql: "SELECT rowid FROM word WHERE word MATCH ? ORDER BY rank LIMIT ?", arguments: [query, depth])
        }
    }

    func parts(
        near vector: [Float], of model: String, count: Int, in document: String?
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
            return try rows.nearest(to: vector, count: count)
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

    func passages(_ parts: [(id: Int64, score: Double)]) async throws(DocumentError) -> [Passage] {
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

extension RowCursor {
    /// The rows with the most similar vectors, the nearest first. Each row has its number and its vector.
    func nearest(to vector: [Float], count: Int) throws -> [Int64] {
        var nearest: Ranking.Nearest<Int64> = Ranking.Nearest(to: vector, count: count)
        while let row = try next() { try row.withUnsafeData(atIndex: 1) { try nearest.add(row[0], $0 ?? Data()) } }
        return nearest.ids
    }
}
