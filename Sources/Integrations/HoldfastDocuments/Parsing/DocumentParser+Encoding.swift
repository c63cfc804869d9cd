extension DocumentParser {
    /// The encoding in which a text is read.
    struct Choice {
        enum Ground { case known, guessed, unknown }

        let encoding: TextEncoding
        var ground: Ground = .known

        /// Call this before a text is read. A mail or an RTF file may name encodings within itself.
        /// - Returns: a remark if the encoding is a guess, which can be wrong.
        func confirm() throws(DocumentError) -> String? {
            if ground == .unknown {
                throw DocumentError(
                    .missingProgram,
                    "its text is not UTF-8: install uchardet, which recognises encodings, or save it as UTF-8")
            }
            guard ground == .guessed, case .named(let name) = encoding else { return nil }
            return "its encoding was guessed to be \(name): if letters are wrong, save it as UTF-8"
        }
    }

    /// With fewer bytes beyond ASCII, a guess is worse than the most frequent case.
    private static let fewestToGuess: Int = 8

    /// - Returns: nil if the bytes are no text.
    func encoding(of head: [UInt8], isPage: Bool, declared: TextEncoding? = nil) async throws -> Choice? {
        if let marked = TextEncoding(markOf: head) { return Choice(encoding: marked) }
        // Mail programs declare ASCII or UTF-8 for files that they have not looked at.
        if let declared, declared != .utf8 { return Choice(encoding: declared.corrected(for: head)) }
        if head.contains(0) {
            // Logs have zeros where a machine has crashed, and exports where fields have a fixed width.
            let isText: Bool = !head.contains { (0x01...0x08).contains($0) || (0x0E...0x1A).contains($0) }
            return isText && TextEncoding.isUTF8(head) ? Choice(encoding: .utf8) : nil
        }
        // Some encodings of Asia have no bytes above 0x7F, but escape characters.
        if head.contains(0x1B), head.allSatisfy({ $0 < 0x80 }) {
            if case .named(let name)? = TextEncoding.declared(in: head, isPage: isPage),
                name.lowercased().hasPrefix("iso-2022")
            {
                return Choice(encoding: .named(name))
            }
            if head.contains("\u{1B}$B".utf8) { return Choice(encoding: .japanese) }
        }
        return try await encoding(ofSample: head, after: head, isPage: isPage)
    }

    /// Looks further if the head of a text tells nothing, as in a long log or a page that begins with a picture.
    func revised(_ choice: Choice?, ofText path: String, head: [UInt8], isPage: Bool) async throws -> Choice? {
        let foreign: Int = head.count { $0 >= 0x80 }
        guard choice?.encoding == .utf8, head.count == ByteSource.pieceSize, foreign < Self.fewestToGuess,
            foreign == 0 || !TextEncoding.isUTF8(head) && TextEncoding(markOf: head) == nil
        else { return choice }
        let source: ByteSource = try .file(path)
        var fewest: Int?
        while let piece = try await source.next() {
            try Task.checkCancellation()
            guard let first = piece.firstIndex(where: { $0 >= 0x80 }) else { continue }
            fewest = fewest ?? (TextEncoding.declared(in: head, isPage: isPage) == nil ? Self.fewestToGuess : 1)
            guard piece.count(where: { $0 >= 0x80 }) >= fewest ?? 1 else { continue }
            // The piece may begin within a character.
            let start: Int = max(first - 80, piece.firstIndex { $0 < 0x80 || $0 >= 0xC0 } ?? 0)
            return try await encoding(
                ofSample: Array(piece[start...]) + (source.next() ?? []), after: head, isPage: isPage)
        }
        return choice
    }

    private func encoding(ofSample sample: [UInt8], after head: [UInt8], isPage: Bool) async throws -> Choice {
        if TextEncoding.isUTF8(sample) { return Choice(encoding: .utf8) }
        if let declared = TextEncoding.declared(in: head, isPage: isPage) { return Choice(encoding: declared) }
        let foreign: Int = sample.count { $0 >= 0x80 }
        if foreign < Self.fewestToGuess { return Choice(encoding: .utf8) }
        if let found = try await programs.encoding(of: sample) { return Choice(encoding: found, ground: .guessed) }
        let isLatin: Bool = foreign * 4 < sample.count { $0.isASCIILetter || $0 >= 0x80 }
        return Choice(encoding: .utf8, ground: isLatin ? .known : .unknown)
    }
}
