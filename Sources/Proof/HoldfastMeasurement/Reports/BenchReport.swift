package import HoldfastTerminal

/// All results of a benchmark. In JSON, the figures of a single load stand at the top, and those of several in `runs`.
package struct BenchReport<Run: BenchRun>: Encodable {
    /// The median round of each load.
    package let runs: [Run]
    package let machine: MachineFacts
    let ratios: [Ratio]
    package let comparisons: [RatioComparison]
    /// Whether a signal has ended the benchmark. It then has only the first loads, or fewer rounds.
    package var isInterrupted: Bool = false

    private enum CodingKeys: String, CodingKey { case runs, machine, ratios, comparisons, interrupted }

    package func encode(to encoder: any Encoder) throws {
        if runs.count == 1 { try runs[0].encode(to: encoder) }
        var fields: KeyedEncodingContainer<CodingKeys> = encoder.container(keyedBy: CodingKeys.self)
        if runs.count > 1 { try fields.encode(runs, forKey: .runs) }
        try fields.encode(machine, forKey: .machine)
        if isInterrupted { try fields.encode(true, forKey: .interrupted) }
        if !ratios.isEmpty { try fields.encode(ratios, forKey: .ratios) }
        if !comparisons.isEmpty { try fields.encode(comparisons, forKey: .comparisons) }
    }

    /// Writes tables for people.
    /// - Parameter loads: The description of each run.
    package func write(_ loads: [String], unit: String, to output: Output) throws {
        if !machine.isOptimised { try output.line(BuildMode.unoptimisedNote + "\n") }
        if runs.count == 1 { try runs[0].write(loads[0], to: output) } else { try writeOverview(unit, to: output) }
        if let overlap { try output.line("\n\(overlap.visible).") }
        if isInterrupted { try output.line("\nThe benchmark was interrupted. These are its results so far.") }
        if comparisons.isEmpty { return }
        var table: Table = Table(RatioComparison.heads, right: [1, 2, 3])
        for one in comparisons {
            let load: String = loads.firstIndex(of: one.load).map { runs[$0].summary.title } ?? ""
            table.add((["\(load): \(one.name)"] + one.figures + [one.verdict.rawValue]).map { Table.Cell($0) })
        }
        try output.line()
        for line in table.lines(Palette(for: output)) { try output.line(line) }
        try output.line("The test is \(RatioComparison.method).")
    }

    /// A sentence about the contestants whose locks have had two holders at once; nil if there is none.
    package var overlap: String? { BenchPage.Load.overlap(in: runs.map(\.summary)) }

    private func writeOverview(_ unit: String, to output: Output) throws {
        let loads: [BenchPage.Load] = runs.map(\.summary)
        let names: [String] = loads[0].contestant == nil ? [""] : ["", "library"]
        let fairness: [String] = loads.contains { $0.shares.count > 1 } ? ["fairness", "hand-over"] : []
        let heads: [String] = names + ["\(unit)/s", "p50", "p99", "p99.9", "max"] + fairness
        var table: Table = Table(heads, right: Set(names.count..<heads.count))
        for (index, load) in loads.enumerated() {
            var texts: [String] = [index > 0 && loads[index - 1].name == load.name ? "" : load.name]
            if load.contestant != nil { texts.append(load.markedContestant) }
            var cells: [Table.Cell] = (texts + [BenchText.amount(load.perSecond)]).map { Table.Cell($0) }
            cells += BenchSpans(load.latencies)?.cells ?? ["-", "-", "-", "-"]
            if !fairness.isEmpty {
                cells += [load.fairness ?? "", load.handOver.percentile(50)?.shown ?? ""].map { Table.Cell($0) }
            }
            table.add(cells)
        }
        for line in table.lines(Palette(for: output)) { try output.line(line) }
        if !fairness.isEmpty {
            try output.line("Fairness is the fewest cycles of a client, divided by the most.")
        }
        let struck: [String: [BenchPage.Load]] = Dictionary(grouping: loads) { $0.fault?.what ?? "" }
            .filter { !$0.key.isEmpty }
        for (fault, loads) in struck.sorted(by: { $0.key < $1.key }) {
            let names: [String] = struck.count > 1 ? Set(loads.compactMap(\.contestant)).sorted() : []
            let whose: String = names.isEmpty ? "" : " of \(names.joined(separator: " and "))"
            try output.line("The fault\(whose): \(fault), for the middle third of the time.".visible)
        }
    }
}
