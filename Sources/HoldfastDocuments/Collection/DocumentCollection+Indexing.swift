import Foundation
import GRDB
import HoldfastRuntime

extension DocumentCollection {
    /// Indexes an upload, unless that has happened already. It replaces the earlier version of the document in one
    /// step.
    ///
    /// If several processes index the same upload, one of them goes on.
    /// - Throws: ``DocumentError`` with `superseded` if a newer upload or another process has taken over, or the
    ///   document was removed; with `unreadable` if the text cannot be had, which is recorded too; any other code for a
    ///   failure that may pass.
    @discardableResult
    public func index(_ upload: Int64) async throws(DocumentError) -> DocumentInfo {
        guard let document = try await current(upload) else { throw Self.superseded(upload) }
        if document.state == .indexed { return document }
        return try await index(upload, as: document.name)
    }

    /// Indexes an upload that was waiting a moment ago.
    func index(_ upload: Int64, as document: String) async throws(DocumentError) -> DocumentInfo {
        let draft = Draft(upload: upload, document: document)
        do {
            return try await write(draft)
        } catch {
            var failure =
                error as? DocumentError ?? DocumentError(.cancelled, "cancelled while \(document) was indexed")
            // Another process may have finished meanwhile, and removed the upload's file.
            if [.superseded, .notFound, .unreadable].contains(failure.code) {
                let info: DocumentInfo? = try await current(upload)
                if let info, info.state == .indexed { return info }
                if info == nil { failure = Self.superseded(upload) }
                if failure.code == .notFound, let problem = info?.problem {
                    failure = DocumentError(.unreadable, problem)
                }
            }
            try await abandon(draft, failure)
            throw failure
        }
    }

    /// Uploads a file and indexes it.
    @discardableResult
    public func add(file path: String, as name: String? = nil) async throws(DocumentError) -> DocumentInfo {
        try await refresh(file: path, as: name).info
    }

    /// Uploads the bytes of a document and indexes them.
    @discardableResult
    public func add(_ bytes: [UInt8], as name: String) async throws(DocumentError) -> DocumentInfo {
        try await refresh(.bytes(bytes), as: name).info
    }

    /// Like ``add(file:as:)``, and tells whether the same content was there already.
    package func refresh(
        file path: String, as name: String? = nil
    ) async throws(DocumentError) -> (info: DocumentInfo, isUnchanged: Bool) {
        try await refresh(try ByteSource.file(path), as: name ?? path)
    }

    private func refresh(
        _ source: ByteSource, as name: String
    ) async throws(DocumentError) -> (info: DocumentInfo, isUnchanged: Bool) {
        let upload = try await upload(as: name, isSynced: false) { try await source.next() }
        return (try await index(upload.number), upload.isIndexed)
    }

    // MARK: -

    /// A version of a document that is being written. Nobody finds it yet.
    private final class Draft {
        /// Parts are written this many at a time, so that other writers need not wait long.
        static let batch = 64

        let upload: Int64
        let document: String
        /// Nil until the first parts are written.
        var edition: Int64?
        var parts = 0

        init(upload: Int64, document: String) {
            self.upload = upload
            self.document = document
        }
    }

    /// - Returns: nil if this is not the document's latest upload (any more).
    private func current(_ upload: Int64) async throws(DocumentError) -> DocumentInfo? {
        try await file.read { db in
            try Row.fetchOne(db, sql: "SELECT * FROM document WHERE upload = ?", arguments: [upload]).map(Self.info)
        }
    }

    private static func superseded(_ upload: Int64) -> DocumentError {
        DocumentError(.superseded, "another process indexes upload \(upload), or a newer one has replaced it")
    }

