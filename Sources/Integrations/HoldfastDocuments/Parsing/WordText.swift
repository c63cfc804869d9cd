/// The text of Word's files (`.docx`).
struct WordText {
    private struct Style {
        var level: Int?
        var isItem = false
        /// The lines of a table of contents are the headings once more.
        var isContents = false
        var font: String?
        var isRaised: Bool?
        var isStruck: Bool?
        var isStruckTwice: Bool?
        var base: String?

        func apply(to look: inout HTMLWriter.Look) {
            if let font { look.font = SymbolFont(named: font) }
            (look.isRaised, look.isStruck) = (isRaised ?? look.isRaised, isStruck ?? look.isStruck)
            look.isStruckTwice = isStruckTwice ?? look.isStruckTwice
        }
    }

    /// Old versions of the text, and what is there for programs that do not know a newer element.
    private static let hidden: Set<String> = [
        "Fallback", "del", "moveFrom", "pPrChange", "rPrChange", "tcPrChange", "trPrChange", "tabs", "rt",
    ]

    /// The HTML elements of those that stand around paragraphs.
    private static let elements = ["tbl": "table", "tr": "tr", "tc": "td"]

    private var styles: [String: Style] = [:]
    private var notes: [String: [UInt8]] = [:]

    /// - Throws: ``DocumentError`` with `unreadable`.
    static func html(_ archive: ZipArchive) throws -> [UInt8] {
        let main = try targets(archive, "_rels/.rels", "")["officeDocument"] ?? "word/document.xml"
        guard let content = try archive.content(of: main) else { throw DocumentError(.unreadable, "it has no text") }
        let folder = main.prefix(upTo: main.lastIndex(of: "/").map(main.index(after:)) ?? main.startIndex)
        let parts = try targets(archive, "\(folder)_rels/\(main.dropFirst(folder.count)).rels", String(folder))
        var text = WordText()
        if let styles = try parts["styles"].flatMap(archive.content) { try text.readStyles(styles) }
        for kind in ["footnote", "endnote"] {
            guard let notes = try parts[kind + "s"].flatMap(archive.content) else { continue }
            let markup = XMLMarkup(notes)
            while let tag = try markup.next(kind) {
                guard let id = tag["id"] else { continue }
                text.notes[kind + id] = try text.body(markup, until: kind)
            }
        }
        return try text.body(XMLMarkup(content), until: "document")
    }

    /// Whether a report generator has inserted files of other formats, which only Word turns into paragraphs.
    static func hasChunks(_ archive: ZipArchive) throws -> Bool {
        try targets(archive, "word/_rels/document.xml.rels", "").keys.contains { $0.lowercased() == "afchunk" }
    }

    /// The files that a file refers to, by what they are for it.
    private static func targets(_ archive: ZipArchive, _ path: String, _ folder: String) throws -> [String: String] {
        guard let relations = try archive.content(of: path) else { return [:] }
        var targets: [String: String] = [:]
        let markup = XMLMarkup(relations)
        while let tag = try markup.next("Relationship") {
            guard let kind = tag["Type"]?.split(separator: "/").last, let target = tag["Target"] else { continue }
            targets[String(kind)] = target.hasPrefix("/") ? String(target.dropFirst()) : folder + target
        }
        return targets
    }

    private mutating func readStyles(_ xml: [UInt8]) throws(DocumentError) {
        var (id, style) = ("", Style())
        let markup = XMLMarkup(xml)
        while let part = try markup.next() {
            switch part {
            case .start(let tag):
                let value = tag["val"] ?? ""
                switch tag.name {
                case "style": (id, style) = (tag["styleId"] ?? "", Style())
                case "name":
                    let name = value.lowercased()
                    if name.hasPrefix("heading ") { style.level = Int(name.dropFirst(8)) }
                    if name == "title" { style.level = 1 }
                    style.isContents = name.hasPrefix("toc ") && Int(name.dropFirst(4)) != nil
                case "outlineLvl": style.level = Self.level(value)
                case "numPr": style.isItem = true
                case "rFonts": style.font = tag["asciiTheme"] ?? tag["ascii"]
                case "vertAlign": style.isRaised = value == "superscript"
                case "strike": style.isStruck = Self.isOn(tag)
                case "dstrike": style.isStruckTwice = Self.isOn(tag)
                case "basedOn": style.base = value
                default: break
                }
            case .end("style"): styles[id] = style
            default: break
            }
        }
    }

