import Foundation
import HoldfastChaos
import HoldfastTerminal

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
        /// The contestant's name, if several took turns.
        package var contestant: String?
        /// The number of servers on which a contestant locks.
        package var servers: Int?
        /// How often a lock was seen to have two holders.
        package var overlaps: Int = 0

        package init(name: String, perSecond: Double, latencies: Latencies) {
            self.name = name
            self.perSecond = perSecond
            self.latencies = latencies
        }

        /// The name with the contestant.
        package var title: String { contestant.map { "\($0), \(name)" } ?? name }

        var markedContestant: String { (contestant ?? name) + (overlaps > 0 ? " (UNSAFE)" : "") }

        /// The fewest cycles of a client, divided by the most; nil unless the clients competed.
        var fairness: String? {
            guard shares.count > 1, let least = shares.min(), let most = shares.max() else { return nil }
            return String(format: "%.2f", Double(least) / Double(max(1, most)))
        }

        static func overlap(in loads: [Load]) -> String? {
            let names: Set<String> = Set(loads.filter { $0.overlaps > 0 }.map { $0.contestant ?? "the library" })
            if names.isEmpty { return nil }
            return "Two clients held one lock at once with \(names.sorted().joined(separator: " and with ")), so its "
                + "speed means nothing; 'holdfast verify --adapter' finds the cause"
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
        let warning: String = "<p class=\"summary unknown\">\(BuildMode.unoptimisedNote)</p>"
        let overlap: String? = Load.overlap(in: loads.map(\.results))
            .map { "<p class=\"summary invalid\">\(escape($0)).</p>" }
        return """
            <!doctype html>
            <html lang="en"><head><meta charset="utf-8"><meta name="viewport" content="width=device-width">
            <title>Holdfast benchmark: \(subject.title)</title>
            <style>\(HTMLStyle.sheet)\(Self.style)</style></head><body><main>
            <header><p class="kicker">Holdfast benchmark</p><h1>\(subject.title)</h1>
            <p>Measured on \(machine.date), on \(machine.cores) cores.</p>
            \(machine.isOptimised ? "" : warning)\(overlap ?? "")\(headline)</header>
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

    /// The results that agree in a property, in the order of their first appearance.
    func grouped(by property: (Load) -> String?) -> [[Load]] {
        var groups: [[Load]] = []
        for (_, load) in loads {
            if let index = groups.firstIndex(where: { property($0[0]) == property(load) }) {
                groups[index].append(load)
            } else {
                groups.append([load])
            }
        }
        return groups
    }

    private func pairs(_ rows: [(name: String, value: String)]) -> String {
        let cells: [String] = rows.map { "<tr><td>\(escape($0.name))</td><td>\(escape($0.value))</td></tr>" }
        return "<table class=\"pairs\">\(cells.joined())</table>"
    }

    /// All tiles show the first load, because the figures of different loads cannot be compared.
    private var headline: String {
        guard let alike = grouped(by: \.name).first, let first = alike.first else { return "" }
        if first.contestant != nil {
            return tiles(
                alike.map { load in
                    let name: [String?] = [load.markedContestant, load.name, load.servers?.counted("server")]
                    return (
                        name.compactMap(\.self).joined(separator: ", "),
                        "\(BenchText.amount(load.perSecond)) \(subject.unit)/s"
                    )
                })
        }
        return tiles([
            ("\(subject.unit) per second, \(first.name)", BenchText.amount(first.perSecond)),
            ("median latency, \(first.name)", time(50, of: first.latencies)),
            ("p99, \(first.name)", time(99, of: first.latencies)),
        ])
    }

    private var baseline: String {
        if comparisons.isEmpty { return "" }
        let rows: [[String]] = comparisons.map { comparison in
            let load: String = loads.first { $0.description == comparison.load }?.results.title ?? ""
            let style: String =
                comparison.verdict == .worse ? "invalid" : comparison.verdict == .unknown ? "unknown" : "valid"
            return [escape("\(load): \(comparison.name)")] + comparison.figures
                + ["<span class=\"badge \(style)\">\(comparison.verdict.rawValue)</span>"]
        }
        let reasons: [String] = Set(comparisons.compactMap(\.reason)).sorted().map { note("It cannot tell: \($0).") }
        return HTMLTable.text(RatioComparison.heads, rows) + reasons.joined()
            + note("The test is \(RatioComparison.method).")
    }

    private var details: String {
        loads.map { description, load in
            "<details\(loads.count == 1 ? " open" : "")><summary>\(escape(load.title))</summary>"
                + note(description) + pairs(load.details) + "</details>"
        }.joined()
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
