extension StringProtocol {
    var lines: [SubSequence] { split(omittingEmptySubsequences: false, whereSeparator: \.isNewline) }

    /// The lines, from 1, with mistakes that YAML's parsers describe in a way that nobody understands.
    var yamlMistakes: [(line: Int, message: String)] {
        lines.enumerated().compactMap { index, line in
            let margin = line.prefix(while: \.isWhitespace)
            let isBlank = margin.count == line.count
            if !isBlank, margin.contains("\t") {
                return (index + 1, "a tab is used to indent this line; YAML wants spaces")
            }
            // Text that was copied from a web page has them.
            if !isBlank && margin.contains("\u{A0}") || line.contains(":\u{A0}") {
                return (index + 1, "a no-break space stands here where YAML wants a space")
            }
            // Answers of chat programs have them.
            if line.hasPrefix("```") { return (index + 1, "delete this line: ``` belongs to Markdown, not to YAML") }
            return nil
        }
    }
}
