/// Writes an equation of an OpenDocument file on one line, as ``WordEquation`` does for Word's.
enum MathML {
    private struct Element {
        let name: String
        /// Binomial coefficients are fractions without a bar.
        let hasBar: Bool
        let closing: String
        var children: Int = 0
    }

    /// - Returns: nothing if the content is no equation, but a chart or a table.
    static func line(_ content: [UInt8]) throws(DocumentError) -> String {
        let markup = XMLMarkup(content)
        var open: [Element] = []
        var line = ""
        while let part = try markup.next() {
            switch part {
            case .start(let tag) where open.isEmpty && tag.name != "math": return ""
            // The same equation in another notation.
            case .start(let tag) where tag.name.hasPrefix("annotation"): try markup.skip()
            case .start(let tag):
                let outer: (String, String) = open.last.map { signs(in: $0) } ?? ("", "")
                let own: (String, String) = tag.name == "msqrt" ? ("√(", ")") : ("", "")
                if !open.isEmpty { open[open.count - 1].children += 1 }
                line += outer.0 + own.0
                open.append(Element(name: tag.name, hasBar: tag["linethickness"] != "0", closing: own.1 + outer.1))
            case .end: line += open.popLast()?.closing ?? ""
            case .text(let text):
                if let name = open.last?.name, ["mi", "mn", "mo", "ms", "mtext"].contains(name) { line += text }
            }
        }
        return line
    }

    /// The signs around the next child of an element.
    private static func signs(in parent: Element) -> (String, String) {
        switch (parent.name, parent.children) {
        case ("mfrac", 0): ("(", parent.hasBar ? ")/" : ") over ")
        case ("mfrac", 1), ("mroot", 0): ("(", ")")
        case ("mroot", 1): ("^(1/", ")")
        case ("msup", 1), ("msubsup", 2), ("munderover", 2): ("^(", ")")
        case ("mtr", _): ("", " ")
        default: ("", "")
        }
    }
}
