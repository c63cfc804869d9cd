/// The medians of one contestant's rounds, for Benchmarks/report.sh. Figures that it does not have are left out.
struct MedianRow: Encodable {
    let name: String
    let figures: [String: Double]

    init(_ name: String, _ figures: [String: Double?]) {
        self.name = name
        self.figures = figures.compactMapValues(\.self)
    }
}
