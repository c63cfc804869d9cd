package import HoldfastHistory

/// The parts of all pages of the proof tools. A page needs no other file and no script.
package enum HTML {
    /// - Parameters:
    ///   - tool: It stands above the heading.
    ///   - outcome: A badge for the heading.
    ///   - style: Rules for the parts that only this kind of page has.
    ///   - introduction: HTML for the rest of the header.
    ///   - sections: Titles with their HTML. Those without any are left out.
    package static func page(
        _ heading: String, by tool: String, outcome: (word: String, verdict: Verdict)? = nil, style: String = "",
        introduction: [String], sections: [(title: String, body: String)]
    ) -> String {
        let shown = sections.filter { !$1.isEmpty }.map { title, body in
            "<section>\(title.isEmpty ? "" : "<h2>\(escape(title))</h2>")\(body)</section>"
        }
        return """
            <!doctype html>
            <html lang="en"><head><meta charset="utf-8"><meta name="viewport" content="width=device-width">
            <title>\(tool): \(escape(heading))\(outcome.map { ", \($0.word)" } ?? "")</title>
            <style>\(HTMLStyle.sheet)\(style)</style></head><body><main>
            <header><p class="kicker">\(tool)</p>
            <h1>\(escape(heading))\(outcome.map { " " + badge($0.word, $0.verdict) } ?? "")</h1>
            \(introduction.joined())</header>
            \(shown.joined(separator: "\n"))
            </main></body></html>

            """
    }

    package static func summary(_ text: String, _ verdict: Verdict) -> String {
        "<p class=\"summary \(verdict.rawValue)\">\(escape(text))</p>"
    }

    package static func badge(_ word: String, _ verdict: Verdict) -> String {
        "<span class=\"badge \(verdict.rawValue)\">\(word)</span>"
    }

    package static func paragraphs(_ texts: [String]) -> String { texts.map { "<p>\(escape($0))</p>" }.joined() }

    package static func note(_ text: String) -> String { "<p class=\"note\">\(escape(text))</p>" }

    package static func preformatted(_ text: String) -> String { "<pre>\(escape(text))</pre>" }

    package static func tiles(_ facts: [(name: String, value: String)]) -> String {
        let cells = facts.map { "<div><dt>\(escape($0.name))</dt><dd>\(escape($0.value))</dd></div>" }
        return "<dl class=\"facts\">\(cells.joined())</dl>"
    }

    /// - Parameter items: Of HTML.
    package static func list(_ items: [String]) -> String {
        items.isEmpty ? "" : "<ul>\(items.map { "<li>\($0)</li>" }.joined())</ul>"
    }

    /// Explains the colours of a chart, which are classes of the style sheet.
    static func legend(_ entries: [(style: String, text: String)]) -> String {
        "<p class=\"legend\">\(entries.map { "<span><i class=\"\($0)\"></i>\(escape($1))</span>" }.joined())</p>"
    }

    /// A table of numbers. On a phone each row becomes a block, in which every cell has its heading beside it.
    /// - Parameters:
    ///   - heads: The first stands above the names of the rows.
    ///   - rows: Of HTML. The first cell of each is its name.
    ///   - texts: The columns that hold sentences instead of numbers.
    package static func table(_ heads: [String], _ rows: [[String]], texts: Set<Int> = []) -> String {
        func style(_ column: Int) -> String { column == 0 || texts.contains(column) ? "" : " class=\"n\"" }
        let head = heads.enumerated().map { "<th\(style($0))>\($1)</th>" }.joined()
        let body = rows.map { row in
            let cells = row.enumerated().map { column, cell in
                let name = column == 0 || cell.isEmpty ? "" : " data-head=\"\(heads[column])\""
                return "<td\(style(column))\(name)>\(cell)</td>"
            }
            return "<tr>\(cells.joined())</tr>"
        }
        return "<table class=\"blocks\"><tr>\(head)</tr>\(body.joined())</table>"
    }

    /// For text and attributes, also those of JUnit. What XML cannot hold is left out.
    package static func escape(_ text: String) -> String {
        text.unicodeScalars.reduce(into: "") { escaped, scalar in
            switch scalar {
            case "&": escaped += "&amp;"
            case "<": escaped += "&lt;"
            case ">": escaped += "&gt;"
            case "\"": escaped += "&quot;"
            case "\n", "\t": escaped.unicodeScalars.append(scalar)
            case _ where scalar.value >= 0x20 && scalar.value != 0x7F && !(0xFFFE...0xFFFF).contains(scalar.value):
                escaped.unicodeScalars.append(scalar)
            default: break
            }
        }
    }
}
