import Foundation
import HoldfastChaos

extension BenchPage {
    /// Throughput against clients, if the loads differ in those.
    var throughput: String {
        let sweep: [(clients: Int, perSecond: Double, name: String)] = loads.compactMap { _, load in
            load.clients.map { ($0, load.perSecond, load.name) }
        }.sorted { $0.clients < $1.clients }
        guard let first = sweep.first, let last = sweep.last, first.clients < last.clients else { return "" }
        func place(_ clients: Int) -> Double {
            log(Double(clients) / Double(first.clients)) / log(Double(last.clients) / Double(first.clients))
        }
        let curve: LineChart.Curve = LineChart.Curve(
            name: "\(subject.unit) per second, from \(first.name) to \(last.name)", style: "c0",
            points: sweep.map { (place($0.clients), $0.perSecond) })
        return LineChart(
            label: "Throughput against clients", scale: .linear, curves: [curve],
            axis: sweep.map { (place($0.clients), "\($0.clients)") }, showsPoints: true
        ).html
    }

    /// The horizontal axis counts nines: 1 for p90, 2 for p99. A curve ends where no value is left above it.
    var percentiles: String {
        func nines(_ load: Load) -> Double { min(4, log10(Double(max(1, load.latencies.count)))) }
        let most: Double = max(1, loads.map { nines($0.results) }.max() ?? 1)
        let curves: [LineChart.Curve] = loads.enumerated().map { index, entry in
            let load: Load = entry.results
            let points: [(place: Double, value: Double)] = stride(from: 0, through: nines(load), by: most / 120)
                .compactMap { nines in
                    load.latencies.percentile(100 * (1 - pow(10, -nines))).map { (nines / most, $0.inMicroseconds) }
                }
            return LineChart.Curve(name: load.name, style: "c\(index % 8)", points: points)
        }
        let marks: [(nines: Double, text: String)] = [(log10(2), "p50"), (1, "p90"), (2, "p99"), (3, "p99.9")]
        let axis: [(place: Double, text: String)] = (marks + [(4, "p99.99")]).filter { $0.nines <= most }
            .map { ($0.nines / most, $0.text) }
        let rows: [[String]] = loads.map { _, load in
            [escape(load.name), BenchText.amount(load.perSecond)]
                + [50, 99, 99.9, 100].map { time($0, of: load.latencies) }
        }
        return note(subject.latency)
            + LineChart(label: "Latency by percentile", scale: .times, curves: curves, axis: axis).html
            + HTMLTable.text(["", "\(subject.unit)/s", "p50", "p99", "p99.9", "max"], rows)
    }

    var fairness: String { loads.map(\.results).filter { $0.shares.count > 1 }.map { fairness(of: $0) }.joined() }

    private func fairness(of load: Load) -> String {
        let shares: [Int] = load.shares.sorted(by: >)
        let largest: Double = Double(max(1, shares[0]))
        // The first and the last are among them.
        let count: Int = min(64, shares.count)
        let bars: [String] = (0..<count).map { shares[$0 * (shares.count - 1) / (count - 1)] }.map {
            "<div style=\"height:\(Plot.number(Double($0) / largest * 100))%\" title=\"\($0) turns\"></div>"
        }
        return "<h3>\(escape(load.name))</h3>"
            + tiles([
                ("between two holders, median", time(50, of: load.handOver)),
                ("smallest share, of the largest", String(format: "%.2f", Double(shares[shares.count - 1]) / largest)),
                ("longest wait", time(100, of: load.latencies)),
            ])
            + "<div class=\"bars\" role=\"img\" aria-label=\"Turns of each client\">\(bars.joined())</div>"
            + note("Each bar is a client. They held the lock \(shares[shares.count - 1]) to \(shares[0]) times.")
    }

    var overTime: String { loads.map(\.results).map { overTime(of: $0) }.joined() }

    private func overTime(of load: Load) -> String {
        guard let first = load.timeline.first, let last = load.timeline.last else { return "" }
        let length: Double = last.seconds + first.seconds
        func curve(_ name: String, _ style: String, _ value: (TimeSeries.Point) -> Double?) -> LineChart.Curve {
            let points: [(place: Double, value: Double)] = load.timeline.compactMap { point in
                value(point).map { (point.seconds / length, $0) }
            }
            return LineChart.Curve(name: name, style: style, points: points)
        }
        let axis: [(place: Double, text: String)] = (0...4).map {
            (Double($0) / 4, "\(Plot.hundredths(length * Double($0) / 4)) s")
        }
        let band: (from: Double, to: Double, name: String)? = load.fault.map {
            ($0.began / length, $0.ended / length, $0.what)
        }
        let rate: LineChart = LineChart(
            label: "Throughput over time", scale: .linear,
            curves: [curve("\(subject.unit) per second", "c0") { $0.perSecond }], axis: axis, band: band)
        let latency: LineChart = LineChart(
            label: "Latency over time", scale: .times,
            curves: [
                curve("longest latency", "c3") { $0.longestMicroseconds },
                curve("mean latency", "c1") { $0.meanMicroseconds },
            ], axis: axis, band: band)
        return "<h3>\(escape(load.name))</h3>" + rate.html + "<br>" + latency.html
    }
}