    private func write(_ draft: Draft) async throws -> DocumentInfo {
        var splitter = Splitter()
        var waiting: [Splitter.Part] = []
        let path = path(of: draft.upload)
        let summary = try await reading.withPermit {
            try await DocumentParser(runtime: runtime).parse(path, name: draft.document) { blocks in
                for block in blocks { splitter.add(block, into: &waiting) }
                blocks.removeAll(keepingCapacity: true)
                while waiting.count > Draft.batch {
                    _ = try await self.store(Array(waiting.prefix(Draft.batch)), draft, nil)
                    waiting.removeFirst(Draft.batch)
                }
            }
        }
        splitter.finish(into: &waiting)
        while waiting.count > Draft.batch {
            _ = try await store(Array(waiting.prefix(Draft.batch)), draft, nil)
            waiting.removeFirst(Draft.batch)
        }
        // A part must have its vector before readers can find it.
        if vectors != nil, !waiting.isEmpty {
            _ = try await store(waiting, draft, nil)
            waiting = []
        }
        guard let info = try await store(waiting, draft, summary) else { throw Self.superseded(draft.upload) }
        try? FileManager.default.removeItem(atPath: path)
        try await removeWaste()
        return info
    }

    /// Writes parts.
    /// - Parameter summary: Given with the last parts. From then on, readers find this version in place of the old one.
    /// - Returns: The document, after the last parts.
    private func store(
        _ parts: [Splitter.Part], _ draft: Draft, _ summary: DocumentParser.Summary?
    ) async throws -> DocumentInfo? {
        let vectors = try await vectors(of: parts)
        let (upload, document, known, total) = (draft.upload, draft.document, draft.edition, draft.parts + parts.count)
        let (edition, ids, info) = try await file.write { db in
            let edition = try known.map { try Self.check($0, db) } ?? self.begin(upload, document, db)
            let ids = try Self.insert(parts, vectors, edition, document, db)
            return (edition, ids, try summary.map { try Self.publish(edition, of: upload, $0, parts: total, db) })
        }
        (draft.edition, draft.parts) = (edition, total)
        if let index = self.vectors, !vectors.isEmpty {
            try await index.add(zip(ids, vectors).map { (part: $0, vector: $1) })
        }
        return info
    }

    private func vectors(of parts: [Splitter.Part]) async throws(DocumentError) -> [[Float]] {
        guard let embeddings, !parts.isEmpty else { return [] }
        let texts = parts.map { "\($0.heading)\n\($0.text)" }
        let vectors = try await asking.withPermit { () throws(DocumentError) in try await embeddings.vectors(for: texts)
        }
        guard vectors.count == parts.count else {
            throw DocumentError(
                .service, "\(embeddings.name) answered \(vectors.count) vectors for \(parts.count) texts")
        }
        return vectors
    }

    /// Starts an edition, and stops whoever writes another one of the same document.
    private func begin(_ upload: Int64, _ document: String, _ db: Database) throws -> Int64 {
        let row = try Row.fetchOne(
            db, sql: "SELECT edition, indexed FROM document WHERE upload = ?", arguments: [upload])
        guard let row, row["indexed"] as Int64? != upload else { throw Self.superseded(upload) }
        try db.execute(
            sql: "UPDATE edition SET is_waste = 1 WHERE name = ? AND id IS NOT ?",
            arguments: [document, row["edition"] as Int64?])
        let edition = try Self.next(db)
        try db.execute(
            sql: "INSERT INTO edition (id, upload, name, model) VALUES (?, ?, ?, ?)",
            arguments: [edition, upload, document, embeddings?.name])
        return edition
    }

    /// - Throws: ``DocumentError`` with `superseded` if somebody has taken over since the edition was begun.
    private static func check(_ edition: Int64, _ db: Database) throws -> Int64 {
        let id = try Int64.fetchOne(
            db, sql: "SELECT id FROM edition WHERE id = ? AND NOT is_waste", arguments: [edition])
        guard let id else { throw DocumentError(.superseded, "another process has taken over this document") }
        return id
    }

