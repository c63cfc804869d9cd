/// Reads plain text, Markdown, and the text of PDF pages, which form feeds end.
struct TextReader: BlockReader {
    enum Kind: Sendable { case plain, markdown, pages }

    /// A longer paragraph is handed over in several pieces.
    private static let longest = 32 << 10

    private(set) var title: String?
    private let kind: Kind
    private var lines = LineSplitter()
    private var line = 0
    private var page: Int?
    private var paragraph = ""
    private var paragraphLine = 0
    /// The start of the current block of code.
    private var fence: MarkdownFence?
    private var isFrontMatter = false
    /// The pages without any text.
    private(set) var emptyPages: [Int] = []
    private var isPageEmpty = true
    private(set) var pages = 0

    init(_ kind: Kind) {
        self.kind = kind
        page = kind == .pages ? 1 : nil
    }

    mutating func read(_ text: [UInt8], into blocks: inout [Block]) {
        var found: [String] = []
        lines.read(text) { found.append($0) }
        for line in found { read(line: line, into: &blocks) }
    }

    mutating func finish(into blocks: inout [Block]) {
        var found: [String] = []
        lines.finish { found.append($0) }
        for line in found { read(line: line, into: &blocks) }
        endParagraph(into: &blocks)
        if kind == .pages, !isPageEmpty { pages += 1 }
    }

    private mutating func read(line text: String, into blocks: inout [Block]) {
        line += 1
        // The colours of a log are no part of its words.
        let text: String =
            text.utf8.contains(0x1B) ? text.replacing(/\x1B(?:\[[0-9:;?]*[A-Za-z]|[()][0-9A-Z])/, with: "") : text
        guard text.utf8.contains(0x0C) else { return read(pageLine: text, into: &blocks) }
        let parts = text.split(separator: "\u{0C}", omittingEmptySubsequences: false)
        for (index, part) in parts.enumerated() {
            if index > 0 {
                endParagraph(into: &blocks)
                endPage()
            }
            read(pageLine: String(part), into: &blocks)
        }
    }

    private mutating func endPage() {
        guard let page else { return }
        if isPageEmpty { emptyPages.append(page) }
        pages = page
        self.page = page + 1
        isPageEmpty = true
    }

    private mutating func read(pageLine text: String, into blocks: inout [Block]) {
        let isBlank = text.allSatisfy(\.isWhitespace)
        if !isBlank { isPageEmpty = false }
        if kind == .markdown, readMarkdown(text, into: &blocks) { return }
        if isBlank, fence == nil { return endParagraph(into: &blocks) }
        if paragraph.isEmpty { paragraphLine = line } else { paragraph += "\n" }
        paragraph += text
        if paragraph.utf8.count > Self.longest { endParagraph(into: &blocks) }
    }

    private mutating func endParagraph(into blocks: inout [Block]) {
        let text = paragraph.trimmed
        paragraph = ""
        if text.isEmpty { return }
        blocks.append(Block(text: text, page: page, line: kind == .pages ? nil : paragraphLine))
    }

    /// - Returns: Whether the line is a heading or a part of the file's own description.
    private mutating func readMarkdown(_ text: String, into blocks: inout [Block]) -> Bool {
        if line == 1, text.trimmed == "---" {
            isFrontMatter = true
            return true
        }
        if isFrontMatter {
            readFrontMatter(text, into: &blocks)
            return true
        }
        if let fence {
            let isClosed: Bool = fence.isClosed(by: text)
            if isClosed || fence.isLeft(by: text) { self.fence = nil }
            if isClosed || self.fence != nil { return false }
        }
        fence = MarkdownFence(text)
        let indent = text.prefix { $0 == " " }.count
        let rest = text.dropFirst(indent)
        if fence != nil || indent > 3 { return false }
        let level = rest.prefix { $0 == "#" }.count
        if (1...6).contains(level), rest.dropFirst(level).first?.isWhitespace ?? true {
            var heading = String(rest.dropFirst(level)).trimmed
            let end = heading.drop(suffix: "#")
            if end.isEmpty || end.last?.isWhitespace == true { heading = end.trimmed }
            endParagraph(into: &blocks)
            addHeading(heading, level, line, into: &blocks)
            return true
        }
        // A line of = or - under a paragraph of one line makes it a heading.
        if let mark = rest.first, mark == "=" || mark == "-", rest.trimmed.allSatisfy({ $0 == mark }),
            !paragraph.isEmpty, !paragraph.contains("\n")
        {
            let heading = paragraph.trimmed
            paragraph = ""
            addHeading(heading, mark == "=" ? 1 : 2, line - 1, into: &blocks)
            return true
        }
        return false
    }

    private mutating func addHeading(_ text: String, _ level: Int, _ line: Int, into blocks: inout [Block]) {
        if text.isEmpty { return }
        if title == nil { title = text }
        blocks.append(Block(level: level, text: text, line: line))
    }

    /// The lines between two `---` at the top, in YAML. They stay text; only the title is understood.
    private mutating func readFrontMatter(_ text: String, into blocks: inout [Block]) {
        if text.trimmed == "---" || text.trimmed == "..." {
            isFrontMatter = false
            return endParagraph(into: &blocks)
        }
        if title == nil, text.hasPrefix("title:") {
            title = text.dropFirst(6).trimmed.trimmingQuotes
        }
        if paragraph.isEmpty { paragraphLine = line } else { paragraph += "\n" }
        paragraph += text
        if paragraph.utf8.count > Self.longest { endParagraph(into: &blocks) }
    }
}

extension StringProtocol {
    /// Without white space at both ends.
    var trimmed: String {
        guard let first = firstIndex(where: { !$0.isWhitespace }),
            let last = lastIndex(where: { !$0.isWhitespace })
        else { return "" }
        return String(self[first...last])
    }

    fileprivate func drop(suffix character: Character) -> SubSequence {
        var rest = self[...]
        while rest.last == character { rest.removeLast() }
        return rest
    }
}

extension String {
    fileprivate var trimmingQuotes: String {
        guard count > 1, let quote = first, quote == last, quote == "\"" || quote == "'" else { return self }
        return String(dropFirst().dropLast())
    }
}
