import Foundation

/// A mail, or a part of one: headers and a body (RFC 5322, RFC 2045).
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
        let first: String? =
            type.hasPrefix("multipart/")
            ? UTF8Repair.text(body.prefix(4096)).firstMatch(of: /(?i)charset="?([\w.:-]+)/).map { String($0.1) } : nil
        guard case .named(let name)? = encoding ?? first.map({ TextEncoding(declared: $0) }),
            !name.uppercased().hasPrefix("UTF"),
            let decoder = try? TextDecoder(.named(name))
        else { return }
        let lines: [[UInt8]] = head.split(separator: 0x0A).map {
            Self.isRaw($0) ? decoder.decode(Array($0), isLast: true) : Array($0)
        }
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
            let text = UTF8Repair.text(line.last == 0x0D ? line.dropLast() : line)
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
        let named = parameter("charset", of: "content-type").map { TextEncoding(declared: $0) }
        return named?.isKnown == true ? named : nil
    }

    /// The body without its transfer encoding.
    var content: [UInt8] {
        switch headers.first(where: { $0.name == "content-transfer-encoding" })?.value.lowercased() {
        case "base64":
            return MailBase64.decoded(body)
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
        if charset.hasSuffix("1252") { return UTF8Repair.western(bytes) }
        guard !charset.isEmpty, let decoder = try? TextDecoder(TextEncoding(declared: charset)) else {
            return UTF8Repair.text(bytes)
        }
        return String(decoding: decoder.decode(bytes, isLast: true), as: UTF8.self)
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
                ? MailBase64.decoded(coded.filter { $0 != 0x20 }[...]) : unquoted(coded, underscoreIsSpace: true)
            end = match.range.upperBound
        }
        return decoded + Self.text(bytes, in: charset) + text[end...]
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
