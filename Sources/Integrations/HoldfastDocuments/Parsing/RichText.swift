/// The text of Rich Text Format files (`.rtf`).
struct RichText {
    /// The settings that end with their group.
    private struct Group {
        /// Whether what stands here is no text of the document, such as the names of its fonts.
        var isHidden = false
        /// Whether the author has hidden or deleted the text.
        var isInvisible = false
        var look: HTMLWriter.Look = HTMLWriter.Look()
        var isStyles = false
        /// What hidden text says, if it matters.
        var note: Note?
        var isField: Bool = false
        var font: Int = -1
        /// How many characters after `\u` are there for programs that do not know it.
        var substitutes = 1
        /// The element that paragraphs become.
        var element = "p"
        /// Whether readers that do not know the next word must leave out the group.
        var isOptional = false
        var isAside = false
    }

    private enum Note {
        case fontName
        case fieldInstruction
    }

    private static let hidden: Set<String> = [
        "colortbl", "info", "pict", "objdata", "header", "headerl", "headerr", "headerf", "footer", "footerl",
        "footerr", "footerf", "listtable", "revtbl", "sp", "shprslt", "bkmkstart", "bkmkend", "tc", "xe",
        "listtext", "pntext", "nonshppict", "nonesttables", "ftnsep", "ftnsepc", "aftnsep", "aftnsepc", "filetbl",
    ]

    private static let characters: [String: String] = [
        "tab": " ", "emdash": "—", "endash": "–", "emspace": " ", "enspace": " ", "qmspace": " ", "bullet": "•",
        "lquote": "‘", "rquote": "’", "ldblquote": "“", "rdblquote": "”", "line": "<br>", "page": "<br>",
        "column": "<br>", "nestcell": " ", "nestrow": " ",
    ]

    /// The encodings of fonts, by the number of their character set.
    private static let encodings: [Int: String] = [
        0: "CP1252", 77: "MACINTOSH", 128: "CP932", 129: "CP949", 134: "GB18030", 136: "CP950", 161: "CP1253",
        162: "CP1254", 163: "CP1258", 177: "CP1255", 178: "CP1256", 186: "CP1257", 204: "CP1251", 222: "CP874",
        238: "CP1250",
    ]

    private let rtf: [UInt8]
    private var place = 0
    private var groups: [Group] = []
    private var group = Group()
    private var writer = HTMLWriter()

    private var standard = TextEncoding.western
    private var fonts: [Int: TextEncoding] = [:]
    private var symbolFonts: [Int: SymbolFont] = [:]
    /// The name of a font, or the instruction of a field that has shown no result yet.
    private var noted: [UInt8] = []
    private var standardFont: Int = -1
    /// The levels of the styles that are for headings.
    private var levels: [Int: Int] = [:]
    private var style = 0

    private var isRow = false
    /// Text in the encoding of its font.
    private var bytes: [UInt8] = []
    /// The first half of a character that takes two numbers.
    private var half: UInt32?
    /// How many characters to leave out, because `\u` has said what they mean.
    private var left = 0

    static func html(_ rtf: [UInt8]) -> [UInt8] {
        var text = RichText(rtf: rtf)
        text.read()
        return text.writer.html
    }

    private init(rtf: [UInt8]) { self.rtf = rtf }

    private mutating func read() {
        while place < rtf.count {
            let byte = rtf[place]
            place += 1
            switch byte {
            case UInt8(ascii: "{"):
                flush()
                groups.append(group)
                (group.isAside, group.isOptional, group.isField) = (false, false, false)
            case UInt8(ascii: "}"):
                flush()
                left = 0
                if group.isField { endField() }
                if group.isAside { writer.endAside() }
                group = groups.popLast() ?? Group()
            case UInt8(ascii: "\\"): readControl()
            case 0x0A, 0x0D: break
            default: add(byte)
            }
        }
        flush()
    }

    private mutating func readControl() {
        guard place < rtf.count else { return }
        guard rtf[place].isASCIILetter else { return readSymbol() }
        let start = place
        while place < rtf.count, rtf[place].isASCIILetter { place += 1 }
        let word = String(decoding: rtf[start..<place], as: UTF8.self)
        let digits = place
        if place < rtf.count, rtf[place] == UInt8(ascii: "-") { place += 1 }
        while place < rtf.count, (0x30...0x39).contains(rtf[place]) { place += 1 }
        let number = Int(String(decoding: rtf[digits..<place], as: UTF8.self))
        if place < rtf.count, rtf[place] == 0x20 { place += 1 }
        if word == "u", let number { return addCharacter(UInt32(truncatingIfNeeded: number & 0xFFFF)) }
        flush()
        obey(word, number)
    }

    private mutating func readSymbol() {
        let symbol = rtf[place]
        place += 1
        switch symbol {
        case UInt8(ascii: "'"):
            let digits = rtf[place..<min(place + 2, rtf.count)]
            place = digits.endIndex
            if let byte = UInt8(String(decoding: digits, as: UTF8.self), radix: 16) { add(byte) }
        case UInt8(ascii: "*"): group.isOptional = true
        case UInt8(ascii: "~"): add(0x20)
        case UInt8(ascii: "_"): add(UInt8(ascii: "-"))
        // A place where a word may be divided.
        case UInt8(ascii: "-"): break
        case 0x0A, 0x0D:
            flush()
            endParagraph()
        default: add(symbol)
        }
    }

