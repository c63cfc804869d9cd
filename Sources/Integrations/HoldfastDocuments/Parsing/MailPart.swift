import Foundation

/// A mail, or a part of one: headers and a body (RFC 5322, RFC 2045).
///
/// GMime 3.2 is not used, because it loses text: the rest of a subject behind a padded word, the signs that Outlook
/// adds to Latin-1 and to Japanese, and the mails behind a sentence that begins with "From".
struct MailPart {
    /// In their order; names in lower case, continued lines joined.
    private var headers: [(name: String, value: String)]
    let body: ArraySlice<UInt8>
    private let isInDigest: Bool

    init(_ bytes: ArraySlice<UInt8>, isInDigest: Bool = false) {
        self.isInDigest = isInDigest
        (headers, body) = Self.split(bytes)
        let head: ArraySlice<UInt8> = bytes[..<body.startIndex]
        guard Self.isRaw(head) else { return }
        // Old programs write headers in the charset of the text, without saying so.
        let first =
            type.hasPrefix("multipart/")
            ? String(decoding: body.prefix(4096), as: UTF8.self).firstMatch(of: /(?i)charset="?([\w.:-]+)/)?.1 : nil
        let declared = encoding ?? first.flatMap { TextEncoding(declared: $0) }
        guard let declared, !declared.name.uppercased().hasPrefix("UTF") else { return }
        let lines = head.split(separator: 0x0A).map { Self.isRaw($0) ? Array(declared.text($0).utf8) : Array($0) }
        headers = Self.split(ArraySlice(lines.joined(separator: [0x0A]))).headers
    }

    private static func isRaw(_ headers: ArraySlice<UInt8>) -> Bool {
        String(validating: headers, as: UTF8.self) == nil || headers.contains("\u{1B}$B".utf8)
    }

    private static func split(_ bytes: ArraySlice<UInt8>) -> (
        headers: [(name: String, value: String)], body: ArraySlice<UInt8>
    ) {
        var headers: [(name: String, value: String)] = []
        var rest = bytes
        while !rest.isEmpty {
            let line = rest.prefix { $0 != 0x0A }
            rest = rest[line.endIndex...].dropFirst()
            let text = TextEncoding.utf8.text(line.last == 0x0D ? line.dropLast() : line)
            if text.isEmpty { break }
            if text.first?.isWhitespace == true, let last = headers.indices.last {
                headers[last].value += (headers[last].value.isEmpty ? "" : " ") + text.trimmed
            } else if let colon = text.firstIndex(of: ":") {
                headers.append((text[..<colon].trimmed.lowercased(), text[text.index(after: colon)...].trimmed))
            }
        }
        return (headers, rest)
    }

    /// A header's text, with its encoded words decoded (RFC 2047).
    func header(_ name: String) -> String? {
        headers.first { $0.name == name }.map { Self.decodingWords(of: $0.value) }
    }

    /// The same for a header that may occur several times.
    func headers(_ name: String) -> [String] {
        headers.filter { $0.name == name }.map { Self.decodingWords(of: $0.value) }
    }

    /// Thunderbird keeps a deleted mail in its mailbox until it compacts that.
    var isDeleted: Bool { (header("x-mozilla-status").flatMap { Int($0, radix: 16) } ?? 0) & 8 != 0 }

    /// The type in lower case, such as `text/plain`.
    var type: String {
        let type = headers.first { $0.name == "content-type" }?.value.prefix { $0 != ";" }.trimmed.lowercased()
        return type.flatMap { $0.isEmpty ? nil : $0 } ?? (isInDigest ? "message/rfc822" : "text/plain")
    }

    var fileName: String? {
        parameter("filename", of: "content-disposition") ?? parameter("name", of: "content-type")
    }

    var isAttachment: Bool {
        headers.first { $0.name == "content-disposition" }?.value.lowercased().hasPrefix("attachment") ?? false
    }

    /// Nil if the mail names no encoding that is known here.
    var encoding: TextEncoding? {
        parameter("charset", of: "content-type").flatMap { TextEncoding(declared: $0) }
    }

    /// The body without its transfer encoding.
    var content: [UInt8] {
        switch headers.first(where: { $0.name == "content-transfer-encoding" })?.value.lowercased() {
        case "base64":
            // A mailing list may have added its footer, or the text is not encoded at all.
            let lines = body.split(separator: 0x0A).prefix { line in
                let signs = line.drop { $0 <= 0x20 }.reversed().drop { $0 <= 0x20 }
                return signs.count { !$0.isBase64Digit && $0 != UInt8(ascii: "=") } * 16 <= signs.count
            }
            let bytes = Self.base64(lines.joined())
            return bytes.isEmpty ? Array(body) : bytes
        case "quoted-printable": return Self.unquoted(body, underscoreIsSpace: false)
        default: return Array(body)
        }
    }

    /// The content without the line ends that a sender has put within words (RFC 3676).
    var unwrappedContent: [UInt8] {
        guard parameter("delsp", of: "content-type")?.lowercased() == "yes" else { return content }
        return content.replacing(" \r\n".utf8, with: []).replacing(" \n".utf8, with: [])
    }

    /// The parts of a body whose type begins with `multipart/`.
    var parts: [MailPart] {
        guard let boundary = parameter("boundary", of: "content-type"), !boundary.isEmpty else { return [] }
        let mark = Array("--\(boundary)".utf8)
        var parts: [MailPart] = []
        let isDigest: Bool = type == "multipart/digest"
        var start: Int?
        var place = body.startIndex
        while place < body.endIndex {
            let line = body[place...].prefix { $0 != 0x0A }
            // A part within this one may have a boundary that begins with the same letters.
            let end =
                line.starts(with: mark) ? String(decoding: line.dropFirst(mark.count), as: UTF8.self).trimmed : nil
            if end == "" || end == "--" {
                if let start { parts.append(MailPart(body[start..<max(start, place - 1)], isInDigest: isDigest)) }
                start = min(line.endIndex + 1, body.endIndex)
                if end == "--" { return parts }
            }
            place = line.endIndex + 1
        }
        // A mail that was cut off has no last boundary.
        if let start { parts.append(MailPart(body[start...], isInDigest: isDigest)) }
        return parts
    }

    /// A value behind a header's first semicolon. Long ones are numbered, and may name their encoding (RFC 2231).
    private func parameter(_ wanted: String, of header: String) -> String? {
        guard let value = headers.first(where: { $0.name == header })?.value else { return nil }
        var whole: [UInt8] = []
        var charset: String = "utf-8"
        for match in value.matches(of: /;\s*([A-Za-z0-9\-]+)(\*[0-9]*\*?)?\s*=\s*("(?:[^"\\]|\\.)*"|[^;\s]*)/) {
            guard match.output.1.lowercased() == wanted else { continue }
            var text = String(match.output.3)
            if text.first == "\"" { text = String(text.dropFirst().dropLast()).replacing(/\\(.)/) { $0.output.1 } }
            guard let star = match.output.2 else { return Self.decodingWords(of: text) }
            guard star.last == "*" else {
                whole += text.utf8
                continue
            }
            let pieces = text.split(separator: "'", maxSplits: 2, omittingEmptySubsequences: false)
            if whole.isEmpty, pieces.count == 3 { (charset, text) = (String(pieces[0]), String(pieces[2])) }
            whole += Self.unquoted(
                ArraySlice(text.replacing("=", with: "%3D").replacing("%", with: "=").utf8), underscoreIsSpace: false)
        }
        return whole.isEmpty ? nil : Self.text(whole, in: charset)
    }

