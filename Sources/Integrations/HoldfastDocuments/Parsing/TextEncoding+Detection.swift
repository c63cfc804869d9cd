import CFileFormats

extension TextEncoding {
    /// With fewer bytes beyond ASCII, uchardet's guess is worse than the most frequent case.
    private static let fewestToGuess = 8

    /// The encoding of a text: what it is marked or declared to be, or else what uchardet guesses.
    /// - Parameters:
    ///   - declared: The encoding that a mail or a server has declared for the text.
    ///   - isPage: Whether the text is read as HTML.
    init(of bytes: [UInt8], declared: TextEncoding? = nil, isPage: Bool = false) {
        if let marked = TextEncoding(markOf: Array(bytes.prefix(ByteSource.pieceSize)), countsZeros: declared == nil) {
            self = marked
        } else if Self.isUTF8(bytes) {
            // A declaration may be wrong, but other encodings hardly ever look like UTF-8 beyond ASCII.
            self = bytes.contains { $0 >= 0x80 } ? .utf8 : declared ?? .utf8
        } else if let named = declared ?? Self.declaration(in: bytes, isPage: isPage), named != .utf8 {
            self = named
        } else {
            self = (1..<Self.fewestToGuess).contains(bytes.count { $0 >= 0x80 }) ? .western : Self.guess(bytes)
        }
    }

    /// The first piece of a text, and later ones if that is ASCII, as in a long log or a page with a picture.
    static func sample(of source: ByteSource) async throws -> [UInt8] {
        var sample: [UInt8] = []
        var foreign = 0
        while foreign < fewestToGuess, let piece = try await source.next() {
            try Task.checkCancellation()
            let found = piece.count { $0 >= 0x80 }
            if sample.isEmpty || found > 0 { sample += piece }
            foreign += found
        }
        return sample
    }

    /// Most characters decide, because a sample may end within one, and a log may have stray bytes. ISO 2022 has only
    /// bytes of ASCII.
    static func isUTF8(_ bytes: [UInt8]) -> Bool {
        if String(validating: bytes, as: UTF8.self) != nil {
            return !bytes.contains("\u{1B}$".utf8) || bytes.contains { $0 >= 0x80 }
        }
        let foreign = String(decoding: bytes, as: UTF8.self).unicodeScalars.lazy.filter { !$0.isASCII }
        return foreign.count { $0 == "\u{FFFD}" } * 2 < foreign.count
    }

    /// Logs and manuals quote declarations, so each counts only in its own place.
    private static func declaration(in bytes: [UInt8], isPage: Bool) -> TextEncoding? {
        let text = String(decoding: bytes.prefix(ByteSource.pieceSize), as: UTF8.self)
        let tags = isPage ? text.matches(of: /(?is)<!--.*?(?:-->|\z)|<meta[^<>]*charset/) : []
        let place =
            text.prefix(300).prefixMatch(of: /(?i)\s*<\?xml[^<>]*encoding|(?:.*\R)?.*-\*-.{0,40}coding/)
            ?? tags.first { !$0.output.hasPrefix("<!") }
        // A text in UTF-16 could not have said so in ASCII.
        let name = /(?i)\s*[=:]\s*["']?\s*(?!utf-?(?:16|32)|unicode)([\w:.\-]{3,40})/
        return place.flatMap { text[$0.range.upperBound...].prefixMatch(of: name) }.flatMap { .init(declared: $0.1) }
    }

    private static func guess(_ bytes: [UInt8]) -> TextEncoding {
        let detector = uchardet_new()
        defer { uchardet_delete(detector) }
        uchardet_handle_data(detector, bytes.map(CChar.init(bitPattern:)), bytes.count)
        uchardet_data_end(detector)
        let name = String(cString: uchardet_get_charset(detector))
        let known = TextEncoding(declared: likelier[name] ?? name)
        if known == .western { return .western }
        let guess = known ?? .western
        return TextEncoding(
            name: guess.name,
            remark: "its encoding was guessed to be \(guess.name): if letters are wrong, save it as UTF-8")
    }

    /// uchardet often takes the encodings of Windows for these rare ones.
    private static let likelier = [
        "MAC-CENTRALEUROPE": "CP1252", "IBM852": "CP1252", "IBM865": "CP1252", "ISO-8859-3": "CP1252",
        "ISO-8859-4": "CP1252", "ISO-8859-10": "CP1252", "ISO-8859-15": "CP1252", "ISO-8859-16": "CP1250",
        "ISO-8859-13": "CP1257",
    ]
}
