/// Reads the text of a web page: its title, headings, paragraphs, list items and rows of tables. Scripts, styles and
/// menus (`nav`) are left out.
///
/// Debian 12 has no library that can do this. libxml2 2.9 shows Word's `<![if …]>` as text, and forgets `<s>` at the
/// next `<p>`. Gumbo needs gigabytes for a few thousand `<font>` tags that are not closed.
struct HTMLReader: BlockReader {
    private enum State: Equatable {
        case text
        /// Behind `&`.
        case entity
        /// Behind `<`; `quote` is the mark that ends the value of an attribute.
        case tag(quote: UInt8?)
        case comment
        /// Within `<![CDATA[`.
        case data
        /// Within an element whose content is no markup, up to its end tag.
        case raw(String)
    }

    /// Only the first bytes of a tag matter here.
    private static let longestTag = 4096
    private static let deepestTable: Int = 32
    private static let longestEntity = 32
    private static let longestParagraph = 32 << 10

    private static let raw: Set<String> = ["script", "style", "noscript", "iframe", "textarea", "xmp"]
    private static let hidden: Set<String> = ["nav", "template", "svg", "math"]
    /// Elements that change how the text behind them is read, up to their end tag.
    private static let open: Set<String> = ["title", "pre", "h1", "h2", "h3", "h4", "h5", "h6"]
    private static let inline: Set<String> = [
        "a", "abbr", "acronym", "b", "bdi", "bdo", "big", "cite", "code", "data", "del", "dfn", "em", "font", "i",
        "ins",
        "kbd", "label", "mark", "nobr", "q", "rp", "rt", "ruby", "s", "samp", "small", "span", "strike", "strong",
        "sub",
        "rb", "sup", "time", "tt", "u", "var", "wbr", "img", "input", "button", "meta", "link", "source", "picture",
        "html",
    ]

    private(set) var title: String?
    private var state = State.text
    /// A tag, an entity, or the last bytes of a comment or a raw element.
    private var buffer: [UInt8] = []
    private var text: [UInt8] = []
    private var level: Int?
    private var isTitle = false
    /// Only XHTML has sections of data. In HTML they are mistakes, and hold markup.
    private var isXML: Bool = false
    private var preformatted = 0
    /// The hidden element that the reader is in, and how deep.
    private var hiddenBy: (name: String, depth: Int)?
    private var isCell = false
    private var struck: StruckText = StruckText()
    /// The font of the text from a place on, if it has characters of its own. Mails from Outlook have such parts.
    private var symbols: (font: SymbolFont, start: Int)?
    /// The open tables, the innermost last.
    private var tables: [TableColumns] = []
    /// Whether a superscript has just begun behind a digit.
    private var mayBeExponent: Bool = false
    /// Within the reading that stands above Japanese characters. Its end tag is optional.
    private var isReading: Bool = false

    mutating func read(_ text: [UInt8], into blocks: inout [Block]) {
        for byte in text { read(byte, into: &blocks) }
    }

    mutating func finish(into blocks: inout [Block]) {
        if state == .entity { endEntity(before: 0x20) }
        endBlock(into: &blocks)
    }

    private mutating func read(_ byte: UInt8, into blocks: inout [Block]) {
        switch state {
        case .text:
            switch byte {
            case UInt8(ascii: "<"): (state, buffer) = (.tag(quote: nil), [])
            case UInt8(ascii: "&"): (state, buffer) = (.entity, [])
            default: add(byte, into: &blocks)
            }
        case .entity:
            if byte == UInt8(ascii: ";") {
                endEntity(before: byte)
            } else if buffer.count < Self.longestEntity, byte.isASCIIWord || byte == UInt8(ascii: "#") {
                buffer.append(byte)
            } else {
                endEntity(before: byte)
                read(byte, into: &blocks)
            }
        case .tag(let quote): readTag(byte, quote, into: &blocks)
        case .comment:
            buffer = buffer.suffix(2) + [byte]
            if buffer == Array("-->".utf8) { state = .text }
        case .data:
            buffer.append(byte)
            if buffer == Array("]]>".utf8) {
                state = .text
            } else if buffer.count == 3 {
                add(buffer.removeFirst(), into: &blocks)
            }
        case .raw(let name):
            let end = Array("</\(name)".utf8)
            buffer.append(byte | (byte.isASCIIWord ? 0x20 : 0))
            if buffer.count > end.count { buffer.removeFirst() }
            if buffer == end { (state, buffer) = (.tag(quote: nil), Array("/\(name)".utf8)) }
        }
    }