    private static func text(_ bytes: [UInt8], in charset: String) -> String {
        // Scripts label UTF-8 as Latin-1 by default, but programs that say 1252 mean it.
        if charset.hasSuffix("1252") { return TextEncoding.western.text(bytes) }
        return TextEncoding(of: bytes, declared: TextEncoding(declared: charset)).text(bytes)
    }

    private static func decodingWords(of text: String) -> String {
        guard text.contains("=?") else { return text }
        var (decoded, end): (String, String.Index) = ("", text.startIndex)
        // Neighbouring words are decoded together, because some programs divide a character between them.
        var (bytes, charset): ([UInt8], String) = ([], "")
        for match in text.matches(of: /=\?([^?\s]+)\?([BbQq])\?([^?]*)\?=/) {
            let gap: Substring = text[end..<match.range.lowerBound]
            let name: String = match.output.1.prefix { $0 != "*" }.lowercased()
            // White space between two encoded words is not a part of the text.
            let isNeighbour: Bool = gap.allSatisfy(\.isWhitespace)
            if !isNeighbour || name != charset {
                decoded += Self.text(bytes, in: charset) + (isNeighbour ? "" : gap)
                (bytes, charset) = ([], name)
            }
            let coded: ArraySlice<UInt8> = ArraySlice(match.output.3.utf8)
            bytes +=
                match.output.2.lowercased() == "b"
                ? base64(coded) : unquoted(coded, underscoreIsSpace: true)
            end = match.range.upperBound
        }
        return decoded + Self.text(bytes, in: charset) + text[end...]
    }

    /// Foundation wants one padded piece, but mails have several, or no padding.
    private static func base64(_ coded: some Sequence<UInt8>) -> [UInt8] {
        coded.split(separator: UInt8(ascii: "=")).flatMap { piece in
            var digits = Data(piece.filter(\.isBase64Digit))
            // One digit is less than a byte.
            if digits.count % 4 == 1 { digits.removeLast() }
            return Data(base64Encoded: digits + repeatElement(UInt8(ascii: "="), count: -digits.count & 3)) ?? Data()
        }
    }

    private static func unquoted(_ bytes: ArraySlice<UInt8>, underscoreIsSpace: Bool) -> [UInt8] {
        var text: [UInt8] = []
        var place = bytes.startIndex
        while place < bytes.endIndex {
            let byte = bytes[place]
            place += 1
            guard byte == UInt8(ascii: "=") else {
                text.append(underscoreIsSpace && byte == UInt8(ascii: "_") ? 0x20 : byte)
                continue
            }
            let rest = bytes[place...]
            let digits = String(decoding: rest.prefix(2), as: UTF8.self)
            // Not a sign and one digit, which Swift also takes for a number.
            if rest.count > 1, digits.allSatisfy(\.isHexDigit), let code = UInt8(digits, radix: 16) {
                text.append(code)
                place += 2
            } else if rest.prefix(2).contains(0x0A) {
                // A line that ends with = continues on the next one.
                place = (rest.firstIndex(of: 0x0A) ?? place) + 1
            } else {
                text.append(byte)
            }
        }
        return text
    }
}

extension UInt8 {
    fileprivate var isBase64Digit: Bool { isASCIIWord || self == UInt8(ascii: "+") || self == UInt8(ascii: "/") }
}
