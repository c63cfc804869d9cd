/// A mistake in a text that somebody saved or typed, and its position.
package struct TextError: Error, Sendable, Hashable, CustomStringConvertible {
    /// Counted from 1, like the column.
    package let line: Int
    package let column: Int
    package let reason: String

    package var description: String { "line \(line), column \(column): \(reason)" }

    /// - Parameter before: The text in front of the mistake.
    package init(after before: some StringProtocol, _ reason: String) {
        // Swift sees CR LF as one character, which is a line end like LF or CR alone.
        let lines = before.split(omittingEmptySubsequences: false) { $0 == "\n" || $0 == "\r\n" || $0 == "\r" }
        line = lines.count
        column = (lines.last?.count ?? 0) + 1
        self.reason = reason
    }
}

extension String {
    /// Reads the text of a file, an argument or a variable, as people and their programs save it: UTF-8 or UTF-16, with
    /// or without a byte-order mark. The mark is not a part of the result.
    ///
    /// - Throws: ``TextError`` for another encoding. Replaced characters would be stored and found much later.
    package init(given bytes: some Collection<UInt8>) throws(TextError) {
        var text: String
        // UTF-16 without a mark shows itself by a zero byte: texts for programs begin with an ASCII character.
        switch (bytes.first ?? 1, bytes.dropFirst().first ?? 1) {
        case (0xFF, 0xFE), (1..., 0): text = try Self.utf16(bytes, low: 0, high: 1)
        case (0xFE, 0xFF), (0, 1...): text = try Self.utf16(bytes, low: 1, high: 0)
        default: text = try Self.decoded(bytes, UTF8.self, "UTF-8")
        }
        if text.unicodeScalars.first == "\u{FEFF}" { text.unicodeScalars.removeFirst() }
        if let zero = text.utf8.firstIndex(of: 0) {
            throw TextError(after: text[..<zero], "a zero byte, so this is not text in UTF-8; save it as UTF-8")
        }
        self = text
    }

    /// - Parameters:
    ///   - low: The place of the lower byte in each pair.
    ///   - high: The place of the higher byte.
    private static func utf16(
        _ bytes: some Collection<UInt8>, low: Int, high: Int
    ) throws(TextError) -> String {
        let bytes = Array(bytes)
        let units = stride(from: 0, to: bytes.count - 1, by: 2).map { pair in
            UInt16(bytes[pair + high]) << 8 | UInt16(bytes[pair + low])
        }
        let text = try decoded(units, UTF16.self, "UTF-16")
        if !bytes.count.isMultiple(of: 2) { throw TextError(after: text, "the UTF-16 text ends within a character") }
        return text
    }

    private static func decoded<Codec: UnicodeCodec>(
        _ units: some Collection<Codec.CodeUnit>, _ codec: Codec.Type, _ name: String
    ) throws(TextError) -> String {
        if let text = String(validating: units, as: codec) { return text }
        var before = ""
        var decoder = codec.init()
        var rest = units.makeIterator()
        while case .scalarValue(let scalar) = decoder.decode(&rest) { before.unicodeScalars.append(scalar) }
        throw TextError(after: before, "a character that is not \(name); save the text as UTF-8")
    }
}
