import Foundation

/// Curves above a horizontal axis whose places run from 0 to 1.
package struct LineChart {
    package struct Curve {
        var name: String
        /// A class of the style sheet, such as `c0`.
        var style: String
        var points: [(place: Double, value: Double)]
        /// Neighbours that are further apart are not joined, because nothing was measured between them.
        var longestStep: Double

        package init(name: String, style: String, points: [(place: Double, value: Double)], longestStep: Double = 1) {
            self.name = name
            self.style = style
            self.points = points
            self.longestStep = longestStep
        }
    }

    /// Each has the function that writes its values.
    package enum Scale {
        /// From zero up.
        case linear((Double) -> String)
        /// In powers of ten, from 1 up.
        case logarithmic((Double) -> String)
    }

    package enum Drawing { case lines, linesAndPoints, dots }

    /// Times, of which a chart shows the percentiles.
    package typealias Distribution = (name: String, style: String, count: Int, percentile: (Double) -> Double?)

    static let height: Double = 220

    private let label: String
    private let scale: Scale
    private let curves: [Curve]
    private let axis: [(place: Double, text: String)]
    private let drawing: Drawing
    /// Marks behind the curves.
    var background: [String] = []
    /// The time of a fault.
    package var band: (from: Double, to: Double, name: String)?
    /// A horizontal line.
    package var limit: (value: Double, name: String)?
    /// A vertical line.
    package var marker: (place: Double, name: String)?

    package init(
        label: String, scale: Scale, curves: [Curve], axis: [(place: Double, text: String)], drawing: Drawing = .lines
    ) {
        self.label = label
        self.scale = scale
        self.curves = curves
        self.axis = axis
        self.drawing = drawing
    }

    /// The horizontal axis counts nines: 1 for p90, 2 for p99. A curve ends where no value is left above it.
    package init(label: String, scale: Scale, percentilesOf distributions: [Distribution]) {
        func nines(_ times: Distribution) -> Double { min(4, log10(Double(max(1, times.count)))) }
        let most = max(1, distributions.map(nines).max() ?? 1)
        let curves = distributions.map { times in
            let points = stride(from: 0, through: nines(times), by: most / 120).compactMap { nines in
                times.percentile(100 * (1 - pow(10, -nines))).map { (place: nines / most, value: $0) }
            }
            return Curve(name: times.name, style: times.style, points: points)
        }
        let marks: [(nines: Double, text: String)] = [
            (log10(2), "p50"), (1, "p90"), (2, "p99"), (3, "p99.9"), (4, "p99.99"),
        ]
        let axis = marks.filter { $0.nines <= most }.map { ($0.nines / most, $0.text) }
        self.init(label: label, scale: scale, curves: curves, axis: axis)
    }

    package var html: String {
        let ticks: [Double] = ticks
        let (lowest, highest): (Double, Double) = (level(ticks[0]), level(ticks[ticks.count - 1]))
        func x(_ place: Double) -> Double { min(1, max(0, place)) * Plot.width }
        func y(_ value: Double) -> Double {
            Self.height - 6 - (level(value) - lowest) / (highest - lowest) * (Self.height - 16)
        }
        var marks: [String] = background + ticks.map { Plot.rule(y: y($0)) }
        var legend = curves.map { (style: $0.style, text: $0.name) }
        if let band {
            marks.append(
                "<rect class=\"band\" x=\"\(Plot.number(x(band.from)))\" height=\"\(Plot.number(Self.height))\" "
                    + "width=\"\(Plot.number(x(band.to) - x(band.from)))\"/>")
            legend.append(("fault", band.name))
        }
        if let limit {
            marks.append("<path class=\"limit\" d=\"M0 \(Plot.number(y(limit.value)))H\(Plot.number(Plot.width))\"/>")
            legend.append(("limit", limit.name))
        }
        if let marker {
            marks.append(
                "<path class=\"marker\" d=\"M\(Plot.number(x(marker.place))) 0V\(Plot.number(Self.height))\"/>")
            legend.append(("marker", marker.name))
        }
        for curve in curves where !curve.points.isEmpty {
            let points: [String] = curve.points.map { "\(Plot.number(x($0.place))) \(Plot.number(y($0.value)))" }
            let line: [String] = points.indices.map { index in
                let isJoined: Bool =
                    index > 0 && curve.points[index].place - curve.points[index - 1].place <= curve.longestStep
                return (isJoined ? "L" : "M") + points[index]
            }
            if drawing != .dots { marks.append("<path class=\"curve \(curve.style)\" d=\"\(line.joined())\"/>") }
            guard drawing != .lines else { continue }
            let kind = drawing == .dots ? "dots" : "points"
            marks.append("<path class=\"\(kind) \(curve.style)\" d=\"\(points.map { "M\($0)h0" }.joined())\"/>")
        }
        let names: [String] = ticks.map { tick in
            "<text x=\"52\" y=\"\(Plot.number(y(tick) + 4))\" text-anchor=\"end\">\(text(tick))</text>"
        }
        return Plot.chart(height: Self.height, label: label, names: names, marks: marks, axis: axis)
            + HTML.legend(legend)
    }

    private func text(_ value: Double) -> String {
        switch scale {
        case .linear(let text), .logarithmic(let text): text(value)
        }
    }

    private func level(_ value: Double) -> Double { if case .linear = scale { value } else { log10(max(1, value)) } }

    /// At least two round values, which enclose all points.
    private var ticks: [Double] {
        let levels: [Double] = (curves.flatMap(\.points).map(\.value) + [limit?.value].compactMap(\.self)).map(level)
        let highest: Double = max(1, levels.max() ?? 1)
        if case .linear = scale { return Self.linearTicks(upTo: highest) }
        let first: Double = floor(levels.min() ?? 0)
        return stride(from: first, through: max(first + 1, ceil(highest)), by: 1).map { pow(10, $0) }
    }

    /// Round values from zero on, of which the last is at least `value`.
    package static func linearTicks(upTo value: Double) -> [Double] {
        let highest: Double = value > 0 ? value : 1
        let unit: Double = pow(10, floor(log10(highest / 5)))
        let step: Double = [unit, 2 * unit, 5 * unit].first { $0 * 5 >= highest } ?? 10 * unit
        return (0...Int(ceil(highest / step))).map { Double($0) * step }
    }
}
