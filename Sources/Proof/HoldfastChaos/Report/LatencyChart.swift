import Algorithms
import Foundation
import Histogram
import HoldfastHistory
import HoldfastRuntime

/// How long locks were waited for: over the time of the run, and in percentiles of HDR histograms, while nothing was
/// done to anybody and while something was.
struct LatencyChart {
    private static let height = 200.0
    /// Of a percentile something can be said when this many grants are above it.
    private static let evidence = 1.0
    /// A longer wait counts as this many nanoseconds.
    private static let longest: UInt64 = 60_000_000_000

    private struct Curve {
        var title: String
        var style: String
        var waits: Histogram<UInt32> = Histogram(
            highestTrackableValue: LatencyChart.longest, numberOfSignificantValueDigits: .three)
    }

    /// When the grant came, and after how many milliseconds.
    private var grants: [(at: Int64, wait: Double)] = []
    private var all = Curve(title: "all", style: "all")
    private var quiet = Curve(title: "without a fault", style: "quiet")
    private var struck = Curve(title: "during faults", style: "struck")
    private let history: History
    private let plot: Plot
    private let decades: Double

    init(_ history: History) {
        self.history = history
        plot = Plot(history)
        // For each number of faults that have begun, the time until which one of them lasts.
        let ends: [Int64] = history.faults.reductions(.min) { max($0, $1.ended ?? $1.began) }
        for acquisition in history.operations(HistoryFunction.acquire) where acquisition.outcome == .ok {
            guard let completed = acquisition.completed else { continue }
            let wait = Duration.nanoseconds(completed - acquisition.invoked)
            grants.append((completed, Double(wait.nanoseconds) / 1e6))
            let counted: UInt64 = min(UInt64(max(1, wait.nanoseconds)), Self.longest)
            _ = all.waits.record(counted)
            let isStruck = ends[history.faults.partitioningIndex { $0.began > completed }] >= acquisition.invoked
            _ = isStruck ? struck.waits.record(counted) : quiet.waits.record(counted)
        }
        // Decades from a tenth of a millisecond up.
        decades = max(1, ceil(log10(max(1, grants.map(\.wait).max() ?? 1)))) + 1
    }

    func html() -> String {
        if grants.isEmpty { return "" }
        return overTime() + "<h3>Percentiles</h3>" + percentiles() + table()
            + "<p class=\"legend\">From the beginning of the attempt that was granted. Both scales of the percentiles "
            + "are logarithmic; a percentile is left out where too few grants are above it.</p>"
    }

    private func y(_ milliseconds: Double) -> Double {
        let part = (log10(max(0.1, milliseconds)) + 1) / decades
        return Self.height - 6 - part * (Self.height - 16)
    }

    private var scale: [Double] { (0...Int(decades)).map { pow(10, Double($0) - 1) } }

    private var names: [String] {
        scale.map { "<text x=\"10\" y=\"\(Plot.number(y($0) + 4))\">\(Plot.milliseconds($0))</text>" }
    }

    private var grid: [String] { scale.map { Plot.rule(y: y($0)) } }

    private func overTime() -> String {
        let dots = Plot.thinned(grants, weight: \.wait).map {
            "M\(Plot.number(plot.x($0.at))) \(Plot.number(y($0.wait)))h0"
        }
        let marks =
            plot.bands(history, height: Self.height) + grid + ["<path class=\"dots\" d=\"\(dots.joined())\"/>"]
        return Plot.chart(
            height: Self.height, label: "Waiting times over the run", names: names, marks: marks, axis: plot.seconds)
    }

    // MARK: - Percentiles

    private static let marked = [0, 50, 90, 99, 99.9, 99.99]

    /// How many powers of ten of the grants are left above a percentile: 0 for 0, 1 for 90, 2 for 99.
    private static func rarity(_ percentile: Double) -> Double { -log10(1 - percentile / 100) }

    private static func isKnown(_ percentile: Double, of waits: Histogram<UInt32>) -> Bool {
        Double(waits.totalCount) * (1 - percentile / 100) >= evidence
    }

    private static func milliseconds(_ percentile: Double, of waits: Histogram<UInt32>) -> Double? {
        guard percentile == 100 || isKnown(percentile, of: waits) else { return nil }
        return waits.totalCount == 0 ? nil : Double(waits.valueAtPercentile(percentile)) / 1e6
    }

    private func percentiles() -> String {
        let most = max(1, log10(Double(max(1, all.waits.totalCount))))
        func x(_ percentile: Double) -> Double { Self.rarity(percentile) / most * Plot.width }
        let shown = Self.marked.filter { Self.rarity($0) <= most }
        var marks = grid
        for percentile in shown {
            marks.append("<path class=\"rule\" d=\"M\(Plot.number(x(percentile))) 0V\(Plot.number(Self.height))\"/>")
        }
        for curve in [quiet, struck] {
            let points = stride(from: 0, through: most, by: most / 120).compactMap { rarity -> String? in
                let percentile = 100 * (1 - pow(10, -rarity))
                return Self.milliseconds(percentile, of: curve.waits).map {
                    "\(Plot.number(x(percentile))) \(Plot.number(y($0)))"
                }
            }
            if points.isEmpty { continue }
            marks.append("<path class=\"curve \(curve.style)\" d=\"M\(points.joined(separator: "L"))\"/>")
        }
        return Plot.chart(
            height: Self.height, label: "Waiting times by percentile", names: names, marks: marks,
            axis: shown.map { (x($0) / Plot.width, "p\(Plot.hundredths($0))") })
    }

    private func table() -> String {
        let shown = [50, 90, 99, 99.9, 100]
        let heads = shown.map { $0 == 100 ? "max" : "p\(Plot.number($0))" }
        let rows = [all, quiet, struck].filter { $0.waits.totalCount > 0 }.map { curve in
            let swatch = curve.style == "all" ? "" : "<i class=\"\(curve.style)\"></i>"
            return [swatch + curve.title, "\(curve.waits.totalCount)"]
                + shown.map { Self.milliseconds($0, of: curve.waits).map(Plot.milliseconds) ?? "–" }
        }
        return HTMLTable.text(["", "grants"] + heads, rows)
    }
}
