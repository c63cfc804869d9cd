/// The line that opens a block of code in Markdown.
struct MarkdownFence {
    private let marks: Substring
    private let column: Int

    /// Nil if the line opens no block. A block may be in a list, also on the line of an item.
    init?(_ line: String) {
        let start: Substring = line.prefix { $0 != "`" && $0 != "~" }
        let rest: Substring = line[start.endIndex...]
        marks = rest.prefix { $0 == rest.first }
        guard marks.count >= 3, start.wholeMatch(of: /[ \t]*(?:(?:[-*+]|\d{1,9}[.)])[ \t]+)?/) != nil else {
            return nil
        }
        // Code within a line.
        if marks.first == "`", rest[marks.endIndex...].contains("`") { return nil }
        column = Self.width(start)
    }

    func isClosed(by line: String) -> Bool {
        let indent: Substring = line.prefix(while: \.isWhitespace)
        let rest: Substring = line[indent.endIndex...]
        return Self.width(indent) < column + 4 && rest.hasPrefix(marks)
            && rest.allSatisfy { $0 == marks.first || $0.isWhitespace }
    }

    /// Whether the line ends the list that the block is in. Marks that are indented so far may also be code themselves.
    func isLeft(by line: String) -> Bool { column >= 4 && line.first?.isWhitespace == false }

    private static func width(_ text: Substring) -> Int { text.count + 3 * text.count { $0 == "\t" } }
}
