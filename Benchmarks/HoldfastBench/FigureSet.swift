import Foundation
import HoldfastMeasurement

/// The numbers of one measurement, named as in `holdfast bench --json`, so that floors and other libraries can be
/// compared with it. A percentile has a name of its own: `p50` in `acquire_us` is `acquire_p50_us`.
struct FigureSet: Sendable {
    private(set) var values: [String: Double] = [:]

    init(_ values: [String: Double]) { self.values = values }

    /// Reads the numbers and percentiles of a JSON object, and ignores its other fields.
    init(json: [UInt8]) throws {
        for (name, field) in try JSONDecoder().decode([String: Field].self, from: Data(json)) {
            values[name] = field.number
            add(field.percentiles, as: name)
        }
    }

    init(report: some BenchRun) throws { try self.init(json: Array(try JSONEncoder().encode(report))) }

    init(_ throughput: Throughput) {
        values["per_s"] = throughput.perSecond
        add(throughput.latencies, as: "time_us")
    }

    subscript(name: String) -> Double? {
        get { values[name] }
        set { values[name] = newValue }
    }

    /// - Parameter name: It ends with `_us`.
    mutating func add(_ latencies: Latencies, as name: String) {
        guard let spans = BenchSpans(latencies) else { return }
        add(["p50": spans.p50, "p99": spans.p99, "p999": spans.p999, "max": spans.max], as: name)
    }

    /// Adds each figure divided by the same figure of `reference`, with `_ratio` after its name.
    func compared(with reference: FigureSet) -> FigureSet {
        var result: FigureSet = self
        for (name, divisor) in reference.values where divisor > 0 {
            result[name + "_ratio"] = values[name].map { $0 / divisor }
        }
        return result
    }

    private mutating func add(_ percentiles: [String: Double], as name: String) {
        guard name.hasSuffix("_us") else { return }
        for (percentile, value) in percentiles { values["\(name.dropLast(3))_\(percentile)_us"] = value }
    }

    private struct Field: Decodable {
        let number: Double?
        let percentiles: [String: Double]

        init(from decoder: any Decoder) {
            number = try? Double(from: decoder)
            percentiles = (try? [String: Double](from: decoder)) ?? [:]
        }
    }
}