    private mutating func readTag(_ byte: UInt8, _ quote: UInt8?, into blocks: inout [Block]) {
        if buffer.isEmpty, !byte.isASCIILetter, !"/!?".utf8.contains(byte) {
            // No tag: a sign in the text, such as 3 < 4.
            state = .text
            add(UInt8(ascii: "<"), into: &blocks)
            return read(byte, into: &blocks)
        }
        if let quote {
            if byte == quote { state = .tag(quote: nil) }
        } else if byte == UInt8(ascii: ">") {
            state = .text
            return endTag(into: &blocks)
        } else if byte == UInt8(ascii: "\"") || byte == UInt8(ascii: "'"), buffer.last == UInt8(ascii: "=") {
            state = .tag(quote: byte)
        }
        if buffer.count < Self.longestTag {
            buffer.append(byte)
        } else {
            buffer[Self.longestTag - 1] = byte
        }
        if buffer == Array("!--".utf8) { (state, buffer) = (.comment, []) }
        if isXML, buffer.elementsEqual("![CDATA[".utf8) { (state, buffer) = (.data, []) }
    }

    private mutating func endEntity(before next: UInt8) {
        state = .text
        if hiddenBy != nil || isReading { return }
        let name = String(decoding: buffer, as: UTF8.self)
        markStruck()
        let isComplete: Bool = next == UInt8(ascii: ";")
        if isComplete || next != UInt8(ascii: "=") && HTMLEntity.needsNoSemicolon(name),
            let text = HTMLEntity.text(name)
        {
            markExponent(before: text.utf8.first ?? 0)
            self.text += text.utf8
        } else {
            text += "&\(name)\(isComplete ? ";" : "")".utf8
        }
    }

    private mutating func add(_ byte: UInt8, into blocks: inout [Block]) {
        if hiddenBy != nil || isReading { return }
        if mayBeExponent { markExponent(before: byte) }
        let isSpace = byte == 0x20 || (0x09...0x0D).contains(byte)
        if isSpace, preformatted == 0 {
            addSpace()
        } else {
            if !isSpace { markStruck() }
            text.append(byte)
        }
        if text.count > (isSpace ? 1 : 2) * Self.longestParagraph, byte < 0x80 {
            endBlock(into: &blocks, keepingLevel: true)
        }
    }

    private mutating func addSpace() {
        if let last = text.last, last != 0x20, last != 0x0A { text.append(0x20) }
    }

    /// A mark is no letter of a symbol font.
    private mutating func markStruck() {
        let before: Int = text.count
        struck.mark(&text)
        if symbols?.start == before { symbols?.start = text.count }
    }

    /// 10⁶ is not 106, but 1ˢᵗ is 1st.
    private mutating func markExponent(before byte: UInt8) {
        if mayBeExponent, "0123456789+-−".utf8.contains(byte) { text.append(UInt8(ascii: "^")) }
        mayBeExponent = false
    }

    private mutating func endBlock(into blocks: inout [Block], keepingLevel: Bool = false) {
        endSymbols()
        struck.close(&self.text)
        let text = String(decoding: self.text, as: UTF8.self).trimmed
        self.text.removeAll(keepingCapacity: true)
        let isItem = isCell || text.hasPrefix("- ")
        isCell = false
        defer { (level, struck.hasMarks) = (keepingLevel ? level : nil, false) }
        // Empty items, and rows of empty cells.
        if text.isEmpty || text == "-" || isItem && text.allSatisfy({ $0 == "|" || $0 == " " }) { return }
        if isTitle {
            title = title ?? text
        } else {
            blocks.append(Block(level: level, text: text, isItem: isItem, hasStruckText: struck.hasMarks))
        }
    }

    private mutating func endTag(into blocks: inout [Block]) {
        let isEnd = buffer.first == UInt8(ascii: "/")
        let isWhole = !isEnd && buffer.last == UInt8(ascii: "/")
        // With hyphens: <style-guide> is no <style>.
        let letters = buffer.dropFirst(isEnd ? 1 : 0).prefix { $0.isASCIIWord || "-:".utf8.contains($0) }
        let local: ArraySlice<UInt8> = letters.split(separator: UInt8(ascii: ":")).last ?? []
        let name = String(decoding: local, as: UTF8.self).lowercased()
        if name == "html", !isEnd { isXML = buffer.contains("w3.org/1999/xhtml".utf8) }
        // Word writes <o:p> into every paragraph and cell. Such elements of other languages mean nothing here.
        if local.count < letters.count, !Self.hidden.contains(name) { return }
        if let hidden = hiddenBy {
            if name == hidden.name {
                let depth = hidden.depth + (isEnd ? -1 : isWhole ? 0 : 1)
                hiddenBy = depth == 0 ? nil : (name, depth)
            }
            if !isEnd, !isWhole, Self.raw.contains(name) { (state, buffer) = (.raw(name), []) }
            return
        }
        if isEnd || !Self.inline.contains(name) { endSymbols() }
        if name == "rt" || name == "rp" {
            isReading = !isEnd && !isWhole
        } else if name == "ruby" || name == "rb" || !Self.inline.contains(name) {
            isReading = false
        }
        if Self.inline.contains(name), !isWhole { readLook(name, isEnd: isEnd, into: &blocks) }
        if Self.inline.contains(name) || name.isEmpty { return }
        struck.pass(name, isEnd: isEnd)
        // Chapters of e-books are XML, where `<script src="…"/>` is a whole element without an end tag.
        if isWhole, Self.raw.contains(name) || Self.open.contains(name) { return }
        if !isEnd, Self.raw.contains(name) {
            (state, buffer) = (.raw(name), [])
            return
        }
        if !isEnd, !isWhole, Self.hidden.contains(name) {
            if !isCell { endBlock(into: &blocks) }
            hiddenBy = (name, 1)
            return
        }
        readElement(name, isEnd: isEnd, into: &blocks)
    }

