import HoldfastChaos

/// The results of a benchmark as one page that needs no other file and no script.
package struct BenchPage: Sendable {
    /// The words of what was measured.
    package struct Subject: Sendable {
        /// Such as "Locks".
        var title: String
        /// The unit of the throughput, such as "cycles".
        package var unit: String
        /// A sentence that explains the latencies.
        var latency: String

        package init(title: String, unit: String, latency: String) {
            self.title = title
            self.unit = unit
            self.latency = latency
        }
    }

    /// The results of one load.
    package struct Load: Sendable {
        /// A short name, such as "16 clients".
        package var name: String
        package var perSecond: Double
        package var latencies: Latencies
        /// The cycles of each client, if the clients competed for one lock.
        package var shares: [Int] = []
        package var handOver: Latencies = Latencies()
        package var timeline: [TimeSeries.Point] = []
        package var fault: BenchFault.Record?
        package var details: [(name: String, value: String)] = []
        /// Its place on the axis of clients; nil if it differs from the other loads in more than that.
        package var clients: Int?

        package init(name: String, perSecond: Double, latencies: Latencies) {
            self.name = name
            self.perSecond = perSecond
            self.latencies = latencies
        }
    }

    let subject: Subject
    let loads: [(description: String, results: Load)]
    let machine: MachineFacts
    let comparisons: [RatioComparison]
    let command: String

    /// - Parameter command: The command that repeats the measurement. It must hold no password.
    package init(
        _ subject: Subject, loads: [(description: String, results: Load)], machine: MachineFacts,
        comparisons: [RatioComparison], command: String
    ) {
        self.subject = subject
        self.loads = loads
        self.machine = machine
        self.comparisons = comparisons
        self.command = command
    }

    package var html: String {
        let sections: [(title: String, body: String)] = [
            ("Against the baseline", baseline), ("Over time", overTime), ("Throughput", throughput),
            ("Latency", percentiles), ("Fairness", fairness), ("What ran", details), ("Machine and versions", facts),
            ("Repeat this run", "<pre>\(escape(command))</pre>"),
        ]
        let shown: [String] = sections.filter { !$0.body.isEmpty }.map { "<section><h2>\($0)</h2>\($1)</section>" }
        let warning: String = "<p class=\"summary unknown\">This program was built without optimisation.</p>"
        return """
            <!doctype html>
            <html lang="en"><head><meta charset="utf-8"><meta name="viewport" content="width=device-width">
            <title>Holdfast benchmark: \(subject.title)</title>
            <style>\(HTMLStyle.sheet)\(Self.style)</style></head><body><main>
            <header><p class="kicker">Holdfast benchmark</p><h1>\(subject.title)</h1>
            <p>Measured on \(machine.date), on \(machine.cores) cores.</p>
            \(machine.isOptimised ? "" : warning)\(headline)</header>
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
        td{overflow-wrap:anywhere}.pairs td:first-child{color:var(--soft);width:50%}
        """

    func escape(_ text: String) -> String { JUnitReport.escape(text) }

    func note(_ text: String) -> String { "<p class=\"note\">\(escape(text))</p>" }

    func tiles(_ facts: [(name: String, value: String)]) -> String {
        let cells: [String] = facts.map { "<div><dt>\(escape($0.name))</dt><dd>\(escape($0.value))</dd></div>" }
        return "<dl class=\"facts\">\(cells.joined())</dl>"
    }

    func time(_ percentile: Double, of latencies: Latencies) -> String {
        latencies.percentile(percentile).map { BenchText.time($0.inMicroseconds) } ?? "–"
    }

    private func pairs(_ rows: [(name: String, value: String)]) -> String {
        let cells: [String] = rows.map { "<tr><td>\(escape($0.name))</td><td>\(escape($0.value))</td></tr>" }
        return "<table class=\"pairs\">\(cells.joined())</table>"
    }

    private var headline: String {
        let all: [Load] = loads.map(\.results)
        guard let first = all.first, let fastest = all.max(by: { $0.perSecond < $1.perSecond }) else { return "" }
        return tiles([
            ("\(subject.unit) per second, \(fastest.name)", BenchText.amount(fastest.perSecond)),
            ("median latency, \(first.name)", time(50, of: first.latencies)),
            ("p99, \(first.name)", time(99, of: first.latencies)),
        ])
    }

    private var baseline: String {
        if comparisons.isEmpty { return "" }
        let rows: [[String]] = comparisons.map { comparison in
            let load: String = loads.first { $0.description == comparison.load }?.results.name ?? ""
            return [
                escape("\(load): \(comparison.name)"), BenchText.amount(comparison.baseline),
                BenchText.amount(comparison.now), "\(BenchText.amount((comparison.noise * 100).rounded())) %",
                "<span class=\"badge \(comparison.verdict == .worse ? "invalid" : "valid")\">"
                    + "\(comparison.verdict.rawValue)</span>",
            ]
        }
        return HTMLTable.text(["ratio", "baseline", "now", "noise", "verdict"], rows)
    }

    private var details: String {
        loads.map { "<h3>\(escape($0.results.name))</h3>" + note($0.description) + pairs($0.results.details) }.joined()
    }

    private var facts: String {
        let rows: [(name: String, value: String?)] = [
            ("processor", machine.processor), ("cores", "\(machine.cores)"),
            ("memory", "\(machine.memoryGigabytes) GB"), ("load average before the run", machine.load.map { "\($0)" }),
            ("system", machine.system), ("kernel", machine.kernel), ("Holdfast", machine.holdfast),
            ("server", machine.server),
        ]
        return pairs(rows.compactMap { name, value in value.map { (name, $0) } })
            + note("Servers that the benchmark starts share these cores with its clients.")
    }
}
