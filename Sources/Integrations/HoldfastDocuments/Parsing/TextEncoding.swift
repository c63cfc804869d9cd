/// How the characters of a text are written as bytes.
struct TextEncoding: Sendable, Hashable {
    static let utf8 = TextEncoding(name: "UTF-8")
    /// Windows-1252, which also reads Latin-1.
    static let western = TextEncoding(name: "CP1252")
    /// ISO-2022-JP with the half-width kana and the signs, such as ①, that Outlook writes in it.
    static let japanese = TextEncoding(name: "ISO-2022-JP-3")

    /// The name for iconv.
    let name: String
    /// A remark for the user, if the encoding is a guess.
    var remark: String?

    /// Nil for UTF-8 and Latin-1, which servers and mail programs declare for files that they have not looked at.
    var unlessDefault: TextEncoding? { self == .utf8 || self == .western ? nil : self }

    func text(_ bytes: some Sequence<UInt8>) -> String {
        String(decoding: (try? TextDecoder(self))?.decode(Array(bytes), isLast: true) ?? Array(bytes), as: UTF8.self)
    }
}

extension TextEncoding {
    /// Reads a declaration such as `charset=iso-8859-1`. Programs often name a subset of the encoding that they write,
    /// so this chooses the larger one. It returns nil if iconv does not know the encoding.
    init?(declared label: some StringProtocol) {
        switch label.lowercased().filter({ $0 != "-" && $0 != "_" }) {
        case "": return nil
        case "utf8", "usascii", "ascii", "ansix3.41968", "cp65001": self = .utf8
        case "iso88591", "latin1", "windows1252", "cp1252": self = .western
        case "gb2312", "gbk", "xgbk": self.init(name: "GB18030")
        case "shiftjis", "xsjis", "sjis": self.init(name: "CP932")
        case "ksc56011987", "euckr": self.init(name: "CP949")
        case "eucjp", "xeucjp": self.init(name: "EUC-JP-MS")
        case "iso88599", "latin5": self.init(name: "CP1254")
        case "tis620", "iso885911": self.init(name: "CP874")
        case "xmacroman", "cp10000": self.init(name: "MACINTOSH")
        case "xmaccyrillic": self.init(name: "MAC-CYRILLIC")
        case "iso88598i": self.init(name: "ISO-8859-8")
        case "unicode11utf7": self.init(name: "UTF-7")
        case "iso2022jp": self = .japanese
        case "utf16": self.init(name: "UTF-16LE")
        default: self.init(name: String(label))
        }
        if (try? TextDecoder(self)) == nil { return nil }
    }

    /// Recognises the encoding by a byte-order mark, or by the zero bytes that ASCII characters have in UTF-16.
    init?(markOf head: [UInt8], countsZeros: Bool = true) {
        let marks: KeyValuePairs<String, [UInt8]> = [
            "UTF-8": [0xEF, 0xBB, 0xBF], "UTF-32LE": [0xFF, 0xFE, 0, 0], "UTF-32BE": [0, 0, 0xFE, 0xFF],
            "UTF-16LE": [0xFF, 0xFE], "UTF-16BE": [0xFE, 0xFF],
        ]
        if let mark = marks.first(where: { head.starts(with: $0.value) }) {
            self.init(name: mark.key)
            return
        }
        // Each text has some spaces or line ends, and none has U+0000.
        let zeros = head.indices.filter { head[$0] == 0 }
        let hasNUL = zeros.contains { $0 % 2 == 1 && head[$0 - 1] == 0 }
        guard countsZeros, zeros.count * 40 > head.count, !hasNUL else { return nil }
        let odd = zeros.count { $0 % 2 == 1 }
        guard odd * 3 < zeros.count || odd * 3 > zeros.count * 2 else { return nil }
        self.init(name: odd * 2 > zeros.count ? "UTF-16LE" : "UTF-16BE")
    }
}
