/// How the characters of a text are written as bytes.
enum TextEncoding: Sendable, Hashable {
    /// UTF-8. Bytes that are not UTF-8 count as Windows-1252, which also reads Latin-1. So texts of Western Europe
    /// need no guess, and logs that mix both are read as they were meant.
    case utf8
    /// Any other encoding that iconv(3) knows, by its name.
    case named(String)

    /// ISO-2022-JP with the half-width kana and the signs, such as ①, that Outlook writes in it.
    static let japanese: TextEncoding = .named("ISO-2022-JP-3")

    /// What a declaration such as `charset=iso-8859-1` means. Programs say so where they mean Windows-1252.
    init(declared name: String) {
        switch name.lowercased().filter({ $0 != "-" && $0 != "_" }) {
        case "utf8", "usascii", "ascii", "ansix3.41968", "iso88591", "latin1", "windows1252", "cp1252": self = .utf8
        case "gb2312", "gbk", "xgbk": self = .named("GB18030")
        case "shiftjis", "xsjis", "sjis": self = .named("CP932")
        case "ksc56011987", "euckr": self = .named("CP949")
        case "eucjp", "xeucjp": self = .named("EUC-JP-MS")
        case "iso88599", "latin5": self = .named("CP1254")
        case "tis620", "iso885911": self = .named("CP874")
        case "xmacroman": self = .named("MACINTOSH")
        case "xmaccyrillic": self = .named("MAC-CYRILLIC")
        case "iso88598i": self = .named("ISO-8859-8")
        case "unicode11utf7": self = .named("UTF-7")
        case "iso2022jp": self = .japanese
        case "utf16": self = .named("UTF-16LE")
        default: self = .named(name)
        }
    }

    /// Corrects a guess of uchardet, which often takes Windows-1252 for one of the rare encodings of Latin letters.
    init(guessed name: String) {
        switch name {
        case "MAC-CENTRALEUROPE", "IBM852", "IBM865", "ISO-8859-3", "ISO-8859-4", "ISO-8859-10", "ISO-8859-15":
            self = .utf8
        // Romanian.
        case "ISO-8859-16": self = .named("CP1250")
        case "ISO-8859-13": self = .named("CP1257")
        default: self.init(declared: name)
        }
    }

    /// A declaration may be wrong, but other encodings hardly ever look like characters of UTF-8 beyond ASCII.
    func corrected(for bytes: [UInt8]) -> TextEncoding {
        bytes.dropLast(UTF8Repair.cutOff(bytes)).contains { $0 >= 0x80 } && Self.isUTF8(bytes) ? .utf8 : self
    }

    /// Whether this machine can read it.
    var isKnown: Bool { (try? TextDecoder(self)) != nil }

    /// What the first bytes say: a byte-order mark, or the zero bytes of ASCII characters in UTF-16. Nil if they are
    /// in one of the many encodings with a byte for a letter, or in none.
    init?(markOf head: [UInt8]) {
        switch (
            head.first ?? 0, head.dropFirst().first ?? 0, head.dropFirst(2).first ?? 1, head.dropFirst(3).first ?? 1
        ) {
        case (0xEF, 0xBB, 0xBF, _): self = .utf8
        case (0xFF, 0xFE, 0, 0): self = .named("UTF-32LE")
        case (0, 0, 0xFE, 0xFF): self = .named("UTF-32BE")
        case (0xFF, 0xFE, _, _): self = .named("UTF-16LE")
        case (0xFE, 0xFF, _, _): self = .named("UTF-16BE")
        default:
            let pairs = head.count / 2
            let zeros = (0..<pairs).reduce(into: (0, 0)) { zeros, pair in
                if head[2 * pair] == 0 { zeros.0 += 1 }
                if head[2 * pair + 1] == 0 { zeros.1 += 1 }
            }
            // Each text has some spaces or line ends. Few characters, such as 一, have a zero in the other byte.
            if Self.isUTF32(head, highest: 3, next: 2) {
                self = .named("UTF-32LE")
            } else if Self.isUTF32(head, highest: 0, next: 1) {
                self = .named("UTF-32BE")
            } else if Self.hasNUL(head) {
                return nil
            } else if zeros.0 * 2 < zeros.1, zeros.1 * 20 > pairs {
                self = .named("UTF-16LE")
            } else if zeros.1 * 2 < zeros.0, zeros.0 * 20 > pairs {
                self = .named("UTF-16BE")
            } else {
                return nil
            }
        }
    }

    /// - Parameters:
    ///   - highest: The place of a character's highest byte.
    ///   - next: The place of its plane.
    private static func isUTF32(_ head: [UInt8], highest: Int, next: Int) -> Bool {
        head.count >= 8 && head.count.isMultiple(of: 4)
            && stride(from: 0, to: head.count, by: 4).allSatisfy {
                head[$0 + highest] == 0 && head[$0 + next] <= 2 && head[$0..<$0 + 4] != [0, 0, 0, 0]
            }
    }

    /// No text in UTF-16 has U+0000.
    private static func hasNUL(_ head: [UInt8]) -> Bool {
        (0..<head.count / 2).contains { head[2 * $0] == 0 && head[2 * $0 + 1] == 0 }
    }

    /// The encoding that a page, an XML file or a script names in its first 64 KiB. Nil if it names none that is
    /// known here.
    /// - Parameter isPage: Whether the text is read as HTML.
    static func declared(in head: [UInt8], isPage: Bool) -> TextEncoding? {
        let text = String(
            decoding: head.prefix(ByteSource.pieceSize).map { $0 < 0x80 ? $0 : UInt8(ascii: "?") }, as: UTF8.self)
        // Logs and manuals quote declarations, so each counts only in its own place.
        let place: Range<String.Index>? =
            text.prefixMatch(of: /(?i)\s*<\?xml[^<>]*encoding/)?.range
            ?? text.prefix(300).prefixMatch(of: /(?:.*\R)?.*-\*-.{0,40}coding/)?.range
            ?? (isPage ? metaCharset(in: text) : nil)
        guard let place, let name = text[place.upperBound...].prefixMatch(of: /\s*[=:]\s*["']?\s*([\w:.\-]{3,40})/)?.1
        else { return nil }
        // A text in UTF-16 could not have said so in ASCII.
        if name.contains(/(?i)^(utf-?(16|32)|unicode$)/) { return nil }
        let encoding = TextEncoding(declared: String(name))
        return encoding.isKnown ? encoding : nil
    }

    /// The start of a page's declaration, outside comments.
    private static func metaCharset(in text: String) -> Range<String.Index>? {
        var rest: Substring = text[...]
        while let match = rest.firstMatch(of: /(?i)<!--|<meta[^<>]*charset/) {
            guard match.output == "<!--" else { return match.range }
            rest = rest[match.range.upperBound...]
            guard let end = rest.firstRange(of: "-->") else { return rest.firstRange(of: /(?i)<meta[^<>]*charset/) }
            rest = rest[end.upperBound...]
        }
        return nil
    }

    /// Whether the bytes are UTF-8, except for a character that is cut off at their end.
    static func isUTF8(_ bytes: [UInt8]) -> Bool {
        String(validating: bytes.dropLast(UTF8Repair.cutOff(bytes)), as: UTF8.self) != nil
    }
}
