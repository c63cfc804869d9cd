import HoldfastPrograms
import HoldfastYAML

/// Habits from shell scripts and word processors that would silently give a program other arguments.
enum CommandText {
    static func mistake(in text: String, _ node: FileNode?) -> String? {
        let isFolded: Bool = node?.layout == .folded
        if text.contains(#" \ "#) || (isFolded || node?.layout == .joined) && text.contains(#"\ "#) {
            return "a backslash before a space or a joined line end makes that a part of a word; "
                + "remove the backslash, and put a word with a space in quotes"
        }
        // YAML knows no comments within a block.
        if node?.isBlock == true, (try? CommandWords.split(text, hasComments: true)) != (try? CommandWords.split(text))
        {
            return "the program would get the comment as arguments; remove it, or put a word with # in quotes"
        }
        if isOutsideQuotes(text.replacing(/[“”„]|[\s=]‘/, with: " \u{1} ")) {
            return "curly quotes would be a part of the arguments; use straight ones"
        }
        // A line that is not indented and no option begins a second command. In a folded block, an indented line
        // keeps its line feed without being the end of one.
        let lines: [Substring] = text.split(separator: "\n", omittingEmptySubsequences: false)
        let marked: [String] = zip([""] + lines, lines).enumerated().map { number, pair in
            let continues: Bool = number == 0 || pair.0.last == "\\" || isFolded && pair.0.first?.isWhitespace == true
            return continues || !pair.1.starts(with: /[^\s-]/) ? String(pair.1) : " \u{1} " + pair.1
        }
        guard isOutsideQuotes(marked.joined(separator: "\n")) else { return nil }
        return "these lines would be one command; put several into a script, or into sh -c '…'"
    }

    /// Whether a place that is marked with U+0001 stands outside of quotes.
    private static func isOutsideQuotes(_ marked: String) -> Bool {
        (try? CommandWords.split(marked))?.contains("\u{1}") == true
    }
}
