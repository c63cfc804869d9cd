import HoldfastChaos
import HoldfastRuntime

extension CapacityReport {
    package func page(command: String) -> String {
        let (heads, rows) = stageTable
        let parts = spans.map { span in [span.name] + [50, 99, 99.9, 100].map { Page.time($0, of: span.latencies) } }
        let sections: [(title: String, body: String)] = [
            ("Latency over throughput", curve),
            ("At the capacity", parts.isEmpty ? "" : HTML.table(["", "p50", "p99", "p99.9", "max"], parts)),
            ("Stages", HTML.note(traits.description) + HTML.table(heads, rows, texts: [heads.count - 1])),
        ]
        let tiles: [(name: String, value: String)] = [
            ("\(unit) per second", capacity.map { (isLowerBound ? "≥ " : "") + BenchText.amount($0) } ?? "–"),
            ("p99", capacity == nil ? "–" : Page.time(99, of: times(\.latency))),
            ("limit of the p99", limit?.shown ?? "–"),
        ]
        return Page.document(self, tiles: HTML.tiles(tiles), sections: sections, command: command)
    }

    /// The last stage of each rate is a point. Beyond the knee the throughput stays, and only the latency grows.
    private var curve: String {
        let newest = Dictionary(stages.map { ($0.rate, $0) }) { $1 }.values.sorted { $0.rate < $1.rate }
        let ticks = LineChart.linearTicks(upTo: newest.map(\.perSecond).max() ?? 0)
        let highest = ticks[ticks.count - 1]
        func point(_ stage: CapacityStage, _ percentile: Double) -> (place: Double, value: Double)? {
            stage.latency.percentile(percentile).map { (stage.perSecond / highest, $0.inMicroseconds) }
        }
        var chart = LineChart(
            label: "Latency over throughput", scale: .times,
            curves: [
                LineChart.Curve(name: "p99", style: "c3", points: newest.compactMap { point($0, 99) }),
                LineChart.Curve(name: "median", style: "c0", points: newest.compactMap { point($0, 50) }),
            ], axis: ticks.map { ($0 / highest, BenchText.amount($0)) }, drawing: .linesAndPoints)
        chart.limit = limit.map { ($0.inMicroseconds, "limit of the p99") }
        chart.marker = confirmed.map { ($0.perSecond / highest, "knee: \(BenchText.amount($0.rate)) a second") }
        return HTML.note("\(traits.latency) The horizontal axis has the \(unit) that were done in a second.")
            + chart.html
    }
}