    /// Follows what an element within a line says about its text. Editors write much of that as styles.
    private mutating func readLook(_ name: String, isEnd: Bool, into blocks: inout [Block]) {
        let strikes: Bool = ["del", "s", "strike"].contains(name)
        if isEnd {
            if strikes || name == "span" { struck.end(name) }
            if name == "sup" || name == "span" { mayBeExponent = false }
            return
        }
        let tag: [UInt8] = buffer.map { $0.isASCIILetter ? $0 | 0x20 : $0 }
        let style: [UInt8] = name == "span" ? tag.filter { $0 != 0x20 } : []
        if strikes || name == "span" { struck.begin(name, strikes: strikes || Self.strikes(style)) }
        let isRaised: Bool = name == "sup" || style.contains("vertical-align:super".utf8)
        if isRaised { mayBeExponent = (0x30...0x39).contains(text.last ?? 0) }
        // The mark of a footnote is no part of the word before it. A short word may be a unit, as in km².
        if name == "a" && tag.contains("noteref".utf8) || isRaised && !mayBeExponent && endsWithLongWord {
            add(0x20, into: &blocks)
        }
        if name == "span" || name == "font" { beginFont(tag) }
    }

    private static func strikes(_ style: [UInt8]) -> Bool {
        style.contains("line-through".utf8)
            && String(decoding: style, as: UTF8.self).contains(/text-decoration(-line)?:[^;"']*line-through/)
    }

    private mutating func beginFont(_ tag: [UInt8]) {
        guard symbols != nil || tag.contains("symbol".utf8) || tag.contains("wingdings".utf8),
            let name = String(decoding: tag, as: UTF8.self)
                .firstMatch(of: /[^-](?:face|font-family)\s*[=:]\s*(?:["']|&quot;)?([\w ]+)/)?.1
        else { return }
        endSymbols()
        symbols = SymbolFont(named: name).map { ($0, text.count) }
    }

    private mutating func endSymbols() {
        guard let (font, start) = symbols else { return }
        symbols = nil
        text.replaceSubrange(start..., with: font.shown(String(decoding: text[start...], as: UTF8.self)).utf8)
    }

    private var endsWithLongWord: Bool {
        String(decoding: text.suffix(16), as: UTF8.self).suffix(3).count { $0.isLetter || $0.isNumber } == 3
    }

    private mutating func readElement(_ name: String, isEnd: Bool, into blocks: inout [Block]) {
        switch name {
        case "br":
            while text.last == 0x20 { text.removeLast() }
            text.append(0x0A)
        case "td", "th":
            struck.close(&text)
            // The cells of a row stay together.
            let skipped: Int = isEnd || tables.isEmpty ? 0 : tables[tables.count - 1].beginCell(buffer)
            for _ in 0..<skipped + (!isEnd && isCell ? 1 : 0) {
                while text.last == 0x20 { text.removeLast() }
                text += " | ".utf8
            }
            isCell = true
        case "table":
            endBlock(into: &blocks)
            tables = isEnd ? tables.dropLast() : tables.suffix(Self.deepestTable) + [TableColumns()]
        case "tr":
            endBlock(into: &blocks)
            if !isEnd, !tables.isEmpty { tables[tables.count - 1].beginRow() }
        case "h1", "h2", "h3", "h4", "h5", "h6":
            endBlock(into: &blocks)
            if !isEnd { level = name.utf8.last.map { Int($0 - UInt8(ascii: "0")) } }
        case "title":
            endBlock(into: &blocks)
            isTitle = !isEnd
        case "pre":
            endBlock(into: &blocks)
            preformatted = max(0, preformatted + (isEnd ? -1 : 1))
        // Lists and quotations must not end the row of their cell.
        case _ where isCell:
            addSpace()
            if name == "li", !isEnd { text += "- ".utf8 }
        case "li":
            endBlock(into: &blocks)
            if !isEnd { text += "- ".utf8 }
        case "p", "div":
            // Editors wrap the text of list items and headings in paragraphs.
            if text == Array("- ".utf8) || level != nil {
                addSpace()
            } else {
                endBlock(into: &blocks)
            }
        default: endBlock(into: &blocks)
        }
    }
}

extension UInt8 {
    var isASCIILetter: Bool { (0x61...0x7A).contains(self | 0x20) }
    var isASCIIWord: Bool { isASCIILetter || (0x30...0x39).contains(self) }
}
