package import HoldfastTerminal

extension DemoVerdict {
    /// Writes the verdict as a table, or in one sentence.
    package func write(to output: Output, quiet: Bool) throws {
        let palette = Palette(for: output)
        if !quiet {
            var table = Table(["audit", "value", "verdict"], right: [1])
            for line in lines {
                let verdict: Table.Cell =
                    switch line.holds {
                    case true?: Table.Cell("holds", .green)
                    case false?: Table.Cell("VIOLATED", .red)
                    case nil: Table.Cell("")
                    }
                table.add([Table.Cell(line.what), Table.Cell(line.value), verdict])
            }
            try output.line()
            for line in table.lines(palette) { try output.line(line) }
            try output.line()
        }
        let broken = lines.count { $0.holds == false }
        try output.line(
            holds
                ? Style.green("Every guarantee held.", palette)
                : Style.red("\(broken) of the judged lines are violated.", palette))
    }
}
