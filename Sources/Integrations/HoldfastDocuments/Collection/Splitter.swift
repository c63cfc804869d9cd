/// Divides a document into parts that are small enough to find and to cite.
///
/// A part begins at a paragraph and never holds text of two sections or pages. A paragraph that is too long is cut at
/// the end of a sentence.
struct Splitter: Sendable {
    /// A part has at most so many bytes of UTF-8: some 300 tokens, whatever the language.
    static let defaultSize = 1200

    struct Part: Sendable, Hashable {
        var text: String
        /// The headings above the text, the highest first, with ` > ` between them.
        var heading: String
        var page: Int?
        var line: Int?
    }

    let size: Int
    private var headings: [(level: Int, text: String)] = []
    /// Whether anything stands under the last heading.
    private var isHeadingUsed = true
    private var headingPlace = Block(text: "")
    private var open: Part?
    /// Whether the open part ends with an item of a list or a row of a table.
    private var endsWithItem = false

    init(size: Int = defaultSize) { self.size = size }

    private static let longestHeading = 200

    mutating func add(_ block: Block, into parts: inout [Part]) {
        if let level = block.level {
            close(into: &parts)
            if !isHeadingUsed, let last = headings.last, last.level >= level { closeHeading(into: &parts) }
            headings.removeAll { $0.level >= level }
            headings.append((level, String(block.text.prefix(Self.longestHeading))))
            // A heading that is too long is also added as text.
            (isHeadingUsed, headingPlace) = (false, block)
            if block.text.count > Self.longestHeading { addText(block, into: &parts) }
            return
        }
        addText(block, into: &parts)
    }

    mutating func finish(into parts: inout [Part]) {
        close(into: &parts)
        if !isHeadingUsed { closeHeading(into: &parts) }
    }

    private mutating func addText(_ block: Block, into parts: inout [Part]) {
        isHeadingUsed = true
        var rest = block.text[...]
        if let part = open, part.page != block.page || part.text.utf8.count + rest.utf8.count + 2 > size {
            close(into: &parts)
        }
        // Each part of a text that is struck out needs its own marks.
        var opening: String = ""
        while rest.utf8.count > size {
            let end = Self.cut(rest, at: size)
            let piece: String = opening + rest[..<end].trimmed
            opening = block.hasStruckText && !Self.strikeMarks(in: piece).isMultiple(of: 2) ? "~~" : ""
            open = part((piece + opening)[...], of: block)
            close(into: &parts)
            rest = rest[end...]
        }
        if rest.allSatisfy(\.isWhitespace) { return }
        if open == nil {
            open = part((opening + rest.trimmed)[...], of: block)
        } else {
            open?.text += (endsWithItem && block.isItem ? "\n" : "\n\n") + rest.trimmed
        }
        endsWithItem = block.isItem
    }

    private static func strikeMarks(in text: String) -> Int {
        text.utf8.split { $0 != UInt8(ascii: "~") }.reduce(0) { $0 + $1.count / 2 }
    }

    private func part(_ text: Substring, of block: Block) -> Part {
        let heading = headings.map(\.text).joined(separator: " > ")
        return Part(text: text.trimmed, heading: heading, page: block.page, line: block.line)
    }

    private mutating func close(into parts: inout [Part]) {
        if let part = open, !part.text.isEmpty { parts.append(part) }
        open = nil
    }

    /// A heading without text is text itself, or nobody would find it.
    private mutating func closeHeading(into parts: inout [Part]) {
        if let last = headings.last { parts.append(part(last.text[...], of: headingPlace)) }
        isHeadingUsed = true
    }

    /// Where a text is cut to at most `size` bytes: behind a sentence, else behind a word, else within one.
    private static func cut(_ text: Substring, at size: Int) -> Substring.Index {
        let utf8 = text.utf8
        var end = utf8.index(utf8.startIndex, offsetBy: size)
        while utf8[end] & 0xC0 == 0x80 { end = utf8.index(before: end) }
        let half = utf8.index(utf8.startIndex, offsetBy: size / 2)
        var space: Substring.Index?
        var place = end
        while place > half {
            let previous = utf8.index(before: place)
            let byte = utf8[previous]
            if byte == 0x20 || byte == 0x0A {
                if space == nil { space = place }
                if byte == 0x0A { return place }
                let mark = previous > half ? utf8[utf8.index(before: previous)] : 0
                if mark == UInt8(ascii: ".") || mark == UInt8(ascii: "!") || mark == UInt8(ascii: "?") { return place }
            }
            // The full stop of Chinese and Japanese, which no space follows: E3 80 82.
            if byte == 0x82, text[..<place].last == "。" { return place }
            place = previous
        }
        return space ?? end
    }
}
