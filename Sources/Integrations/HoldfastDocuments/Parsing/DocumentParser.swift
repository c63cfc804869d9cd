import HoldfastRuntime

/// Finds the blocks of a file's text, whatever kind of file it is.
struct DocumentParser: Sendable {
    /// The facts about a document that are complete after its last block.
    struct Summary: Sendable, Hashable {
        var title: String?
        /// What the reader of the document did not find, such as the text of scanned pages.
        var remark: String?
    }

    typealias Take = (inout [Block]) async throws -> Void

    /// A larger mail or RTF file is not read: unlike other text, they must be in memory as a whole.
    static let largestMail = 64 << 20

    let runtime: any Runtime
    var programs = ReadingPrograms()

    /// - Parameters:
    ///   - name: The file's own name, which may tell what it is.
    ///   - take: Called with blocks in the order of the text. It takes them out of the array.
    /// - Throws: ``DocumentError`` with `unreadable` or `missingProgram`; what `take` throws.
    func parse(_ path: String, name: String, _ take: @escaping Take) async throws -> Summary {
        try await parse(path, name: name, depth: 0, take)
    }

    func parse(_ path: String, name: String, depth: Int, declared: TextEncoding? = nil, _ take: @escaping Take)
        async throws -> Summary
    {
        let head = try ByteSource.head(of: path)
        let source = { () throws(DocumentError) in try ByteSource.file(path) }
        func readText(with reader: some BlockReader) async throws -> Summary {
            let sample = try await TextEncoding.sample(of: try source())
            let encoding = TextEncoding(of: sample, declared: declared, isPage: reader is HTMLReader)
            return try await read(try source(), encoding, reader, take)
        }
        let files: [String] = head.starts(with: "PK".utf8) ? (try? ZipArchive(path))?.names ?? [] : []
        switch DocumentFormat(head: head, name: name, files: files) {
        case .empty: return Summary(remark: "the file is empty")
        case .refused(let reason): throw DocumentError(.unreadable, reason)
        case .text: return try await readText(with: TextReader(.plain))
        case .markdown: return try await readText(with: TextReader(.markdown))
        case .html: return try await readText(with: HTMLReader())
        case .pdf: return try await readPDF(path, take)
        case .word:
            var summary: Summary = try await readOffice(path, take) { try WordText.html(try ZipArchive(path)) }
            if (try? WordText.hasChunks(ZipArchive(path))) == true {
                summary.remark = "an inserted file (altChunk) may be missing: open the document in Word, and save it"
            }
            return summary
        case .openDocument: return try await readOpenDocument(path, take)
        case .richText:
            return try await readOffice(path, take) { RichText.html(try await whole(try source(), "file")) }
        case .book:
            return try await read(.bytes(try BookText.html(try ZipArchive(path))), .utf8, HTMLReader(), take)
        case .office:
            switch try OfficeFile(path, name: name, head: head, files: files) {
            case .workbook: return try await readSheets(path, take)
            case .text:
                return try await programs.openDocument(ofOffice: path, runtime) { try await readOpenDocument($0, take) }
            case .encrypted:
                // Excel encrypts a protected workbook with a fixed password, which LibreOffice knows.
                do { return try await readSheets(path, take) } catch let error as DocumentError where error.isOfReader {
                    throw DocumentError.protected
                }
            case .other: return try await programs.pdf(ofOffice: path, runtime) { try await readPDF($0, take) }
            }
        case .mail:
            let bytes: [UInt8] = try await whole(try source(), "mail")
            return try await readMail(
                Self.unwrapped(try Self.mailDecoder(head)?.decode(bytes, isLast: true) ?? bytes), depth, take)
        case .mailbox:
            return try await readMailbox(try source(), try Self.mailDecoder(head), depth, take)
        }
    }

    func read(
        _ source: ByteSource, _ encoding: TextEncoding, _ reader: some BlockReader, _ take: @escaping Take
    ) async throws -> Summary {
        var reader = reader
        return try await read(source, encoding, &reader, take)
    }

    private func read(
        _ source: ByteSource, _ encoding: TextEncoding, _ reader: inout some BlockReader, _ take: @escaping Take
    ) async throws -> Summary {
        let decoder = try TextDecoder(encoding)
        var blocks: [Block] = []
        while let piece = try await source.next() {
            try Task.checkCancellation()
            var text = decoder.decode(piece)
            // Few files have zeros, so the others are not copied.
            if text.contains(0) { text.removeAll { $0 == 0 } }
            reader.read(text, into: &blocks)
            if !blocks.isEmpty { try await take(&blocks) }
        }
        reader.read(decoder.decode([], isLast: true), into: &blocks)
        reader.finish(into: &blocks)
        if !blocks.isEmpty { try await take(&blocks) }
        return Summary(title: reader.title, remark: encoding.remark)
    }

    /// LibreOffice reads what is missing in the HTML, such as a text that is part of a drawing.
    private func readOffice(
        _ path: String, _ take: @escaping Take, html: () async throws -> [UInt8]
    ) async throws -> Summary {
        var isEmpty = true
        let result: Result<Summary, DocumentError>
        do {
            let summary = try await read(.bytes(try await html()), .utf8, HTMLReader()) { blocks in
                isEmpty = false
                try await take(&blocks)
            }
            result = .success(summary)
        } catch let error as DocumentError where error.isOfReader { result = .failure(error) }
        guard isEmpty else { return try result.get() }
        do { return try await programs.pdf(ofOffice: path, runtime) { try await readPDF($0, take) } } catch let
            error as DocumentError where error.isOfReader
        { return try result.get() }
    }

    private func readOpenDocument(_ path: String, _ take: @escaping Take) async throws -> Summary {
        try await readOffice(path, take) { try OpenDocumentText.html(try ZipArchive(path)) }
    }

    private func readSheets(_ path: String, _ take: @escaping Take) async throws -> Summary {
        try await programs.sheets(of: path, runtime) { name, csv in
            _ = try await read(try .file(csv), .utf8, SheetReader(name: name), take)
        }
        return Summary()
    }

    private func readPDF(_ path: String, _ take: @escaping Take) async throws -> Summary {
        try await programs.pdfText(path, runtime) { output in
            var reader = TextReader(.pages)
            var summary = try await read(output, .utf8, &reader, take)
            if reader.emptyPages.count == reader.pages, reader.pages > 0 {
                let pages = reader.pages == 1 ? "its only page has" : "its \(reader.pages) pages have"
                throw DocumentError(
                    .unreadable,
                    "\(pages) no text, and may be scanned: recognise the text first, for example with ocrmypdf")
            }
            if !reader.emptyPages.isEmpty {
                let pages = Self.list(reader.emptyPages.map(String.init), most: 20, separator: ", ")
                summary.remark = "no text on these pages, which may be scanned: \(pages)"
            }
            return summary
        }
    }

    private func whole(_ source: ByteSource, _ what: String) async throws -> [UInt8] {
        var whole: [UInt8] = []
        while let piece = try await source.next() {
            whole += piece
            if whole.count > Self.largestMail {
                throw DocumentError(
                    .unreadable, "the \(what) is larger than \(Self.largestMail >> 20) MiB: save its parts")
            }
        }
        return whole
    }

    static func list(_ items: [String], most: Int, separator: String) -> String {
        items.prefix(most).joined(separator: separator)
            + (items.count > most ? "\(separator)and \(items.count - most) more" : "")
    }
}

extension DocumentError {
    /// Whether a program cannot read the file, or is missing.
    var isOfReader: Bool { code == .unreadable || code == .missingProgram }
}