    /// The file's own name is found like a heading.
    private static func heading(of document: String) -> String {
        (document.split(separator: "/").last.map(String.init) ?? "") + " "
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
            try addWords(of: part["id"], heading(of: part["name"]) + part["heading"], part["text"], db)
        }
    }

    private static func addWords(of part: Int64, _ heading: String, _ text: String, _ db: Database) throws {
        try db.cachedStatement(sql: "INSERT INTO word (rowid, heading, text) VALUES (?, ?, ?)")
            .execute(arguments: [part, SearchText.indexed(heading), SearchText.indexed(text)])
    }

    private static func insert(
        _ parts: [Splitter.Part], _ vectors: [[Float]], _ edition: Int64, _ document: String, _ db: Database
    ) throws -> [Int64] {
        let heading = heading(of: document)
        let part = try db.cachedStatement(
            sql: "INSERT INTO part (edition, heading, text, page, line) VALUES (?, ?, ?, ?, ?)")
        let vector = try db.cachedStatement(sql: "INSERT INTO vector (part, value) VALUES (?, ?)")
        return try parts.enumerated().map { index, new in
            try part.execute(arguments: [edition, new.heading, new.text, new.page, new.line])
            let id = db.lastInsertedRowID
            try addWords(of: id, heading + new.heading, new.text, db)
            if !vectors.isEmpty { try vector.execute(arguments: [id, Vector.data(vectors[index])]) }
            return id
        }
    }

    private static func publish(
        _ edition: Int64, of upload: Int64, _ summary: DocumentParser.Summary, parts: Int, _ db: Database
    ) throws -> DocumentInfo {
        let row = try Row.fetchOne(db, sql: "SELECT edition FROM document WHERE upload = ?", arguments: [upload])
        guard let row else { throw superseded(upload) }
        try db.execute(sql: "UPDATE edition SET is_waste = 1 WHERE id = ?", arguments: [row["edition"] as Int64?])
        let remark = summary.remark ?? (parts == 0 ? "there is no text in it" : nil)
        let changed = try Row.fetchOne(
            db,
            sql: """
                UPDATE document
                SET edition = ?, indexed = upload, problem = NULL, title = ?, remark = ?, parts = ?
                WHERE upload = ? RETURNING *
                """, arguments: [edition, summary.title.map { String($0.prefix(300)) }, remark, parts, upload])
        guard let changed else { preconditionFailure("the document was there within this transaction") }
        return info(changed)
    }

    private func abandon(_ draft: Draft, _ failure: DocumentError) async throws(DocumentError) {
        let (upload, edition, isRecorded) = (draft.upload, draft.edition, failure.code == .unreadable)
        guard edition != nil || isRecorded else { return }
        let file = file
        do {
            // Clean-up that must happen, also after a cancellation.
            try await runtime.shielded {
                try await file.write { db in
                    try db.execute(sql: "UPDATE edition SET is_waste = 1 WHERE id = ?", arguments: [edition])
                    guard isRecorded else { return }
                    try db.execute(
                        sql: "UPDATE document SET problem = ? WHERE upload = ? AND indexed IS NOT upload",
                        arguments: [failure.message, upload])
                }
            }
        } catch {
            throw error as? DocumentError ?? failure
        }
        if isRecorded { try? FileManager.default.removeItem(atPath: path(of: upload)) }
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
        let (id, heading): (Int64, String) = (edition["id"], heading(of: edition["name"]))
        let parts = try Row.fetchAll(
            db, sql: "SELECT id, heading, text FROM part WHERE edition = ? LIMIT 256", arguments: [id])
        for part in parts {
            // The index keeps no text, so it must be told what to forget.
            try db.execute(
                sql: "INSERT INTO word (word, rowid, heading, text) VALUES ('delete', ?, ?, ?)",
                arguments: [
                    part["id"] as Int64, SearchText.indexed(heading + (part["heading"] as String)),
                    SearchText.indexed(part["text"]),
                ])
            try db.execute(sql: "DELETE FROM vector WHERE part = ?", arguments: [part["id"] as Int64])
            try db.execute(sql: "DELETE FROM part WHERE id = ?", arguments: [part["id"] as Int64])
        }
        if parts.count < 256 { try db.execute(sql: "DELETE FROM edition WHERE id = ?", arguments: [id]) }
        return parts.map { $0["id"] }
    }
}
