import HoldfastChaos
import HoldfastHistory
import HoldfastProcess
import HoldfastRuntime

/// The parts that all pages of benchmarks share. A page needs no other file and no script.
enum Page {
    /// - Parameter sections: Those with an empty body are left out.
    static func document(
        _ result: some BenchResult, tiles: String, sections: [(title: String, body: String)], command: String
    ) -> String {
        let machine = result.machine
        let servers = result.servers.map { (name: "\($0.role), \($0.owner)", value: $0.condition) }
        let all =
            [("Thresholds", thresholds(result.thresholds))] + sections + [
                ("Servers", pairs(servers)), ("Machine and versions", facts(machine)),
                ("Repeat this run", "<pre>\(escape(command))</pre>"),
            ]
        let shown = all.filter { !$1.isEmpty }.map { "<section><h2>\($0)</h2>\($1)</section>" }
        let warning = machine.isOptimised ? "" : "<p class=\"summary unknown\">\(BuildMode.unoptimisedNote)</p>"
        let style = result.conclusion.verdict.rawValue
        let headline = result.headline.enumerated().map {
            "<p\($0 == 0 ? " class=\"summary \(style)\"" : "")>\(escape($1))</p>"
        }
        return """
            <!doctype html>
            <html lang="en"><head><meta charset="utf-8"><meta name="viewport" content="width=device-width">
            <title>Holdfast benchmark: \(result.title)</title>
            <style>\(HTMLStyle.sheet)\(Self.style)</style></head><body><main>
            <header><p class="kicker">Holdfast benchmark</p><h1>\(result.title)</h1>
            <p>Measured on \(machine.date), on \(machine.cores) cores.</p>
            \(warning)\(headline.joined())\(tiles)</header>
            \(shown.joined(separator: "\n"))
            </main></body></html>

            """
    }

    private static let style: String = """

        main{max-width:900px}.chart{grid-template-columns:60px minmax(0,1fr)}.chart svg{overflow:visible}
        .chart .axis span:nth-child(n){display:inline}.points{stroke-width:8;stroke-linecap:round;fill:none}
        .legend+table{margin-top:1rem}.note{color:var(--soft);font-size:.9rem;margin:.3rem 0 .8rem}
        .bars{display:flex;gap:2px;align-items:flex-end;height:120px;margin-top:1rem;
        border-bottom:1px solid var(--line)}.bars div{flex:1;background:var(--c0);border-radius:3px 3px 0 0}
        td,header p{overflow-wrap:anywhere}.pairs td:first-child{color:var(--soft);width:50%}
        path.limit,path.marker{stroke-width:2;stroke-dasharray:6 4}path.limit{stroke:var(--doubt)}
        path.marker{stroke:var(--good)}i.limit{background:var(--doubt)}i.marker{background:var(--good)}
        """

    static func escape(_ text: String) -> String { JUnitReport.escape(text) }

    static func note(_ text: String) -> String { "<p class=\"note\">\(escape(text))</p>" }

    static func tiles(_ facts: [(name: String, value: String)]) -> String {
        let cells: [String] = facts.map { "<div><dt>\(escape($0.name))</dt><dd>\(escape($0.value))</dd></div>" }
        return "<dl class=\"facts\">\(cells.joined())</dl>"
    }

    static func time(_ percentile: Double, of latencies: Latencies) -> String {
        latencies.percentile(percentile)?.shown ?? "–"
    }

    static func pairs(_ rows: [(name: String, value: String)]) -> String {
        let cells: [String] = rows.map { "<tr><td>\(escape($0.name))</td><td>\(escape($0.value))</td></tr>" }
        return "<table class=\"pairs\">\(cells.joined())</table>"
    }

    private static func thresholds(_ results: [Threshold.Result]) -> String {
        let rows = results.map { result in
            let badge = result.passed ? "valid\">holds" : "invalid\">does not hold"
            return ["\(result.load): \(result.threshold)", result.measured].map(escape)
                + ["<span class=\"badge \(badge)</span>"]
        }
        return rows.isEmpty ? "" : HTMLTable.text(["threshold", "measured", "verdict"], rows)
    }

    private static func facts(_ machine: MachineFacts) -> String {
        let rows: [(name: String, value: String?)] = [
            ("processor", machine.processor), ("cores", "\(machine.cores)"),
            ("memory", "\(machine.memoryGigabytes) GB"), ("load average before the run", machine.load.map { "\($0)" }),
            ("system", machine.system), ("kernel", machine.kernel), ("Holdfast", machine.holdfast),
        ]
        return pairs(rows.compactMap { name, value in value.map { (name, $0) } })
            + note("Servers that the benchmark starts share these cores with its clients.")
    }
}
