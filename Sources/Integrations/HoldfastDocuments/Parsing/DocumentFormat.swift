/// The format of a file. Its first bytes decide; its name decides only if they do not.
enum DocumentFormat: Sendable, Hashable {
    case empty
    case text
    case markdown
    case html
    /// One mail (RFC 5322).
    case mail
    /// Several mails, each behind a line that begins with `From `.
    case mailbox
    case pdf
    case word
    case openDocument
    case book
    case richText
    /// LibreOffice reads it.
    case office
    /// The text cannot be had, and why.
    case refused(String)

    /// - Parameters:
    ///   - head: The first 64 KiB or the whole file.
    ///   - files: The names in it, if it is a ZIP archive that can be read.
    init(head: [UInt8], name: String, files: [String] = []) {
        let suffix = name.split(separator: "/").last?.split(separator: ".").dropFirst().last?.lowercased() ?? ""
        func begins(_ bytes: UInt8...) -> Bool { head.starts(with: bytes) }
        if head.isEmpty {
            self = .empty
        } else if files.isEmpty, Self.isPDF(head, suffix),
            ![.mail, .mailbox].contains(Self.ofText(String(decoding: head.prefix(1024), as: UTF8.self), suffix))
        {
            self = .pdf
        } else if head.starts(with: Array("{\\rtf".utf8)) {
            self = .richText
        } else if begins(0x50, 0x4B, 3, 4) {
            self = Self.archive(files.isEmpty || files.contains(where: Self.documentFiles.contains) ? head : [], suffix)
        } else if begins(0xD0, 0xCF, 0x11, 0xE0) {
            self = suffix == "msg" ? .refused("it is a mail of Outlook: save it as .eml, and add that file") : .office
        } else if begins(0xFF, 0x57, 0x50, 0x43) {
            // WordPerfect.
            self = .office
        } else if begins(0x89, 0x50, 0x4E, 0x47) || begins(0xFF, 0xD8, 0xFF) || begins(0x47, 0x49, 0x46, 0x38)
            || begins(0x49, 0x49, 0x2A, 0) || begins(0x4D, 0x4D, 0, 0x2A)
        {
            self = .refused("it is an image: recognise its text first, for example with ocrmypdf")
        } else if begins(0x1F, 0x8B) || begins(0x42, 0x5A, 0x68) || begins(0xFD, 0x37, 0x7A, 0x58)
            || begins(0x28, 0xB5, 0x2F, 0xFD) || begins(0x37, 0x7A, 0xBC, 0xAF)
        {
            self = .refused("it is compressed: unpack it, and add its content")
        } else if let marked = TextEncoding(markOf: head) {
            self = Self.ofText(marked.text(head), suffix)
        } else if Self.isText(head) {
            self = Self.ofText(String(decoding: head, as: UTF8.self), suffix)
        } else {
            // The parts of a mail may be binary.
            let format: DocumentFormat = Self.ofText(String(decoding: head, as: UTF8.self), "")
            self =
                [.mail, .mailbox].contains(format)
                ? format : .refused("it is neither text nor in a format that is known here")
        }
    }

    /// Logs have zeros where a machine has crashed, and exports where fields have a fixed width.
    private static func isText(_ head: [UInt8]) -> Bool {
        !head.contains(0)
            || !head.contains { (0x01...0x08).contains($0) || (0x0E...0x1A).contains($0) } && TextEncoding.isUTF8(head)
    }

    /// Some PDF files have other bytes before their mark, and some texts mention the mark.
    private static func isPDF(_ head: [UInt8], _ suffix: String) -> Bool {
        guard let mark = head.prefix(1024).firstRange(of: Array("%PDF-".utf8)) else { return false }
        return mark.lowerBound == 0 || suffix == "pdf" || head.contains(Array("endobj".utf8))
    }

    /// The bytes of an archive without one of these may be those of documents within it.
    private static let documentFiles: Set<String> = [
        "[Content_Types].xml", "_rels/.rels", "mimetype", "word/document.xml", "content.xml", "META-INF/container.xml",
    ]

    private static func archive(_ head: [UInt8], _ suffix: String) -> DocumentFormat {
        // EPUB and OpenDocument begin with a file that names their type; Office files have a folder of their own.
        if head.contains(Array("application/epub+zip".utf8)) { return .book }
        if head.contains(Array("opendocument.text".utf8)) { return .openDocument }
        if head.contains(Array("opendocument.".utf8)) { return .office }
        if head.contains(Array("word/".utf8)) || suffix == "docx" { return .word }
        let isOffice = head.contains(Array("xl/".utf8)) || head.contains(Array("ppt/".utf8))
        if isOffice || ["xlsx", "pptx", "xlsm", "pptm"].contains(suffix) { return .office }
        return .refused("it is an archive: unpack it, and add its files")
    }

    private static func ofText(_ text: String, _ suffix: String) -> DocumentFormat {
        switch suffix {
        case "md", "markdown", "mkd", "mdown": return .markdown
        case "html", "htm", "xhtml": return .html
        case "eml", "emlx", "mht", "mhtml": return .mail
        case "mbox": return .mailbox
        case "fodt", "fods", "fodp": return .office
        default: break
        }
        let start = text.drop(while: \.isWhitespace)
        if start.first == "<" {
            let front = start.prefix(2000).lowercased()
            let isFragment: Bool = ["<table", "<meta ", "<head>"].contains(where: front.hasPrefix)
            if front.contains("<!doctype html") || front.contains("<html") || isFragment { return .html }
            if front.contains("<?mso-application") { return .office }
        }
        let headers = start.split(maxSplits: 1000, omittingEmptySubsequences: false, whereSeparator: \.isNewline)
            .prefix { !$0.isEmpty }
        let names = headers.filter { $0.first?.isWhitespace == false }.map { $0.prefix { $0 != ":" }.lowercased() }
        let known: Set = ["from", "to", "subject", "date", "message-id", "received", "mime-version", "return-path"]
        let isMailbox = names.first?.hasPrefix("from ") == true
        let found = Set(names).intersection(known)
        // Memos have a sender and a subject too, but nothing that only a program writes.
        let isMIME: Bool = found.contains("mime-version") && names.contains("content-type")
        let isSent: Bool =
            !found.isDisjoint(with: ["message-id", "received", "return-path", "mime-version"])
            || names.contains("content-type") || names.contains("content-transfer-encoding")
            || headers.contains { $0.contains("=?") }
        if isMailbox { return found.count >= 3 ? .mailbox : .text }
        // Other lines would be lost as headers.
        let isHead: Bool = names.allSatisfy { !$0.contains(where: \.isWhitespace) }
        return isHead && (isMIME || isSent && found.count >= 3) ? .mail : .text
    }
}
