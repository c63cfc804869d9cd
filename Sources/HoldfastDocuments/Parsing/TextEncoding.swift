/// How the characters of a text are written as bytes.
enum TextEncoding: Sendable, Hashable {
    /// UTF-8. Bytes that are not UTF-8 count as Windows-1252, which also reads Latin-1. So texts of Western Europe
    /// need no guess, and logs that mix both are read as they were meant.
    case utf8
    /// Any other encoding that iconv(3) knows, by its name.
    case named(String)

    /// What a declaration such as `charset=iso-8859-1` means. Programs say so where they mean Windows-1252.
    init(declared name: String) {
        switch name.lowercased() {
        case "utf-8", "utf8", "us-ascii", "ascii", "iso-8859-1", "latin1", "windows-1252", "cp1252":
            self = .utf8
        case "gb2312", "gbk", "x-gbk": self = .named("GB18030")
        case "shift_jis", "x-sjis", "sjis": self = .named("CP932")
        case "ks_c_5601-1987", "euc-kr": self = .named("CP949")
        case "utf-16": self = .named("UTF-16LE")
        default: self = .named(name)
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
            // Each text has some spaces or line ends, and no text has U+0000.
            if zeros.0 == 0, zeros.1 * 20 > pairs {
                self = .named("UTF-16LE")
            } else if zeros.1 == 0, zeros.0 * 20 > pairs {
                self = .named("UTF-16BE")
            } else {
                return nil
            }
        }
    }

    /// The encoding that an HTML or XML file names in its first kilobytes. Nil if it names none that is known here.
    static func declared(in head: [UInt8]) -> TextEncoding? {
        let text = String(decoding: head.prefix(4096).map { $0 < 0x80 ? $0 : UInt8(ascii: "?") }, as: UTF8.self)
        guard let found = text.firstMatch(of: /(?i)(?:charset|encoding)\s*=\s*["']?\s*([a-z0-9_:.\-]{3,40})/) else {
            return nil
        }
        let encoding = TextEncoding(declared: String(found.output.1))
        return encoding.isKnown ? encoding : nil
    }

    /// Whether the bytes are UTF-8, except for a character that is cut off at their end.
    static func isUTF8(_ bytes: [UInt8]) -> Bool {
        String(validating: bytes.dropLast(UTF8Repair.cutOff(bytes)), as: UTF8.self) != nil
    }
}
