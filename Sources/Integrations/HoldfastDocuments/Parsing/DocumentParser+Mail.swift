import Foundation

extension DocumentParser {
    /// The words by which a stored remark tells that a program was missing.
    static let absence: String = "for want of a program"
    /// How deep mails and attachments lie within each other.
    private static let deepest: Int = 8

    /// The parts of a mail have their own encodings, unless an editor has saved the whole file with a mark.
    static func mailDecoder(_ head: [UInt8]) throws -> TextDecoder? {
        try TextEncoding(markOf: head).map { try TextDecoder($0) }
    }

    /// Apple Mail (`.emlx`) writes the length of a mail before it, and its own notes behind it.
    static func unwrapped(_ bytes: [UInt8]) -> ArraySlice<UInt8> {
        // Old Macs end lines with CR alone.
        let bytes: [UInt8] = bytes.contains(0x0A) ? bytes : bytes.map { $0 == 0x0D ? 0x0A : $0 }
        let line: ArraySlice<UInt8> = bytes.prefix(32).prefix { $0 != 0x0A }
        guard let length = UInt32(String(decoding: line, as: UTF8.self).trimmed) else { return bytes[...] }
        return bytes.dropFirst(line.count + 1).prefix(Int(length))
    }

    func readMailbox(_ source: ByteSource, _ decoder: TextDecoder?, _ depth: Int, _ take: @escaping Take)
        async throws -> Summary
    {
        var mailbox: MailboxSplitter = MailboxSplitter()
        var remarks: [String] = []
        func read(_ mails: [ArraySlice<UInt8>]) async throws {
            for mail in mails where !MailPart(mail).isDeleted {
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
        // The list is cut, and these remarks decide whether the mailbox is read again.
        remarks = remarks.filter { $0.contains(Self.absence) } + remarks.filter { !$0.contains(Self.absence) }
        return Summary(remark: remarks.isEmpty ? nil : Self.list(remarks, most: 10, separator: "; "))
    }

    func readMail(_ bytes: ArraySlice<UInt8>, _ depth: Int, _ take: @escaping Take) async throws -> Summary {
        // Scripts on Windows add a second CR when they save a mail as text.
        let isDoubled: Bool = bytes.prefix { $0 != 0x0A }.suffix(2) == [0x0D, 0x0D]
        let mail = MailPart(isDoubled ? bytes.replacing([0x0D, 0x0A], with: [0x0A]) : bytes)
        let subject = mail.header("subject").flatMap { $0.isEmpty ? nil : $0 }
        let people = ["from", "to", "cc", "bcc", "date"].flatMap { name in
            mail.headers(name).map { "\(name.capitalized): \($0)" }
        }
        var blocks = [Block(level: 1, text: subject ?? "A mail without a subject")]
        if !people.isEmpty { blocks.append(Block(text: people.joined(separator: "\n"))) }
        try await take(&blocks)
        var content: MailContent = MailContent()
        try await collect(mail, depth, into: &content)
        if !content.blocks.isEmpty { try await take(&content.blocks) }
        var remarks: [String] = content.remarks
        for attachment in content.attachments { remarks += try await readAttachment(attachment, depth, take) }
        return Summary(title: subject, remark: remarks.isEmpty ? nil : remarks.joined(separator: "; "))
    }

    /// - Parameter isForm: Whether the part belongs to one of several forms of the same text.
    private func collect(_ part: MailPart, _ depth: Int, isForm: Bool = false, into content: inout MailContent)
        async throws
    {
        guard depth < Self.deepest else {
            return content.remarks.append("mails lie deeper than \(Self.deepest) within each other")
        }
        let type: String = part.type
        if type == "multipart/encrypted" { return content.remarks.append("a mail is encrypted: save it decrypted") }
        let parts: [MailPart] = type.hasPrefix("multipart/") ? part.parts : []
        if type == "multipart/alternative", !parts.isEmpty {
            var forms: MailContent = MailContent()
            for inner in parts {
                var form: MailContent = MailContent()
                try await collect(inner, depth + 1, isForm: true, into: &form)
                forms.add(otherForm: form)
            }
            content.add(forms)
        } else if !parts.isEmpty {
            for inner in parts { try await collect(inner, depth + 1, isForm: isForm, into: &content) }
        } else if part.isAttachment {
            content.attachments.append(part)
        } else if type == "text/html" || isForm && type.hasSuffix("-html") {
            content.add(try await text(of: part, HTMLReader()))
        } else if type == "text/plain" || type.hasPrefix("multipart/") {
            content.add(try await text(of: part, TextReader(.plain)))
        } else if isForm, type == "text/calendar" {
            content.add(invitation: TextEncoding(of: part.content, declared: part.encoding).text(part.content))
        } else if isForm, type.hasPrefix("text/"), !["text/css", "text/rtf"].contains(type), part.fileName == nil {
            content.add(try await text(of: part, TextReader(.plain)))
        } else if type != "text/css" {
            content.attachments.append(part)
        }
    }

    private func text(of part: MailPart, _ reader: some BlockReader) async throws -> MailContent {
        let content: [UInt8] = part.unwrappedContent
        let encoding = TextEncoding(of: content, declared: part.encoding, isPage: reader is HTMLReader)
        var text = MailContent(remarks: encoding.remark.map { [$0] } ?? [])
        _ = try await read(.bytes(content), encoding, reader) { blocks in
            text.blocks += blocks
            blocks = []
        }
        return text
    }

    /// - Returns: Why the attachment, or a part of it, could not be read.
    private func readAttachment(_ part: MailPart, _ depth: Int, _ take: @escaping Take) async throws -> [String] {
        let name = part.fileName ?? (part.type == "message/rfc822" ? "mail.eml" : "")
        // Signatures, and the pictures in them, are no news.
        if part.type.hasSuffix("-signature") || part.type.hasPrefix("image/") && !part.isAttachment { return [] }
        let folder: URL = try ReadingPrograms.makeFolder(runtime)
        defer { try? FileManager.default.removeItem(at: folder) }
        do {
            let path = folder.appending(path: "attachment").path
            try Data(part.content).write(to: URL(filePath: path))
            var heading = [Block(level: 2, text: "Attachment \(name.isEmpty ? part.type : name)")]
            try await take(&heading)
            let summary = try await parse(
                path, name: ["message/rfc822": "mail.eml", "text/html": "page.html"][part.type] ?? name,
                depth: depth + 1,
                declared: part.type.hasPrefix("text/") ? part.encoding?.unlessDefault : nil
            ) { blocks in
                // The headings of the attachment stand below its own.
                for index in blocks.indices { blocks[index].level = blocks[index].level.map { $0 + 2 } }
                try await take(&blocks)
            }
            return summary.remark.map { ["\(name): \($0)"] } ?? []
        } catch let error as DocumentError where error.isOfReader {
            let why: String = error.code == .missingProgram ? " \(Self.absence)" : ""
            return ["the attachment \(name) was left out\(why): \(error.message)"]
        }
    }
}
