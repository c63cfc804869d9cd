import Foundation
import GRDB

extension CollectionFile {
    func write(
        _ parts: [Splitter.Part], _ vectors: [[Float]], to draft: EditionDraft, finishing summary: EditionSummary?
    ) async throws(DocumentError) -> DocumentInfo? {
        // A part must have its vector before readers can find it.
        if self.vectors != nil, summary != nil, !parts.isEmpty {
            _ = try await write(parts, vectors, to: draft, finishing: nil)
            return try await write([], [], to: draft, finishing: summary)
        }
        let (upload, document, model, known) = (draft.upload, draft.document, draft.model, draft.edition)
        let (edition, ids, info) = try await file.write { db in
            let edition = try known.map { try Self.check($0, db) } ?? Self.begin(upload, document, model, db)
            let ids = try Self.insert(parts, vectors, edition, document, db)
            return (edition, ids, try summary.map { try Self.publish(edition, of: upload, $0, db) })
        }
        draft.edition = edition
        if let index = self.vectors, !vectors.isEmpty {
            try await index.add(zip(ids, vectors).map { (part: $0, vector: $1) })
        }
        guard let info else { return nil }
        // The edition is no draft any more, so a failure of the clean-up must not make it waste.
        draft.edition = nil
        try? FileManager.default.removeItem(atPath: path(of: upload))
        try await removeWaste()
        return info
    }

    func abandon(_ edition: Int64?, of upload: Int64, problem: String?) async throws(DocumentError) {
        try await file.write { db in
            try db.execute(sql: "UPDATE edition SET is_waste = 1 WHERE id = ?", arguments: [edition])
            guard let problem else { return }
            try db.execute(
                sql: "UPDATE document SET problem = ? WHERE upload = ? AND indexed IS NOT upload",
                arguments: [problem, upload])
        }
        if problem != nil { try? FileManager.default.removeItem(atPath: path(of: upload)) }
    }

    /// Starts an edition, and stops whoever writes another one of the same document.
    private static func begin(_ upload: Int64, _ document: String, _ model: String?, _ db: Database) throws -> Int64 {
        let row = try Row.fetchOne(
            db, sql: "SELECT edition, indexed FROM document WHERE upload = ?", arguments: [upload])
        guard let row, row["indexed"] as Int64? != upload else { throw DocumentError.superseded(upload) }
        try db.execute(
            sql: "UPDATE edition SET is_waste = 1 WHERE name = ? AND id IS NOT ?",
            arguments: [document, row["edition"] as Int64?])
        let edition = try IndexFile.nextNumber(db)
        try db.execute(
            sql: "INSERT INTO edition (id, upload, name, model) VALUES (?, ?, ?, ?)",
            arguments: [edition, upload, document, model])
        return edition
    }

    /// - Throws: ``DocumentError`` with `superseded` if somebody has taken over since the edition was begun.
    private static func check(_ edition: Int64, _ db: Database) throws -> Int64 {
        let id = try Int64.fetchOne(
            db, sql: "SELECT id FROM edition WHERE id = ? AND NOT is_waste", arguments: [edition])
        guard let id else { throw DocumentError(.superseded, "another process has taken over this document") }
        return id
    }

    /// Of all parts, also of those that no reader can see: they are removed like the others.
    static func addWords(_ db: Database) throws {
        let parts = try Row.fetchCursor(
            db,
            sql: """
                SELECT part.id, part.heading, part.text, edition.name FROM part
                JOIN edition ON edition.id = part.edition
                """)
        while let part = try parts.next() {
            try addWords(of: part["id"], SearchText.heading(part["heading"], in: part["name"]), part["text"], db)
        }
    }

    private static func addWords(of part: Int64, _ heading: String, _ text: String, _ db: Database) throws {
        try db.cachedStatement(sql: "INSERT INTO word (rowid, heading, text) VALUES (?, ?, ?)")
            .execute(arguments: [part, SearchText.indexed(heading), SearchText.indexed(text)])
    }

    private static func insert(
        _ parts: [Splitter.Part], _ vectors: [[Float]], _ edition: Int64, _ document: String, _ db: Database
    ) throws -> [Int64] {
        let part = try db.cachedStatement(
            sql: "INSERT INTO part (edition, heading, text, page, line) VALUES (?, ?, ?, ?, ?)")
        let vector = try db.cachedStatement(sql: "INSERT INTO vector (part, value) VALUES (?, ?)")
        return try parts.enumerated().map { index, new in
            try part.execute(arguments: [edition, new.heading, new.text, new.page, new.line])
            let id = db.lastInsertedRowID
            try addWords(of: id, SearchText.heading(new.heading, in: document), new.text, db)
            if !vectors.isEmpty { try vector.execute(arguments: [id, Vector.data(vectors[index])]) }
            return id
        }
    }

    private static func publish(
        _ edition: Int64, of upload: Int64, _ summary: EditionSummary, _ db: Database
    ) throws -> DocumentInfo {
        let row = try Row.fetchOne(db, sql: "SELECT edition FROM document WHERE upload = ?", arguments: [upload])
        guard let row else { throw DocumentError.superseded(upload) }
        try db.execute(sql: "UPDATE edition SET is_waste = 1 WHERE id = ?", arguments: [row["edition"] as Int64?])
        let changed = try Row.fetchOne(
            db,
            sql: """
                UPDATE document
                SET edition = ?, indexed = upload, problem = NULL, title = ?, remark = ?, parts = ?
                WHERE upload = ? RETURNING *
                """, arguments: [edition, summary.title, summary.remark, summary.parts, upload])
        guard let changed else { preconditionFailure("the document was there within this transaction") }
        return info(changed)
    }

    /// Deletes the parts that no reader can see, a few at a time.
    func removeWaste() async throws(DocumentError) {
        while try await file.read({ db in try Int64.fetchOne(db, sql: "SELECT id FROM edition WHERE is_waste") }) != nil
        {
            let removed = try await file.write { db in try Self.removeSome(db) }
            if let vectors, !removed.isEmpty { try await vectors.remove(removed) }
        }
    }

    private static func removeSome(_ db: Database) throws -> [Int64] {
        let edition = try Row.fetchOne(db, sql: "SELECT id, name FROM edition WHERE is_waste LIMIT 1")
        guard let edition else { return [] }
        let (id, document): (Int64, String) = (edition["id"], edition["name"])
        let parts = try Row.fetchAll(
            db, sql: "SELECT id, heading, text FROM part WHERE edition = ? LIMIT 256", arguments: [id])
        for part in parts {
            // The index keeps no text, so it must be told what to forget.
            try db.execute(
                sql: "INSERT INTO word (word, rowid, heading, text) VALUES ('delete', ?, ?, ?)",
                arguments: [
                    part["id"] as Int64, SearchText.indexed(SearchText.heading(part["heading"], in: document)),
                    SearchText.indexed(part["text"]),
                ])
            try db.execute(sql: "DELETE FROM vector WHERE part = ?", arguments: [part["id"] as Int64])
            try db.execute(sql: "DELETE FROM part WHERE id = ?", arguments: [part["id"] as Int64])
        }
        if parts.count < 256 { try db.execute(sql: "DELETE FROM edition WHERE id = ?", arguments: [id]) }
        return parts.map { $0["id"] }
    }
}
