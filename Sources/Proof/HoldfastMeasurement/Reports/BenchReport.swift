package import HoldfastTerminal

/// All results of a benchmark. In JSON, the figures of a single load stand at the top, and those of several in `runs`.
package struct BenchReport<Run: BenchRun>: Encodable {
    /// The median round of each load.
    package let runs: [Run]
    package let machine: MachineFacts
    let ratios: [Ratio]
    package let comparisons: [RatioComparison]

    private enum CodingKeys: String, CodingKey { case runs, machine, ratios, comparisons }

    package func encode(to encoder: any Encoder) throws {
        if runs.count == 1 { try runs[0].encode(to: encoder) }
        var fields: KeyedEncodingContainer<CodingKeys> = encoder.container(keyedBy: CodingKeys.self)
        if runs.count > 1 { try fields.encode(runs, forKey: .runs) }
        try fields.encode(machine, forKey: .machine)
        if !ratios.isEmpty { try fields.encode(ratios, forKey: .ratios) }
        if !comparisons.isEmpty { try fields.encode(comparisons, forKey: .comparisons) }
    }

    /// Writes tables for people.
    /// - Parameter loads: The description of each run.
    package func write(_ loads: [String], unit: String, to output: Output) throws {
        if runs.count == 1 { try runs[0].write(loads[0], to: output) } else { try writeOverview(unit, to: output) }
        if comparisons.isEmpty { return }
        var table: Table = Table(["ratio", "baseline", "now", "noise", "verdict"], right: [1, 2, 3])
        for one in comparisons {
            let load: String = loads.firstIndex(of: one.load).map { runs[$0].summary.name } ?? ""
            table.add(
                [
                    "\(load): \(one.name)", BenchText.amount(one.baseline), BenchText.amount(one.now),
                    "\(BenchText.amount((one.noise * 100).rounded())) %", one.verdict.rawValue,
                ].map { Table.Cell($0) })
        }
        try output.line()
        for line in table.lines(Palette(for: output)) { try output.line(line) }
    }

    private func writeOverview(_ unit: String, to output: Output) throws {
        var table: Table = Table(["", "\(unit)/s", "p50", "p99", "p99.9", "max"], right: [1, 2, 3, 4, 5])
        for load in runs.map(\.summary) {
            let times: [Table.Cell] = BenchSpans(load.latencies)?.cells ?? ["-", "-", "-", "-"]
            table.add([Table.Cell(load.name), Table.Cell(BenchText.amount(load.perSecond))] + times)
        }
        for line in table.lines(Palette(for: output)) { try output.line(line) }
        for load in runs.map(\.summary) where load.shares.count > 1 {
            let turns: String = "\(load.shares.min() ?? 0) to \(load.shares.max() ?? 0) turns each"
            let between: String = load.handOver.percentile(50).map { ", \($0.shown) between two holders" } ?? ""
            try output.line("\(load.name): \(turns)\(between)")
        }
    }
}
