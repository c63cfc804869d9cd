/// The text of LibreOffice Writer's files (`.odt`).
enum OpenDocumentText {
    /// Deleted text, comments, and lists of headings, which would be found twice.
    private static let hidden: Set<String> = [
        "tracked-changes", "annotation", "note-citation", "table-of-content", "title", "desc", "ruby-text",
    ]

    /// Elements within a paragraph that have paragraphs of their own.
    private static let asides: Set<String> = [
        "note-body", "text-box", "image", "custom-shape", "rect", "line", "polyline", "polygon", "regular-polygon",
        "path", "circle", "ellipse", "connector", "caption", "measure",
    ]
    private static let styled: Set<String> = ["p", "h", "span"]
    /// The HTML elements of those that stand around paragraphs.
    private static let elements = [
        "list-item": "li", "list-header": "li", "table": "table", "table-row": "tr", "table-cell": "td",
    ]

    /// - Throws: ``DocumentError`` with `unreadable`.
    static func html(_ archive: ZipArchive) throws -> [UInt8] {
        let manifest = try archive.content(of: "META-INF/manifest.xml") ?? []
        if manifest.contains(Array("encryption-data".utf8)) { throw DocumentError.protected }
        guard let content = try archive.content(of: "content.xml") else {
            throw DocumentError(.unreadable, "it has no text")
        }
        return try html(content, named: try archive.content(of: "styles.xml") ?? []) { folder in
            let name: Substring = folder.trimmingPrefix("./")
            return try archive.content(of: name + (name.hasSuffix("/") ? "" : "/") + "content.xml") ?? []
        }
    }

    /// - Parameters:
    ///   - named: The styles that the author has named.
    ///   - object: The content of an embedded object, by the name of its folder.
    static func html(_ content: [UInt8], named: [UInt8] = [], object: (String) throws -> [UInt8]) throws -> [UInt8] {
        let markup = XMLMarkup(content)
        var writer = HTMLWriter()
        var styles: OpenDocumentStyles = OpenDocumentStyles()
        for xml in [named, content] { try styles.read(xml) }
        var outer: [HTMLWriter.Look] = []
        var objects: Set<String> = []
        while let part = try markup.next() {
            switch part {
            case .text(let text): writer.add(text: text)
            case .start(let tag) where hidden.contains(tag.name): try markup.skip()
            case .start(let tag) where styled.contains(tag.name):
                outer.append(writer.look)
                if tag.name != "span" { writer.look = HTMLWriter.Look() }
                styles.apply(tag["style-name"], to: &writer)
                begin(tag, &writer)
            case .end(let name) where styled.contains(name):
                end(name, &writer)
                writer.look = outer.popLast() ?? HTMLWriter.Look()
            case .start(let tag) where tag.name == "object":
                guard let folder = tag["href"], objects.insert(folder).inserted else { continue }
                writer.add(HTMLWriter.escaped(try MathML.line(try object(folder))))
            case .start(let tag): begin(tag, &writer)
            case .end(let name): end(name, &writer)
            }
        }
        return writer.html
    }

    private static func begin(_ tag: XMLMarkup.Tag, _ writer: inout HTMLWriter) {
        switch tag.name {
        case "p": writer.beginParagraph()
        case "h": writer.beginParagraph(HTMLWriter.heading(tag["outline-level"].flatMap { Int($0) } ?? 1))
        case "s", "tab": writer.add(" ")
        case "table-cell":
            let spans: [Int] = ["columns", "rows"].map { tag["number-\($0)-spanned"].flatMap { Int($0) } ?? 1 }
            writer.tag("td colspan=\(spans[0]) rowspan=\(spans[1])")
        case "line-break": writer.add("<br>")
        case let name where asides.contains(name): writer.beginAside()
        default: if let element = elements[tag.name] { writer.tag(element) }
        }
    }

    private static func end(_ name: String, _ writer: inout HTMLWriter) {
        switch name {
        case "p", "h": writer.endParagraph()
        case let name where asides.contains(name): writer.endAside()
        default: if let element = elements[name] { writer.tag("/\(element)") }
        }
    }
}
