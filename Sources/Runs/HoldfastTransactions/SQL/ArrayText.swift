/// Reads an array as PostgreSQL writes it, such as `{a,"b,c",NULL}`.
enum ArrayText {
    struct Element {
        let text: String?
        /// Whether this is a row of an array with several dimensions.
        var isArray: Bool = false
    }

    /// Nil if the text is no array.
    static func elements(of text: String) -> [Element]? {
        var bytes = Array(text.utf8)[...]
        // An array that does not begin at 1 has its bounds in front.
        if bytes.first == UInt8(ascii: "[") { bytes = bytes.drop { $0 != UInt8(ascii: "=") }.dropFirst() }
        guard bytes.popFirst() == UInt8(ascii: "{"), bytes.popLast() == UInt8(ascii: "}") else { return nil }
        var depth = 0
        var isQuoted = false
        var isEscaped = false
        let parts = bytes.split { byte in
            switch Unicode.Scalar(byte) {
            case _ where isEscaped: isEscaped = false
            case "\\": isEscaped = true
            case "\"": isQuoted.toggle()
            case "{" where !isQuoted: depth += 1
            case "}" where !isQuoted: depth -= 1
            case ",": return !isQuoted && depth == 0
            default: break
            }
            return false
        }
        return depth == 0 && !isQuoted ? parts.map(element) : nil
    }

    private static func element(_ bytes: ArraySlice<UInt8>) -> Element {
        guard bytes.first == UInt8(ascii: "\"") else {
            let text = String(decoding: bytes, as: UTF8.self)
            return Element(text: text == "NULL" ? nil : text, isArray: bytes.first == UInt8(ascii: "{"))
        }
        var rest = bytes.dropFirst().dropLast()
        var plain: [UInt8] = []
        while let byte = rest.popFirst() { plain.append(byte == UInt8(ascii: "\\") ? rest.popFirst() ?? byte : byte) }
        return Element(text: String(decoding: plain, as: UTF8.self))
    }
}