    /// A style with what it has from the styles that it is based on.
    private func style(_ id: String) -> Style {
        var style = styles[id] ?? Style()
        // Some files have circles.
        for _ in 0..<10 {
            guard let base = style.base.flatMap({ styles[$0] }) else { break }
            style.level = style.level ?? base.level
            style.isItem = style.isItem || base.isItem
            (style.font, style.isRaised) = (style.font ?? base.font, style.isRaised ?? base.isRaised)
            style.isStruck = style.isStruck ?? base.isStruck
            style.isStruckTwice = style.isStruckTwice ?? base.isStruckTwice
            style.base = base.base
        }
        return style
    }

    private static func isOn(_ tag: XMLMarkup.Tag) -> Bool { !["0", "false", "off"].contains(tag["val"]) }

    /// Levels count from 0; 9 is body text.
    private static func level(_ value: String) -> Int? { Int(value).flatMap { $0 < 9 ? $0 + 1 : nil } }

    private func body(_ markup: XMLMarkup, until end: String) throws(DocumentError) -> [UInt8] {
        var writer = HTMLWriter()
        var equation: WordEquation = WordEquation()
        var isText = false
        while let part = try markup.next() {
            switch part {
            case .text(let text): if isText { writer.add(text: equation.opening() + text) }
            case .end(end): return writer.html
            case .end("t"): isText = false
            case .end(let name):
                if case let signs = equation.end(name), !signs.isEmpty { writer.add(signs) }
                self.end(name, &writer)
            case .start(let tag) where Self.hidden.contains(tag.name): try markup.skip()
            case .start(let tag):
                isText = tag.name == "t"
                equation.begin(tag)
                begin(tag, &writer)
            }
        }
        return writer.html
    }

    private func begin(_ tag: XMLMarkup.Tag, _ writer: inout HTMLWriter) {
        switch tag.name {
        case "p": writer.beginParagraph()
        case "pStyle":
            let style = style(tag["val"] ?? "")
            style.apply(to: &writer.paragraphLook)
            writer.element = style.isContents ? nil : style.level.map(HTMLWriter.heading) ?? (style.isItem ? "li" : "p")
        case "outlineLvl":
            if let level = Self.level(tag["val"] ?? "") { writer.element = HTMLWriter.heading(level) }
        case "numId":
            // The number 0 takes a paragraph out of its list. Headings can be numbered too.
            if writer.element == "p" || writer.element == "li" { writer.element = tag["val"] == "0" ? "p" : "li" }
        case "r": writer.look = writer.paragraphLook
        case "rStyle": style(tag["val"] ?? "").apply(to: &writer.look)
        case "rFonts": if let name = tag["asciiTheme"] ?? tag["ascii"] { writer.look.font = SymbolFont(named: name) }
        case "strike": writer.look.isStruck = Self.isOn(tag)
        case "dstrike": writer.look.isStruckTwice = Self.isOn(tag)
        case "sym":
            guard let number = UInt32(tag["char"] ?? "", radix: 16) else { break }
            writer.add(tag["font"].flatMap(SymbolFont.init)?.markup(number) ?? "&#\(number);")
        case "gridSpan": writer.widenCell(to: Int(tag["val"] ?? "") ?? 1)
        case "gridBefore" where tag["val"] != "0":
            writer.tag("td")
            writer.widenCell(to: Int(tag["val"] ?? "") ?? 1)
        case "vertAlign": writer.look.isRaised = tag["val"] == "superscript"
        case "tab", "ptab": writer.add(" ")
        case "br", "cr": writer.add("<br>")
        case "noBreakHyphen": writer.add("-")
        case "footnoteReference": writer.add(aside: notes["footnote" + (tag["id"] ?? "")] ?? [])
        case "endnoteReference": writer.add(aside: notes["endnote" + (tag["id"] ?? "")] ?? [])
        case "txbxContent": writer.beginAside()
        default: if let element = Self.elements[tag.name] { writer.tag(element) }
        }
    }

    private func end(_ name: String, _ writer: inout HTMLWriter) {
        switch name {
        case "p": writer.endParagraph()
        case "txbxContent": writer.endAside()
        default: if let element = Self.elements[name] { writer.tag("/\(element)") }
        }
    }
}
