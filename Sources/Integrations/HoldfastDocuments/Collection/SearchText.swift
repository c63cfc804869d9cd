import Foundation

/// Converts texts and questions to the form that the index uses. Users never see this form.
enum SearchText {
    /// The text with the words that a search should find in it.
    ///
    /// Chinese, Japanese, Korean and Thai have no spaces between words, so each of their characters counts as a word. A
    /// word that a line end has divided also counts as a whole.
    static func indexed(_ text: String) -> String {
        let wholes = dividedWords(in: text)
        let text = plain(text)
        var indexed = text
        if text.utf8.contains(where: { $0 >= 0xE0 }), text.unicodeScalars.contains(where: isWordless) {
            indexed = separated(text)
        }
        for whole in wholes { indexed += " " + plain(whole) }
        return indexed
    }

    /// The text in which a search finds the headings of a part. The name of the file counts as one.
    static func heading(_ heading: String, in document: String) -> String {
        (document.split(separator: "/").last.map(String.init) ?? "") + " " + heading
    }

    /// The words that a hyphen at the end of a line has divided.
    private static func dividedWords(in text: String) -> [String] {
        guard ["-\n", "\u{AD}\n", "\u{2010}\n"].contains(where: { text.contains($0) }) else { return [] }
        return text.matches(of: /(\p{L}+)[-\u{AD}\u{2010}]\n\s*(\p{Ll}+)/).map { "\($0.output.1)\($0.output.2)" }
    }

    /// The text with one form for all that looks the same: letters with their accents, ligatures such as the "ﬁ" of PDF
    /// files, and wide and narrow letters. Without what nobody sees, such as soft hyphens within words.
    private static func plain(_ text: String) -> String {
        // Most texts have only such characters.
        func isPlain(_ scalar: Unicode.Scalar) -> Bool {
            scalar.value < 0x300 && scalar.value != 0xAD || (0x2010...0x2027).contains(scalar.value)
        }
        if text.unicodeScalars.allSatisfy(isPlain) { return text }
        var plain = String.UnicodeScalarView()
        for scalar in text.unicodeScalars where isPlain(scalar) || !scalar.properties.isDefaultIgnorableCodePoint {
            if (0xFB00...0xFFEF).contains(scalar.value) {
                plain += String(scalar).decomposedStringWithCompatibilityMapping.unicodeScalars
            } else {
                plain.append(scalar)
            }
        }
        return String(plain).precomposedStringWithCanonicalMapping
    }

    /// The query for FTS5. Nil if the text has no word.
    ///
    /// It finds texts with any of the words; the more and the rarer, the better. Each word is quoted, so that no
    /// character has a meaning for FTS5.
    static func query(_ text: String) -> String? {
        let asked: [String] = phrases(text)
        return asked.isEmpty ? nil : asked.map { "\"\($0)\"" }.joined(separator: " OR ")
    }

    /// The words of a question. Words in double quotes stay together, with spaces between them.
    static func phrases(_ text: String) -> [String] {
        var terms: [String] = []
        let pieces = plain(text).split(omittingEmptySubsequences: false) { "\"“”„‟«»".contains($0) }
        for (index, piece) in pieces.enumerated() {
            let words = words(of: String(piece))
            if !index.isMultiple(of: 2), !words.isEmpty {
                terms.append(words.joined(separator: " "))
            } else {
                terms += words.flatMap(pairs)
            }
        }
        var seen: Set<String> = []
        let unique = terms.filter { seen.insert($0).inserted }
        // The words that nearly each text has tell nothing, and cost the most.
        let telling = unique.filter { !common.contains($0) }
        return Array((telling.isEmpty ? unique : telling).prefix(mostTerms))
    }

    /// A longer question is cut.
    private static let mostTerms = 64

    private static let common: Set<String> = [
        "a", "an", "and", "are", "as", "at", "be", "been", "by", "can", "do", "does", "for", "from", "had", "has",
        "have",
        "how", "i", "in", "is", "it", "its", "may", "of", "on", "or", "that", "the", "their", "there", "these", "this",
        "to", "was", "were", "what", "when", "where", "which", "who", "will", "with", "you", "your",
    ]

    private static func words(of text: String) -> [String] {
        text.lowercased().split { !$0.isLetter && !$0.isNumber }.map(String.init)
    }

    /// Two characters that follow each other say more than one does, and need no dictionary.
    private static func pairs(of word: String) -> [String] {
        guard word.unicodeScalars.contains(where: isWordless) else { return [word] }
        let parts = separated(word).split(separator: " ").map(String.init)
        guard parts.count > 1 else { return parts }
        return zip(parts, parts.dropFirst()).map { "\($0) \($1)" }
    }

    private static func separated(_ text: String) -> String {
        var separated = ""
        for character in text {
            let isWordless = character.unicodeScalars.first.map(isWordless) ?? false
            separated += isWordless ? " \(character) " : String(character)
        }
        return separated
    }

    private static func isWordless(_ scalar: Unicode.Scalar) -> Bool {
        switch scalar.value {
        // Thai, Lao, Myanmar, Khmer; kana, Han, Hangul.
        case 0x0E00...0x0EFF, 0x1000...0x109F, 0x1780...0x17FF, 0x3040...0x30FF, 0x3400...0x4DBF, 0x4E00...0x9FFF,
            0xAC00...0xD7AF, 0xF900...0xFAFF, 0x20000...0x3FFFF:
            true
        default: false
        }
    }
}
