/// Finds the first mistake in a text that should be JSON (RFC 8259). Foundation's decoder only says that there is one.
package struct JSONSyntax {
    private static let deepest = 512

    private let text: String
    private var rest: Substring.UTF8View

    private init(_ text: String) {
        self.text = text
        rest = text[...].utf8
    }

    /// - Throws: ``TextError`` with the position of the mistake.
    package static func check(_ text: String) throws(TextError) {
        var syntax = JSONSyntax(text)
        try syntax.value(level: 1)
        if syntax.next() != nil { throw syntax.expected("the end of the text") }
    }

    private mutating func value(level: Int) throws(TextError) {
        if level > Self.deepest { throw TextError(after: before, "more than \(Self.deepest) nested levels") }
        switch next() {
        case UInt8(ascii: "{"):
            try list(to: "}") { syntax throws(TextError) in
                guard syntax.next() == UInt8(ascii: "\"") else { throw syntax.expected("a name in double quotes") }
                try syntax.string()
                guard syntax.take(":") else { throw syntax.expected("':'") }
                try syntax.value(level: level + 1)
            }
        case UInt8(ascii: "["):
            try list(to: "]") { syntax throws(TextError) in try syntax.value(level: level + 1) }
        case UInt8(ascii: "\""): try string()
        default: try word()
        }
    }

    private mutating func list(
        to end: Unicode.Scalar, _ element: (inout Self) throws(TextError) -> Void
    ) throws(TextError) {
        rest.removeFirst()
        if take(end) { return }
        repeat { try element(&self) } while take(",")
        if !take(end) { throw expected("',' or '\(end)'") }
    }

    private mutating func string() throws(TextError) {
        let start = before
        rest.removeFirst()
        while let byte = rest.first, byte != UInt8(ascii: "\"") {
            if byte < 0x20 { throw TextError(after: before, "a line end or a tab in a string; write \\n or \\t") }
            if byte == UInt8(ascii: "\\"), !startsWithEscape {
                throw TextError(after: before, "a backslash that begins no escape; write \\\\ for a backslash")
            }
            rest = rest.dropFirst(byte == UInt8(ascii: "\\") ? 2 : 1)
        }
        if rest.isEmpty { throw TextError(after: start, "a string without an end") }
        rest.removeFirst()
    }

    private var startsWithEscape: Bool {
        guard let kind = rest.dropFirst().first else { return false }
        if kind != UInt8(ascii: "u") { return "\"\\/bfnrt".utf8.contains(kind) }
        let digits = Substring(rest.dropFirst(2).prefix(4))
        return digits.utf8.count == 4 && digits.allSatisfy(\.isHexDigit)
    }

    /// A number, `true`, `false` or `null`.
    private mutating func word() throws(TextError) {
        let word = Substring(rest).prefix { $0.isLetter || $0.isNumber || "+-._".contains($0) }
        guard ["true", "false", "null"].contains(word) || Self.isNumber(word) else { throw expected("a value") }
        if Double(word)?.isInfinite == true { throw TextError(after: before, "a number beyond 1.8e308") }
        rest = text[word.endIndex...].utf8
    }

    /// Swift reads more forms than JSON has: `+1`, `01`, `.5`, `1.`, `0x1`, `inf`.
    private static func isNumber(_ word: Substring) -> Bool {
        let digits = word.first == "-" ? word.dropFirst() : word
        let whole = digits.prefix { "0123456789".contains($0) }
        let rest = digits[whole.endIndex...]
        let isWhole = whole == "0" || !whole.isEmpty && whole.first != "0"
        let hasFraction = rest.first != "." || rest.dropFirst().first.map { "0123456789".contains($0) } == true
        return isWhole && hasFraction && rest.first?.lowercased() != "x" && Double(word) != nil
    }

    private var before: Substring { text[..<rest.startIndex] }

    /// The next byte that is not white space.
    private mutating func next() -> UInt8? {
        rest = rest.drop { [0x20, 0x09, 0x0A, 0x0D].contains($0) }
        return rest.first
    }

    private mutating func take(_ sign: Unicode.Scalar) -> Bool {
        guard next() == UInt8(ascii: sign) else { return false }
        rest.removeFirst()
        return true
    }

    private func expected(_ what: String) -> TextError {
        let found = Substring(rest).prefix { !$0.isWhitespace && !",:[]{}".contains($0) }
        let shown = found.isEmpty ? Substring(rest).prefix(1) : found.prefix(20)
        return TextError(after: before, "\(what) is expected, not \(shown.isEmpty ? "the end of the text" : shown)")
    }
}
