import HoldfastPrograms

/// Habits from shell scripts that would silently give a program other arguments.
enum CommandText {
    /// - Parameter isBlock: Whether the command is written with `|` or `>`, in which YAML knows no comments.
    static func mistake(in text: String, isBlock: Bool) -> String? {
        if text.contains(#" \ "#) {
            return "a backslash before a space makes the space a part of the next word; remove the backslash"
        }
        if isBlock, (try? CommandWords.split(text, hasComments: true)) != (try? CommandWords.split(text)) {
            return "the program would get the comment as arguments; remove it, or put a word with # in quotes"
        }
        // A line that is not indented and no option begins a second command, unless it stands within quotes.
        let marked: String = text.replacing(/([^\\])\n(?=[^\s-])/) { "\($0.1) \u{1} " }
        guard (try? CommandWords.split(marked))?.contains("\u{1}") == true else { return nil }
        return "these lines would be one command; put several into a script, or into sh -c '…'"
    }
}
