import Foundation
import HoldfastChaos
import HoldfastTerminal

/// The charts and tables of a benchmark's page.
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
        /// Each kind of time that was measured, for the table of a single load.
        package var spans: [(name: String, latencies: Latencies)] = []
        /// The length of a round; nil if the load has a fixed amount of work instead.
        package var seconds: Double?
        /// The longest time in which an operation waited and none succeeded.
        package var outage: Duration = .zero
        /// The operations that were due and not done, and all that were due.
        package var errors: Int = 0
        package var attempts: Int = 0
        /// Nil for a closed loop.
        package var demand: Demand?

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
    let comparisons: [RatioComparison]

    /// Those with an empty body are left out.
    var sections: [(title: String, body: String)] {
        [
            ("Against the baseline", baseline), ("Over time", overTime), ("Throughput", throughput),
            ("Latency", percentiles), ("Fairness", fairness), ("What ran", details),
        ]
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

    /// All tiles show the first load, because the figures of different loads cannot be compared.
    var tiles: String {
        guard let alike = grouped(by: \.name).first, let first = alike.first else { return "" }
        if first.contestant != nil {
            return HTML.tiles(
                alike.map { load in
                    let name: [String?] = [load.markedContestant, load.name, load.servers?.counted("server")]
                    return (
                        name.compactMap(\.self).joined(separator: ", "),
                        "\(BenchText.amount(load.perSecond)) \(subject.unit)/s"
                    )
                })
        }
        return HTML.tiles([
            ("\(subject.unit) per second, \(first.name)", BenchText.amount(first.perSecond)),
            ("median latency, \(first.name)", Page.time(50, of: first.latencies)),
            ("p99, \(first.name)", Page.time(99, of: first.latencies)),
            ("longest outage, \(first.name)", first.outage.shown),
        ])
    }

    private var baseline: String {
        if comparisons.isEmpty { return "" }
        let rows: [[String]] = comparisons.map { comparison in
            let load: String = loads.first { $0.description == comparison.load }?.results.title ?? ""
            return [HTML.escape("\(load): \(comparison.name)")] + comparison.figures
                + [HTML.badge(comparison.verdict.rawValue, BenchCheck(comparison).verdict)]
        }
        let reasons: [String] = Set(comparisons.compactMap(\.reason)).sorted().map {
            HTML.note("It cannot tell: \($0).")
        }
        return HTML.table(RatioComparison.heads, rows) + reasons.joined()
            + HTML.note("The test is \(RatioComparison.method).")
    }

    private var details: String {
        loads.map { description, load in
            "<details\(loads.count == 1 ? " open" : "")><summary>\(HTML.escape(load.title))</summary>"
                + HTML.note(description) + Page.pairs(load.details) + "</details>"
        }.joined()
    }
}
