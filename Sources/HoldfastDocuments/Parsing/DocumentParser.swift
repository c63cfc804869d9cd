import Foundation
import HoldfastProcess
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
    /// How deep mails and attachments lie within each other.
    private static let deepest = 8

    let runtime: any Runtime
    var programs = ReadingPrograms()

    /// - Parameters:
    ///   - name: The file's own name, which may tell what it is.
    ///   - take: Called with blocks in the order of the text. It takes them out of the array.
    /// - Throws: ``DocumentError`` with `unreadable` or `missingProgram`; what `take` throws.
    func parse(_ path: String, name: String, _ take: @escaping Take) async throws -> Summary {
        try await parse(path, name: name, depth: 0, take)
    }

    private func parse(_ path: String, name: String, depth: Int, declared: TextEncoding? = nil, _ take: @escaping Take)
        async throws -> Summary
    {
        let head = try ByteSource.head(of: path)
        let encoding = try await encoding(of: head, declared: declared)
        let text = try encoding.map { encoding throws(DocumentError) in
            String(decoding: try TextDecoder(encoding).decode(head), as: UTF8.self)
        }
        let source = { () throws(DocumentError) in try ByteSource.file(path) }
        let files: [String] = head.starts(with: "PK".utf8) ? (try? ZipArchive(path))?.names ?? [] : []
        switch DocumentFormat(head: head, text: text, name: name, files: files) {
        case .empty: return Summary(remark: "the file is empty")
        case .refused(let reason): throw DocumentError(.unreadable, reason)
        case .text: return try await read(try source(), encoding, TextReader(.plain), take)
        case .markdown: return try await read(try source(), encoding, TextReader(.markdown), take)
        case .html: return try await read(try source(), encoding, HTMLReader(), take)
        case .pdf: return try await readPDF(path, take)
        case .word: return try await readOffice(path, name, take) { try WordText.html(try ZipArchive(path)) }
        case .openDocument:
            return try await readOffice(path, name, take) { try OpenDocumentText.html(try ZipArchive(path)) }
        case .richText:
            return try await readOffice(path, name, take) { try RichText.html(try await whole(try source(), "file")) }
        case .book:
            return try await read(.bytes(try BookText.html(try ZipArchive(path))), .utf8, HTMLReader(), take)
        case .office:
            return try await programs.pdf(ofOffice: path, name, runtime) { try await readPDF($0, take) }
        case .mail:
            let bytes: [UInt8] = try await whole(try source(), "mail")
            return try await readMail(
                (try Self.mailDecoder(head)?.decode(bytes, isLast: true) ?? bytes)[...], depth, take)
        case .mailbox:
            return try await readMailbox(try source(), try Self.mailDecoder(head), depth, take)
        }
    }

    /// - Returns: nil if the bytes are no text.
    private func encoding(of head: [UInt8], declared: TextEncoding? = nil) async throws -> TextEncoding? {
        if let marked = TextEncoding(markOf: head) { return marked }
        // Mail programs declare ASCII or UTF-8 for files that they have not looked at.
        if let declared, declared != .utf8 { return declared.corrected(for: head) }
        if head.contains(0) {
            // Logs have zeros where a machine has crashed, and exports where fields have a fixed width.
            let isText = !head.contains { (0x01...0x08).contains($0) || (0x0E...0x1A).contains($0) }
            return isText && TextEncoding.isUTF8(head) ? .utf8 : nil
        }
        if TextEncoding.isUTF8(head) {
            // Some encodings of Asia have no bytes above 0x7F, but escape characters.
            if head.contains(0x1B), case .named(let name)? = TextEncoding.declared(in: head),
                name.lowercased().hasPrefix("iso-2022")
            {
                return .named(name)
            }
            return .utf8
        }
        if let declared = TextEncoding.declared(in: head) { return declared }
        let foreign = head.count { $0 >= 0x80 }
        // With few such letters a guess is worse than the most frequent case.
        if foreign < 8 { return .utf8 }
        if let found = try await programs.encoding(of: head) { return found }
        if foreign * 4 < head.count(where: { $0.isASCIILetter || $0 >= 0x80 }) { return .utf8 }
        throw DocumentError(
            .missingProgram, "its text is not UTF-8: install uchardet, which recognises encodings, or save it as UTF-8")
    }

    private func read(
        _ source: ByteSource, _ encoding: TextEncoding?, _ reader: some BlockReader, _ take: @escaping Take
    ) async throws -> Summary {
        var reader = reader
        return try await read(source, encoding, &reader, take)
    }

    private func read(
        _ source: ByteSource, _ encoding: TextEncoding?, _ reader: inout some BlockReader, _ take: @escaping Take
    ) async throws -> Summary {
        let decoder = try TextDecoder(encoding ?? .utf8)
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
        return Summary(title: reader.title)
    }

    /// LibreOffice reads what is missing in the HTML, such as a text that is part of a drawing.
    private func readOffice(
        _ path: String, _ name: String, _ take: @escaping Take, html: () async throws -> [UInt8]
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
        do { return try await programs.pdf(ofOffice: path, name, runtime) { try await readPDF($0, take) } } catch let
            error as DocumentError where error.isOfReader
        { return try result.get() }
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

    private static func list(_ items: [String], most: Int, separator: String) -> String {
        items.prefix(most).joined(separator: separator)
            + (items.count > most ? "\(separator)and \(items.count - most) more" : "")
    }

    /// The parts of a mail have their own encodings, unless an editor has saved the whole file with a mark.
    private static func mailDecoder(_ head: [UInt8]) throws -> TextDecoder? {
        try TextEncoding(markOf: head).map { try TextDecoder($0) }
    }

    private func readMailbox(_ source: ByteSource, _ decoder: TextDecoder?, _ depth: Int, _ take: @escaping Take)
        async throws -> Summary
    {
        var mailbox: MailboxSplitter = MailboxSplitter()
        var remarks: [String] = []
        func read(_ mails: [ArraySlice<UInt8>]) async throws {
            for mail in mails {
                if let remark = try await readMail(mail, depth, take).remark { remarks.append(remark) }
            }
        }
        while let piece = try await source.next() {
            try await read(mailbox.add(decoder?.decode(piece) ?? piece))
            if mailbox.rest.count > Self.largestMail {
                throw DocumentError(.unreadable, "a mail in it is larger than \(Self.largestMail >> 20) MiB")
            }
        }
        try await read(mailbox.add([], isLast: true))
        return Summary(remark: remarks.isEmpty ? nil : Self.list(remarks, most: 10, separator: "; "))
    }

    private func readMail(_ bytes: ArraySlice<UInt8>, _ depth: Int, _ take: @escaping Take) async throws -> Summary {
        let mail = MailPart(bytes)
        let subject = mail.header("subject").flatMap { $0.isEmpty ? nil : $0 }
        let people = ["from", "to", "cc", "date"].compactMap { name in
            mail.header(name).map { "\(name.capitalized): \($0)" }
        }
        var blocks = [Block(level: 1, text: subject ?? "A mail without a subject")]
        if !people.isEmpty { blocks.append(Block(text: people.joined(separator: "\n"))) }
        try await take(&blocks)
        let remarks = try await readPart(mail, depth, take)
        return Summary(title: subject, remark: remarks.isEmpty ? nil : remarks.joined(separator: "; "))
    }

    /// - Returns: Which attachments could not be read, and why.
    private func readPart(_ part: MailPart, _ depth: Int, onlyFiles: Bool = false, _ take: @escaping Take) async throws
        -> [String]
    {
        guard depth < Self.deepest else { return ["mails lie deeper than \(Self.deepest) within each other"] }
        if part.type.hasPrefix("multipart/") {
            let parts = part.parts
            // The same text in several forms, the plainest first. Some senders leave that one blank.
            let plainest: Int? =
                parts.firstIndex { $0.type == "text/plain" && $0.content.contains { $0 > 0x20 } } ?? parts.lastIndex {
                    $0.type == "text/html" || $0.type.hasPrefix("multipart/")
                } ?? parts.indices.last
            var remarks: [String] = []
            for (index, inner) in parts.enumerated() {
                // Apple Mail puts the attachments into the form with HTML.
                let isOtherForm: Bool = part.type == "multipart/alternative" && index != plainest
                remarks += try await readPart(inner, depth + 1, onlyFiles: onlyFiles || isOtherForm, take)
            }
            return remarks
        }
        if onlyFiles, part.fileName == nil, !part.isAttachment { return [] }
        let isText = part.type == "text/plain" || part.type == "text/html"
        if isText, !part.isAttachment {
            let content = part.unwrappedContent
            var encoding = part.encoding?.corrected(for: content)
            if encoding == nil { encoding = try await self.encoding(of: content) }
            let source = ByteSource.bytes(content)
            _ =
                part.type == "text/html"
                ? try await read(source, encoding, HTMLReader(), take)
                : try await read(source, encoding, TextReader(.plain), take)
            return []
        }
        return try await readAttachment(part, depth, take)
    }

    private func readAttachment(_ part: MailPart, _ depth: Int, _ take: @escaping Take) async throws -> [String] {
        let name = part.fileName ?? (part.type == "message/rfc822" ? "mail.eml" : "")
        // Signatures, and the pictures in them, are no news.
        if part.type.hasSuffix("-signature") || part.type.hasPrefix("image/") && !part.isAttachment { return [] }
        let folder = FileManager.default.temporaryDirectory.appending(path: "holdfast-\(runtime.randomHex(bytes: 8))")
        defer { try? FileManager.default.removeItem(at: folder) }
        do {
            try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: false)
            let path = folder.appending(path: "attachment").path
            try Data(part.content).write(to: URL(filePath: path))
            var heading = [Block(level: 2, text: "Attachment \(name.isEmpty ? part.type : name)")]
            try await take(&heading)
            let summary = try await parse(
                path, name: name, depth: depth + 1, declared: part.type.hasPrefix("text/") ? part.encoding : nil
            ) { blocks in
                // The headings of the attachment stand below its own.
                for index in blocks.indices { blocks[index].level = blocks[index].level.map { $0 + 2 } }
                try await take(&blocks)
            }
            return summary.remark.map { ["\(name): \($0)"] } ?? []
        } catch let error as DocumentError where error.isOfReader {
            return ["the attachment \(name) was left out: \(error.message)"]
        }
    }
}

extension DocumentError {
    /// Whether a program cannot read the file, or is missing.
    fileprivate var isOfReader: Bool { code == .unreadable || code == .missingProgram }
}
