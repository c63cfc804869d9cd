/// Writes values from the wire as a story shows them.
enum WireText {
    private static let longestValue: Int = 80

    /// Nil if the bytes are no text.
    static func text(_ bytes: [UInt8]) -> String? {
        guard !bytes.prefix(longestValue).contains(where: { $0 < 32 && $0 != 9 && $0 != 10 && $0 != 13 }),
            let text = String(validating: bytes, as: UTF8.self)
        else { return nil }
        return bytes.count > longestValue ? text.prefix(longestValue) + "…" : text
    }

    static func hexadecimal(_ bytes: [UInt8]) -> String {
        let digits: [String] = bytes.prefix(16).map { ($0 < 16 ? "0" : "") + String($0, radix: 16) }
        return "\\x" + digits.joined() + (bytes.count > 16 ? "…" : "")
    }

    /// A parameter or a column of PostgreSQL. The types of binary values are not followed, so their size must tell.
    static func value(_ bytes: [UInt8]) -> String {
        guard [1, 2, 4, 8].contains(bytes.count), bytes[0] == 0 || bytes[0] == 255 || bytes.count <= 2 && bytes[0] < 32
        else { return text(bytes) ?? hexadecimal(bytes) }
        return String(bytes.dropFirst().reduce(Int64(Int8(bitPattern: bytes[0]))) { $0 << 8 | Int64($1) })
    }

    /// A statement without its numbers and quoted strings.
    static func signature(ofSQL sql: String) -> String {
        var isQuoted: Bool = false
        let kept: [UInt8] = sql.utf8.prefix(2000).filter { byte in
            if byte == UInt8(ascii: "'") { isQuoted.toggle() }
            return !isQuoted && (byte < UInt8(ascii: "0") || byte > UInt8(ascii: "9"))
        }
        return String(decoding: kept, as: UTF8.self)
    }
}
