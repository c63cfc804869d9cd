/// What the styles of an OpenDocument file say about the meaning of characters.
struct OpenDocumentStyles {
    private struct Style {
        var parent: String?
        var font: String?
        var isRaised: Bool?
        var isStruck: Bool?
    }

    private var styles: [String: Style] = [:]

    /// Adds the styles of an XML file. Those of the content stand before its body.
    mutating func read(_ xml: [UInt8]) throws(DocumentError) {
        var name: String?
        let markup = XMLMarkup(xml)
        while let part = try markup.next() {
            switch part {
            case .start(let tag) where tag.name == "body": return
            case .start(let tag) where tag.name == "style":
                name = tag["name"]
                if let name { styles[name] = Style(parent: tag["parent-style-name"]) }
            // The bullets of lists have such properties too.
            case .end("style"): name = nil
            case .start(let tag) where tag.name == "text-properties":
                guard let name else { break }
                styles[name]?.font = tag["font-name"]
                styles[name]?.isRaised = tag["text-position"]?.starts(with: /super|[1-9]/)
                styles[name]?.isStruck = tag["text-line-through-style"].map { $0 != "none" }
            default: break
            }
        }
    }

    /// Changes what this style and its parents say, and leaves the rest.
    func apply(_ name: String?, to writer: inout HTMLWriter) {
        // Some files have circles.
        let line: [Style] = Array(
            sequence(first: name.flatMap { styles[$0] } ?? Style()) { $0.parent.flatMap { styles[$0] } }.prefix(10))
        if let font = line.lazy.compactMap(\.font).first { writer.look.font = SymbolFont(named: font) }
        if let isRaised = line.lazy.compactMap(\.isRaised).first { writer.look.isRaised = isRaised }
        if let isStruck = line.lazy.compactMap(\.isStruck).first { writer.look.isStruck = isStruck }
    }
}
