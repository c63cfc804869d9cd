package import HoldfastJobs

/// Splits a command line as a shell does its words, without anything else that a shell does.
package enum CommandWords {
    /// - Parameter hasComments: Whether a word that begins with `#` ends the line.
    /// - Throws: ``JobsError`` with `invalid` for a quote that is not closed or a backslash at the end.
    package static func split(_ line: String, hasComments: Bool = false) throws(JobsError) -> [String] {
        var words: [String] = []
        var word: String?
        var quote: Character?
        var rest = line[...]
        func append(_ text: String) { if word == nil { word = text } else { word?.append(text) } }
        while let character = rest.popFirst() {
            switch (character, quote) {
            case (quote, .some): quote = nil
            case ("\\", nil), ("\\", "\""):
                guard let next = rest.popFirst() else {
                    throw JobsError(.invalid, "the command line ends with a backslash: \(line.prefix(80))")
                }
                // Within double quotes a shell keeps the backslash before ordinary characters.
                let isPlain = quote != nil && !"\"\\$`".contains(next)
                // Before a line end, a backslash continues the line.
                if next.isNewline { continue }
                append((isPlain ? "\\" : "") + String(next))
            case ("'", nil), ("\"", nil):
                quote = character
                append("")
            case (_, nil) where character.isWhitespace:
                if let complete = word { words.append(complete) }
                word = nil
            case ("#", nil) where hasComments && word == nil: return words
            default: append(String(character))
            }
        }
        guard quote == nil else {
            throw JobsError(.invalid, "a quote is not closed in the command line: \(line.prefix(80))")
        }
        return words + (word.map { [$0] } ?? [])
    }
}
