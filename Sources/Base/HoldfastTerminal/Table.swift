/// Rows under a heading, each column as wide as its widest cell.
package struct Table: Sendable {
    package struct Cell: Sendable, ExpressibleByStringInterpolation {
        package var text: String
        package var style: Style?

        package init(_ text: String, _ style: Style? = nil) {
            // A line end in a name must not look like another row.
            self.text = String(text.visible.map { $0.isNewline || $0 == "\t" ? " " : $0 })
            self.style = style
        }

        package init(stringLiteral text: String) { self.init(text) }
    }

    package enum Alignment: Sendable { case left, right }

    private let heading: [String]
    private let alignments: [Alignment]
    private var rows: [[Cell]] = []

    /// - Parameter right: the columns whose cells end at the same place, for numbers.
    package init(_ heading: [String], right: Set<Int> = []) {
        self.heading = heading
        alignments = heading.indices.map { right.contains($0) ? .right : .left }
    }

    package mutating func add(_ cells: [Cell]) {
        precondition(cells.count == heading.count, "a row has a cell for each column")
        rows.append(cells)
    }

    /// The lines, without white space at their ends. On a narrow terminal, the columns for which a line has no room
    /// stand on the next one.
    package func lines(_ palette: Palette) -> [String] {
        let all = [heading.map { Cell($0, .bold) }] + rows
        let widths = heading.indices.map { column in all.map { $0[column].text.columns }.max() ?? 0 }
        let parts = parts(widths, palette.columns ?? .max)
        return all.flatMap { row in
            parts.compactMap { part in
                var line = ""
                for column in part {
                    let cell = row[column]
                    let padding = String(repeating: " ", count: widths[column] - cell.text.columns)
                    let text = cell.style.map { $0(cell.text, palette) } ?? cell.text
                    if column > 0 { line += "  " }
                    line += alignments[column] == .right ? padding + text : column == part.last ? text : text + padding
                }
                while line.last == " " { line.removeLast() }
                return line.isEmpty && part.first != 0 ? nil : line
            }
        }
    }

    /// Which columns share a line of a terminal.
    private func parts(_ widths: [Int], _ room: Int) -> [Range<Int>] {
        var parts: [Range<Int>] = []
        var (start, used) = (0, 0)
        for column in widths.indices {
            // A long text at the end of a line may wrap.
            let isText = column == widths.count - 1 && alignments[column] == .left
            let width = isText ? min(widths[column], 20) : widths[column]
            if column > start, width > 0, used + 2 + width > room {
                parts.append(start..<column)
                (start, used) = (column, 0)
            }
            used += (column > 0 ? 2 : 0) + width
        }
        return parts + [start..<widths.count]
    }
}
