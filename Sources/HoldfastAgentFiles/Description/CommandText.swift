import HoldfastPrograms
import HoldfastYAML

/// Habits from shell scripts and word processors that would silently give a program other arguments.
enum CommandText {
    static func mistake(in text: String, _ node: FileNode?) -> String? {
        let words: [String]? = try? CommandWords.split(text)
        if text.contains(#" \ "#) || text.contains(#"\ -"#) {
            return "a backslash before a space or a joined line end makes that a part of a word; remove the backslash"
        }
        // YAML knows no comments within a block.
        if node?.isBlock == true, (try? CommandWords.split(text, hasComments: true)) != words {
            return "the program would get the comment as arguments; remove it, or put a word with # in quotes"
        }
        if isOutsideQuotes(text.replacing(/\s[“„‘]/, with: " \u{1} ")) {
            return "curly quotes would be a part of the arguments; use straight ones"
        }
        // A line that is not indented and no option begins a second command.
        guard node?.isFolded != true, isOutsideQuotes(text.replacing(/([^\\])\n(?=[^\s-])/) { "\($0.1) \u{1} " }) else {
            return nil
        }
        return "these lines would be one command; put several into a script, or into sh -c '…'"
    }

    /// Whether a place that is marked with U+0001 stands outside of quotes.
    private static func isOutsideQuotes(_ marked: String) -> Bool {
        (try? CommandWords.split(marked))?.contains("\u{1}") == true
    }
}
