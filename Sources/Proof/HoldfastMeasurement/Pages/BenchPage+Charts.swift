import Foundation
import HoldfastChaos

extension BenchPage {
    /// Throughput against clients, if the loads differ in those. Each contestant has a curve.
    var throughput: String {
        let counts: [Int] = Set(loads.compactMap(\.results.clients)).sorted()
        guard let first = counts.first, let last = counts.last, first < last else { return "" }
        func place(_ clients: Int) -> Double {
            log(Double(clients) / Double(first)) / log(Double(last) / Double(first))
        }
        let curves: [LineChart.Curve] = grouped(by: \.contestant).enumerated().map { index, own in
            let sweep: [Load] = own.filter { $0.clients != nil }
            let range: String = "\(subject.unit) per second, from \(sweep[0].name) to \(sweep[sweep.count - 1].name)"
            return LineChart.Curve(
                name: own[0].contestant == nil ? range : own[0].markedContestant, style: Self.style(index),
                points: sweep.map { (place($0.clients ?? first), $0.perSecond) })
        }
        let chart: LineChart = LineChart(
            label: "Throughput against clients", scale: .amounts, curves: curves,
            axis: counts.map { (place($0), "\($0)") }, drawing: .linesAndPoints)
        return (curves.count > 1 ? HTML.note("The \(subject.unit) per second, over the number of clients.") : "")
            + chart.html
    }

    /// The classes of the style sheet, in an order in which neighbours differ most.
    private static func style(_ index: Int) -> String { "c\([0, 3, 1, 6, 2, 4, 7, 5][index % 8])" }

    /// One chart for all loads, or one for each load if there are several contestants.
    var percentiles: String {
        let all: [Load] = loads.map(\.results)
        if all[0].contestant == nil { return HTML.note(subject.latency) + percentiles(of: all) }
        return HTML.note(subject.latency)
            + grouped(by: \.name).map { "<h3>\(HTML.escape($0[0].name))</h3>" + percentiles(of: $0) }.joined()
    }

    private func percentiles(of loads: [Load]) -> String {
        let times: [LineChart.Distribution] = loads.enumerated().map { index, load in
            (
                load.markedContestant, Self.style(index), load.latencies.count,
                { load.latencies.percentile($0)?.inMicroseconds }
            )
        }
        let rows: [[String]] = loads.map { load in
            [HTML.escape(load.markedContestant), BenchText.amount(load.perSecond)]
                + [50, 99, 99.9, 100].map { Page.time($0, of: load.latencies) }
        }
        return LineChart(label: "Latency by percentile", scale: .times, percentilesOf: times).html
            + HTML.table(["", "\(subject.unit)/s", "p50", "p99", "p99.9", "max"], rows)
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
        return "<h3>\(HTML.escape(load.title))</h3>"
            + HTML.tiles([
                ("between two holders, median", Page.time(50, of: load.handOver)),
                ("smallest share, of the largest", load.fairness ?? ""),
                ("longest wait", Page.time(100, of: load.latencies)),
            ])
            + "<div class=\"bars\" role=\"img\" aria-label=\"Turns of each client\">\(bars.joined())</div>"
            + HTML.note("Each bar is a client. They held the lock \(shares[shares.count - 1]) to \(shares[0]) times.")
    }

    var overTime: String { grouped(by: \.name).map { overTime(of: $0) }.joined() }

    /// - Parameter loads: The same load with each contestant.
    private func overTime(of loads: [Load]) -> String {
        guard let first = loads[0].timeline.first, let last = loads.compactMap(\.timeline.last?.seconds).max() else {
            return ""
        }
        let length: Double = last + first.seconds
        func curves(_ name: String, shift: Int = 0, _ value: (TimeSeries.Point) -> Double?) -> [LineChart.Curve] {
            loads.enumerated().map { index, load in
                LineChart.Curve(
                    name: load.contestant == nil ? name : load.markedContestant, style: Self.style(index + shift),
                    points: load.timeline.compactMap { point in value(point).map { (point.seconds / length, $0) } },
                    longestStep: 0.05)
            }
        }
        let axis: [(place: Double, text: String)] = (0...4).map {
            (Double($0) / 4, "\(Plot.hundredths(length * Double($0) / 4)) s")
        }
        let faults: String = Set(loads.compactMap(\.fault?.what)).sorted().joined(separator: ", or ")
        let band: (from: Double, to: Double, name: String)? = loads[0].fault.map {
            ($0.began / length, $0.ended / length, faults)
        }
        let rates: [LineChart.Curve] = curves("\(subject.unit) per second") { $0.perSecond }
        var latencies: [LineChart.Curve] = curves("longest latency") { $0.longestMicroseconds }
        if loads.count == 1 { latencies += curves("mean latency", shift: 1) { $0.meanMicroseconds } }
        func chart(_ label: String, _ scale: LineChart.Scale, _ curves: [LineChart.Curve]) -> String {
            var chart = LineChart(label: label, scale: scale, curves: curves, axis: axis)
            chart.band = band
            return chart.html
        }
        return "<h3>\(HTML.escape(loads[0].name))</h3>" + HTML.note("The \(subject.unit) per second in each interval.")
            + chart("Throughput over time", .amounts, rates)
            + "<br>" + HTML.note("The latency of the \(subject.unit) that ended in each interval.")
            + chart("Latency over time", .times, latencies)
    }
}
