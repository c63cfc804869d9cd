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
        guard let document = try await storage.document(upload: upload) else { throw .superseded(upload) }
        if document.state == .indexed { return document }
        return try await index(upload, as: document.name)
    }

    /// Indexes an upload that was waiting a moment ago.
    func index(_ upload: Int64, as document: String) async throws(DocumentError) -> DocumentInfo {
        let draft = EditionDraft(upload: upload, document: document, model: embeddings?.name)
        do {
            return try await write(draft)
        } catch {
            var failure =
                error as? DocumentError ?? DocumentError(.cancelled, "cancelled while \(document) was indexed")
            // Another process may have finished meanwhile, and removed the upload's file.
            if [.superseded, .notFound, .unreadable].contains(failure.code) {
                let info: DocumentInfo? = try await storage.document(upload: upload)
                if let info, info.state == .indexed { return info }
                if info == nil { failure = .superseded(upload) }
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

    /// Parts are written this many at a time, so that other writers need not wait long.
    private static let batch: Int = 64

    private func write(_ draft: EditionDraft) async throws -> DocumentInfo {
        var splitter = Splitter()
        var waiting: [Splitter.Part] = []
        var written: Int = 0
        func writeFullBatches() async throws {
            while waiting.count > Self.batch {
                _ = try await store(Array(waiting.prefix(Self.batch)), draft, nil)
                waiting.removeFirst(Self.batch)
                written += Self.batch
            }
        }
        let summary = try await reading.withPermit {
            try await storage.withFile(of: draft.upload) { path in
                try await DocumentParser(runtime: runtime).parse(path, name: draft.document) { blocks in
                    for block in blocks { splitter.add(block, into: &waiting) }
                    blocks.removeAll(keepingCapacity: true)
                    try await writeFullBatches()
                }
            }
        }
        splitter.finish(into: &waiting)
        try await writeFullBatches()
        let parts: Int = written + waiting.count
        let whole: EditionSummary = EditionSummary(
            title: summary.title.map { String($0.prefix(300)) },
            remark: summary.remark ?? (parts == 0 ? "there is no text in it" : nil), parts: parts)
        guard let info = try await store(waiting, draft, whole) else { throw DocumentError.superseded(draft.upload) }
        return info
    }

    private func store(
        _ parts: [Splitter.Part], _ draft: EditionDraft, _ summary: EditionSummary?
    ) async throws -> DocumentInfo? {
        try await storage.write(parts, try await vectors(of: parts), to: draft, finishing: summary)
    }

    private func vectors(of parts: [Splitter.Part]) async throws(DocumentError) -> [[Float]] {
        guard let embeddings, !parts.isEmpty else { return [] }
        let texts = parts.map { "\($0.heading)\n\($0.text)" }
        return try await asking.withPermit { () throws(DocumentError) in try await embeddings.allVectors(for: texts) }
    }

    private func abandon(_ draft: EditionDraft, _ failure: DocumentError) async throws(DocumentError) {
        let (upload, edition, problem) = (
            draft.upload, draft.edition, failure.code == .unreadable ? failure.message : nil
        )
        guard edition != nil || problem != nil else { return }
        do {
            // Clean-up that must happen, also after a cancellation.
            try await runtime.shielded { [storage] in try await storage.abandon(edition, of: upload, problem: problem) }
        } catch {
            throw error as? DocumentError ?? failure
        }
    }
}
