import HoldfastChaos
import HoldfastHistory
import HoldfastProcess
import HoldfastRuntime

/// The parts that all pages of benchmarks share.
enum Page {
    /// - Parameter sections: Those with an empty body are left out.
    static func document(
        _ result: some BenchResult, tiles: String, sections: [(title: String, body: String)], command: String
    ) -> String {
        let machine = result.machine
        let servers = result.servers.map { (name: "\($0.role), \($0.owner)", value: $0.condition) }
        let closing = [
            ("Servers", pairs(servers)), ("Machine and versions", facts(machine)),
            ("Repeat this run", HTML.preformatted(command)),
        ]
        return HTML.page(
            result.title, by: "Holdfast benchmark", style: style,
            introduction: [
                HTML.paragraphs(["Measured on \(machine.date), on \(machine.cores) cores."]),
                machine.isOptimised ? "" : HTML.summary(BuildMode.unoptimisedNote, .unknown),
                result.headline.first.map { HTML.summary($0, result.conclusion.verdict) } ?? "",
                HTML.paragraphs(Array(result.headline.dropFirst())), tiles,
            ], sections: [("Thresholds", thresholds(result.thresholds))] + sections + closing)
    }

    private static let style: String = """

        main{max-width:900px}.chart{grid-template-columns:60px minmax(0,1fr)}.chart svg{overflow:visible}
        .chart .axis span:nth-child(n){display:inline}
        .bars{display:flex;gap:2px;align-items:flex-end;height:120px;margin-top:1rem;
        border-bottom:1px solid var(--line)}.bars div{flex:1;background:var(--c0);border-radius:3px 3px 0 0}
        td,header p{overflow-wrap:anywhere}.pairs td:first-child{color:var(--soft);width:50%}
        path.limit,path.marker{stroke-width:2;stroke-dasharray:6 4}path.limit{stroke:var(--doubt)}
        path.marker{stroke:var(--good)}i.limit{background:var(--doubt)}i.marker{background:var(--good)}
        """

    static func time(_ percentile: Double, of latencies: Latencies) -> String {
        latencies.percentile(percentile)?.shown ?? "–"
    }

    static func pairs(_ rows: [(name: String, value: String)]) -> String {
        let cells: [String] = rows.map { "<tr><td>\(HTML.escape($0.name))</td><td>\(HTML.escape($0.value))</td></tr>" }
        return "<table class=\"pairs\">\(cells.joined())</table>"
    }

    private static func thresholds(_ results: [Threshold.Result]) -> String {
        let rows = results.map { result in
            ["\(result.load): \(result.threshold)", result.measured].map(HTML.escape)
                + [result.passed ? HTML.badge("holds", .valid) : HTML.badge("does not hold", .invalid)]
        }
        return rows.isEmpty ? "" : HTML.table(["threshold", "measured", "verdict"], rows)
    }

    private static func facts(_ machine: MachineFacts) -> String {
        let rows: [(name: String, value: String?)] = [
            ("processor", machine.processor), ("cores", "\(machine.cores)"),
            ("memory", "\(machine.memoryGigabytes) GB"), ("load average before the run", machine.load.map { "\($0)" }),
            ("system", machine.system), ("kernel", machine.kernel), ("Holdfast", machine.holdfast),
        ]
        return pairs(rows.compactMap { name, value in value.map { (name, $0) } })
            + HTML.note("Servers that the benchmark starts share these cores with its clients.")
    }
}

extension LineChart.Scale {
    static var amounts: Self { .linear(BenchText.amount) }
    /// In microseconds.
    static var times: Self { .logarithmic(BenchText.time) }
}