    private mutating func add(_ byte: UInt8) {
        if left > 0 {
            left -= 1
        } else if isVisible {
            bytes.append(byte)
        } else if group.note == .fontName, byte == UInt8(ascii: ";") {
            symbolFonts[group.font] = SymbolFont(named: String(decoding: noted, as: UTF8.self))
            noted = []
        } else if group.note != nil {
            noted.append(byte)
        }
    }

    /// Word writes an inserted symbol as a field without a result.
    private mutating func endField() {
        let instruction: String = String(decoding: noted.prefix(200), as: UTF8.self)
        noted = []
        guard let match = instruction.prefixMatch(of: /\s*SYMBOL (\d+) .*?\\f "?(\w+)/), let number = UInt32(match.1),
            let font = SymbolFont(named: match.2)
        else { return }
        add(markup: font.markup(number))
    }

    private mutating func addCharacter(_ number: UInt32) {
        flush()
        left = group.substitutes
        if (0xD800..<0xDC00).contains(number) {
            half = number
            return
        }
        if number >> 8 == 0xF0, let font = symbolFonts[group.font] { return add(markup: font.markup(number)) }
        let first = half.map { 0x10000 + ($0 - 0xD800) << 10 }
        half = nil
        let scalar = Unicode.Scalar((0xDC00..<0xE000).contains(number) ? (first ?? 0xDC00) + number - 0xDC00 : number)
        add(String(scalar.map(Character.init) ?? "\u{FFFD}"))
    }

    /// Adds the bytes that were collected.
    private mutating func flush() {
        if bytes.isEmpty { return }
        defer { bytes = [] }
        if let font = symbolFonts[group.font] { return add(markup: bytes.map { font.markup(UInt32($0)) }.joined()) }
        let encoding = fonts[group.font] ?? standard
        add((standard == .utf8 && encoding == .western ? .utf8 : encoding).text(bytes))
    }

    private var isVisible: Bool { !group.isHidden && !group.isInvisible }

    private mutating func add(_ text: String) { add(markup: HTMLWriter.escaped(text)) }

    private mutating func add(markup: String) {
        if !isVisible { return }
        noted = []
        if writer.element == nil { writer.beginParagraph(group.element) }
        writer.look = group.look
        writer.add(markup)
    }

    private mutating func obey(_ word: String, _ number: Int?) {
        if let text = Self.characters[word] {
            if left > 0 { left -= 1 } else { add(markup: text) }
            return
        }
        left = 0
        if beginGroup(word) { return }
        switch word {
        case "par", "sect": endParagraph()
        case "pard": group.element = "p"
        case "s":
            style = number ?? 0
            if let level = levels[style] { group.element = HTMLWriter.heading(level) }
        case "outlinelevel":
            guard let level = number, level < 9 else { break }
            if group.isStyles { levels[style] = level + 1 }
            group.element = HTMLWriter.heading(level + 1)
        case "ls": if group.element == "p" { group.element = "li" }
        case "intbl": group.element = "td"
        case "cell": endCell()
        case "row":
            if isRow { writer.tag("/tr") }
            isRow = false
        case "v", "deleted": group.isInvisible = number != 0
        case "super", "sub", "nosupersub": group.look.isRaised = word == "super" && number != 0
        case "strike": group.look.isStruck = number != 0
        case "striked": group.look.isStruckTwice = number != 0
        case "uc": group.substitutes = max(0, number ?? 1)
        case "bin": place += min(rtf.count - place, max(0, number ?? 0))
        default: readFont(word, number)
        }
    }

    /// - Returns: Whether the word says what its group is for.
    private mutating func beginGroup(_ word: String) -> Bool {
        switch word {
        case "footnote", "shptxt", "dptxbxtext":
            if group.isHidden { return true }
            writer.beginAside()
            (group.isAside, group.element) = (true, "p")
        // These have texts of their own within them.
        case "shpinst", "do": break
        case "field": group.isField = true
        case "fldinst": (group.isHidden, group.note, noted) = (true, .fieldInstruction, [])
        case "fonttbl": (group.isHidden, group.note) = (true, .fontName)
        case "stylesheet": (group.isHidden, group.isStyles) = (true, true)
        case _ where group.isOptional || Self.hidden.contains(word): (group.isHidden, group.note) = (true, nil)
        default: return false
        }
        group.isOptional = false
        return true
    }

    private mutating func readFont(_ word: String, _ number: Int?) {
        switch (word, number) {
        case ("ansicpg", let page?): standard = Self.known("CP\(page)")
        case ("cpg", let page?): fonts[group.font] = Self.known("CP\(page)")
        case ("mac", _): standard = Self.known("MACINTOSH")
        case ("pc", _): standard = Self.known("CP437")
        case ("pca", _): standard = Self.known("CP850")
        case ("f", let number?): group.font = number
        case ("fcharset", let set?): fonts[group.font] = Self.encodings[set].map(Self.known)
        case ("deff", let number?): (standardFont, group.font) = (number, number)
        case ("plain", _): (group.font, group.isInvisible, group.look) = (standardFont, false, HTMLWriter.Look())
        default: break
        }
    }

    private static func known(_ name: String) -> TextEncoding { TextEncoding(declared: name) ?? .western }

    private mutating func endParagraph() {
        if group.isHidden { return }
        if group.element == "td" { return writer.add(" ") }
        writer.endParagraph()
    }

    private mutating func endCell() {
        if group.isHidden { return }
        if writer.element == nil { writer.beginParagraph() }
        writer.element = "td"
        // The cell itself is written when it ends.
        if !isRow { writer.tag("tr") }
        isRow = true
        writer.endParagraph()
    }
}
