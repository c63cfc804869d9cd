/// A table of numbers. On a phone each row becomes a block, in which every cell has its heading beside it.
package enum HTMLTable {
    /// - Parameters:
    ///   - heads: The first stands above the names of the rows.
    ///   - rows: Of HTML. The first cell of each is its name.
    ///   - texts: The columns that hold sentences instead of numbers.
    package static func text(_ heads: [String], _ rows: [[String]], texts: Set<Int> = []) -> String {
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
}
