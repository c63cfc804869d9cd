import HoldfastHistory
package import HoldfastTerminal

/// All results of a benchmark. In JSON, the figures of a single load stand at the top, and those of several in `runs`.
package struct BenchReport<Run: BenchRun>: BenchResult {
    private let subject: BenchPage.Subject
    package let servers: [ServerState]
    package internal(set) var machine: MachineFacts
    /// The median round of each load, unless holders have overlapped in another.
    private var runs: [Run] = []
    private var loads: [LoadRounds] = []
    var ratios: [Ratio] = []
    var comparisons: [RatioComparison] = []
    /// A sentence about the baseline.
    var remark: String?
    package private(set) var thresholds: [Threshold.Result] = []
    /// Whether a missed rate fails the benchmark. A threshold for the rate replaces that rule.
    private var demandsRate: Bool = true
    /// After a signal, the report has only the first loads, or fewer rounds.
    package internal(set) var isInterrupted: Bool = false

    init(_ subject: BenchPage.Subject, machine: MachineFacts, servers: [ServerState]) {
        self.subject = subject
        self.machine = machine
        self.servers = servers
    }

    /// - Parameter measured: The description of each load, and its rounds.
    mutating func conclude(_ measured: [(String, [Run])], _ thresholds: [Threshold]) {
        for (description, rounds) in measured {
            let median: Run = rounds.sorted { $0.summary.perSecond < $1.summary.perSecond }[rounds.count / 2]
            let reported: Run = ([median] + rounds).first { $0.summary.overlaps > 0 } ?? median
            runs.append(reported)
            loads.append(LoadRounds(description, rounds.map(\.summary), reported: reported.summary))
        }
        self.thresholds = isInterrupted ? [] : loads.flatMap { load in thresholds.map { $0.judge(load.whole) } }
        demandsRate = !thresholds.contains(where: \.judgesRate)
    }

    private enum CodingKeys: String, CodingKey {
        case runs, machine, ratios, comparisons, interrupted, headline, servers, thresholds
        case allRounds = "all_rounds"
    }

    package func encode(to encoder: any Encoder) throws {
        if runs.count == 1 { try runs[0].encode(to: encoder) }
        var fields: KeyedEncodingContainer<CodingKeys> = encoder.container(keyedBy: CodingKeys.self)
        if runs.count > 1 { try fields.encode(runs, forKey: .runs) }
        try fields.encode(headline, forKey: .headline)
        try fields.encode(loads, forKey: .allRounds)
        try fields.encode(servers, forKey: .servers)
        try fields.encode(machine, forKey: .machine)
        if isInterrupted { try fields.encode(true, forKey: .interrupted) }
        if !ratios.isEmpty { try fields.encode(ratios, forKey: .ratios) }
        if !comparisons.isEmpty { try fields.encode(comparisons, forKey: .comparisons) }
        if !thresholds.isEmpty { try fields.encode(thresholds, forKey: .thresholds) }
    }

    package var title: String { subject.title }

    /// The worst news comes first. The figures are those of the first load, because different loads cannot be compared.
    package var headline: [String] {
        func each(_ sentence: (LoadRounds) -> String?) -> [String] {
            loads.compactMap { load in sentence(load).map { loads.count > 1 ? "\(load.whole.title): \($0)" : $0 } }
        }
        let figures = each { $0.whole.name == loads[0].whole.name ? $0.figures(unit: subject.unit) : nil }
        return [overlap.map { "\($0)." }].compactMap(\.self) + each { $0.missedRate(unit: subject.unit) }
            + each(\.outage) + [remark].compactMap(\.self) + figures
            + (isInterrupted ? ["The benchmark was interrupted. These are its results so far."] : [])
    }

    package var checks: [BenchCheck] {
        let complaint = overlap.map { $0.prefix(1).lowercased() + $0.dropFirst() }
        let measured = BenchCheck(
            "the loads are measured", complaint == nil ? .valid : .invalid, complaint: complaint ?? "")
        // A fault is expected to cost operations, so there only thresholds judge.
        let rates: [BenchCheck] = loads.map(\.whole).compactMap { load in
            guard demandsRate, load.fault == nil, let demand = load.demand else { return nil }
            return BenchCheck(
                "\(load.title): the rate is reached", demand.isMissed ? .invalid : .valid,
                complaint: "the load reached only \(demand.percent) of its rate (\(load.title)); "
                    + "'holdfast bench capacity' finds the rate that holds")
        }
        return [measured] + rates + thresholds.map(BenchCheck.init) + comparisons.map(BenchCheck.init)
    }

    /// A sentence about the contestants whose locks have had two holders at once; nil if there is none.
    private var overlap: String? { BenchPage.Load.overlap(in: loads.map(\.whole)) }

    package func page(command: String) -> String {
        let page = BenchPage(
            subject: subject, loads: loads.map { ($0.description, $0.whole) }, comparisons: comparisons)
        return Page.document(self, tiles: page.tiles, sections: page.sections, command: command)
    }

    package func tables(_ palette: Palette) -> [String] {
        let figures = loads.count == 1 ? details(of: loads[0], palette) : overview(palette)
        if comparisons.isEmpty { return figures }
        var table: Table = Table(RatioComparison.heads, right: [1, 2, 3])
        for one in comparisons {
            let load: String = loads.first { $0.description == one.load }?.whole.title ?? ""
            table.add((["\(load): \(one.name)"] + one.figures + [one.verdict.rawValue]).map { Table.Cell($0) })
        }
        return figures + [""] + table.lines(palette) + ["The test is \(RatioComparison.method)."]
    }

    private func details(of load: LoadRounds, _ palette: Palette) -> [String] {
        var table: Table = Table(["", "value"], right: [1])
        for (name, value) in load.whole.details { table.add([Table.Cell(name), Table.Cell(value)]) }
        let title = load.description + (load.whole.seconds.map { ", \(BenchText.amount($0)) s" } ?? "")
        return [title] + BenchSpans.table("", load.whole.spans).lines(palette) + [""] + table.lines(palette)
    }

    private func overview(_ palette: Palette) -> [String] {
        let intervals: [String] = self.loads.compactMap { $0.perSecond?.text(BenchText.amount) }
        let loads: [BenchPage.Load] = self.loads.map(\.whole)
        let interval: [String] = intervals.count == loads.count ? ["interval"] : []
        let names: [String] = loads[0].contestant == nil ? [""] : ["", "library"]
        let fairness: [String] = loads.contains { $0.shares.count > 1 } ? ["fairness", "hand-over"] : []
        let heads: [String] = names + ["\(subject.unit)/s"] + interval + ["p50", "p99", "p99.9", "max"] + fairness
        var table: Table = Table(heads, right: Set(names.count..<heads.count))
        for (index, load) in loads.enumerated() {
            var texts: [String] = [index > 0 && loads[index - 1].name == load.name ? "" : load.name]
            if load.contestant != nil { texts.append(load.markedContestant) }
            var cells: [Table.Cell] = (texts + [BenchText.amount(load.perSecond)]).map { Table.Cell($0) }
            if !interval.isEmpty { cells.append(Table.Cell(intervals[index])) }
            cells += BenchSpans(load.latencies)?.cells ?? ["-", "-", "-", "-"]
            if !fairness.isEmpty {
                cells += [load.fairness ?? "", load.handOver.percentile(50)?.shown ?? ""].map { Table.Cell($0) }
            }
            table.add(cells)
        }
        var lines: [String] = table.lines(palette)
        if !fairness.isEmpty { lines.append("Fairness is the fewest cycles of a client, divided by the most.") }
        let struck: [String: [BenchPage.Load]] = Dictionary(grouping: loads) { $0.fault?.what ?? "" }
            .filter { !$0.key.isEmpty }
        for (fault, loads) in struck.sorted(by: { $0.key < $1.key }) {
            let names: [String] = struck.count > 1 ? Set(loads.compactMap(\.contestant)).sorted() : []
            let whose: String = names.isEmpty ? "" : " of \(names.joined(separator: " and "))"
            lines.append("The fault\(whose): \(fault), for the middle third of the time.".visible)
        }
        return lines
    }
}
