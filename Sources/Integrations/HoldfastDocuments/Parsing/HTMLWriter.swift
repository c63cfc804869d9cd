/// Writes the text of an office document as HTML, for ``HTMLReader``.
struct HTMLWriter {
    struct Look {
        var isRaised: Bool = false
        var isStruck: Bool = false
        /// Word turns the two kinds of lines on and off separately.
        var isStruckTwice: Bool = false
        var font: SymbolFont?
    }

    private struct Flow {
        var html: [UInt8] = []
        /// The element that the open paragraph becomes; nil between paragraphs.
        var element: String?
        var paragraph: [UInt8] = []
        var paragraphLook: Look = Look()
        var asides: [UInt8] = []
        var isRaised: Bool = false
        var isStruck: Bool = false
    }

    private var flows = [Flow()]
    /// How the next text looks, where that changes its meaning.
    var look: Look = Look()
    /// What the style of the open paragraph says about that.
    var paragraphLook: Look {
        get { flows[flows.count - 1].paragraphLook }
        set { flows[flows.count - 1].paragraphLook = newValue }
    }

    /// Everything that is written. Closes what is still open.
    var html: [UInt8] {
        var writer = self
        while writer.flows.count > 1 { writer.endAside() }
        writer.endParagraph()
        return writer.flows[0].html
    }

    /// The element that the open paragraph becomes: `p`, `li`, `td` or a heading.
    var element: String? {
        get { flows[flows.count - 1].element }
        set { flows[flows.count - 1].element = newValue }
    }

    mutating func beginParagraph(_ element: String = "p") {
        if self.element != nil { endParagraph() }
        self.element = element
    }

    mutating func endParagraph() {
        var flow = flows.removeLast()
        if flow.isStruck { flow.paragraph += "</s>".utf8 }
        if let element = flow.element {
            flow.html += Array("<\(element)>".utf8) + flow.paragraph + Array("</\(element)>".utf8)
        }
        flow.html += flow.asides
        flows.append(Flow(html: flow.html))
    }

    /// Begins a text that its author has put beside the paragraph, such as a footnote. It follows the paragraph.
    mutating func beginAside() { flows.append(Flow()) }

    mutating func endAside() {
        guard flows.count > 1 else { return }
        endParagraph()
        let aside = flows.removeLast().html
        add(aside: aside)
    }

    mutating func add(aside: [UInt8]) {
        if element == nil {
            flows[flows.count - 1].html += aside
        } else {
            flows[flows.count - 1].asides += aside
        }
    }

    /// Adds to the open paragraph; text between paragraphs is none.
    mutating func add(_ markup: String) {
        if element == nil { return }
        let last: Int = flows.count - 1
        if flows[last].isRaised != look.isRaised { flows[last].paragraph += (look.isRaised ? "<sup>" : "</sup>").utf8 }
        let isStruck: Bool = look.isStruck || look.isStruckTwice
        if flows[last].isStruck != isStruck { flows[last].paragraph += (isStruck ? "<s>" : "</s>").utf8 }
        (flows[last].isRaised, flows[last].isStruck) = (look.isRaised, isStruck)
        flows[last].paragraph += markup.utf8
    }

    /// Adds plain text as its font shows it.
    mutating func add(text: String) { add(Self.escaped(look.font?.shown(text) ?? text)) }

    /// Lets the cell that has just begun cover several columns.
    mutating func widenCell(to columns: Int) {
        guard flows[flows.count - 1].html.suffix(4).elementsEqual("<td>".utf8) else { return }
        flows[flows.count - 1].html.removeLast(4)
        tag("td colspan=\(columns)")
    }

    /// Writes a tag that stands around paragraphs.
    mutating func tag(_ tag: String) { flows[flows.count - 1].html += "<\(tag)>".utf8 }

    static func heading(_ level: Int) -> String { "h\(min(max(level, 1), 6))" }

    static func escaped(_ text: String) -> String {
        guard text.utf8.contains(where: "&<".utf8.contains) else { return text }
        return text.unicodeScalars.map { $0 == "&" ? "&amp;" : $0 == "<" ? "&lt;" : String($0) }.joined()
    }
}
