import Algorithms
import HoldfastHistory

/// How long locks were waited for: over the time of the run, and in percentiles without and during faults.
struct LatencyChart {
    private struct Waits {
        let title: String
        let style: String
        /// In microseconds, the shortest first.
        let times: [Double]

        /// Nil if no grant is above it.
        func percentile(_ percentile: Double) -> Double? {
            let count = Double(times.count)
            guard percentile == 100 || count * (100 - percentile) >= 100 else { return nil }
            return times[max(1, Int((count * percentile / 100).rounded(.up))) - 1]
        }
    }

    /// When the grant came, after how many microseconds, and whether a fault was under way meanwhile.
    private var grants: [(at: Int64, wait: Double, isStruck: Bool)] = []
    private let history: History

    init(_ history: History) {
        self.history = history
        // For each number of faults that have begun, the time until which one of them lasts.
        let ends: [Int64] = history.faults.reductions(.min) { max($0, $1.ended ?? $1.began) }
        for acquisition in history.operations(HistoryFunction.acquire) where acquisition.outcome == .ok {
            guard let completed = acquisition.completed else { continue }
            let isStruck = ends[history.faults.partitioningIndex { $0.began > completed }] >= acquisition.invoked
            grants.append((completed, Double(completed - acquisition.invoked) / 1000, isStruck))
        }
    }

    func html() -> String {
        if grants.isEmpty { return "" }
        let groups = [
            Waits(title: "all", style: "", times: grants.map(\.wait).sorted()),
            Waits(title: "without a fault", style: "c0", times: grants.filter { !$0.isStruck }.map(\.wait).sorted()),
            Waits(title: "during faults", style: "struck", times: grants.filter(\.isStruck).map(\.wait).sorted()),
        ].filter { !$0.times.isEmpty }
        let percentiles = LineChart(
            label: "Waiting times by percentile", scale: .logarithmic(Self.text),
            percentilesOf: groups.dropFirst().map { ($0.title, $0.style, $0.times.count, $0.percentile) })
        let rows = groups.map { waits in
            [waits.title, "\(waits.times.count)"]
                + [50, 90, 99, 99.9, 100].map { waits.percentile($0).map(Self.text) ?? "–" }
        }
        return overTime + "<h3>Percentiles</h3>" + percentiles.html
            + HTML.table(["", "grants", "p50", "p90", "p99", "p99.9", "max"], rows)
            + "<p class=\"legend\">From the beginning of the attempt that was granted. Both scales of the percentiles "
            + "are logarithmic; a percentile is left out where too few grants are above it.</p>"
    }

    private var overTime: String {
        let plot = Plot(history)
        // Shorter waits would add decades in which nothing is to be seen.
        let dots = Plot.thinned(grants, weight: \.wait).map { (plot.x($0.at) / Plot.width, max(100, $0.wait)) }
        var chart = LineChart(
            label: "Waiting times over the run", scale: .logarithmic(Self.text),
            curves: [LineChart.Curve(name: "a grant", style: "c0", points: dots)], axis: plot.seconds, drawing: .dots)
        chart.background = plot.bands(history, height: LineChart.height)
        return chart.html
    }

    private static func text(_ microseconds: Double) -> String { Plot.milliseconds(microseconds / 1000) }
}
