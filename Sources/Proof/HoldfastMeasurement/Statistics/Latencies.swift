import Histogram
import HoldfastRuntime

/// The distribution of a duration: an HDR histogram with three digits, from 1 ns to one minute.
package struct Latencies: Sendable {
    private static let longest: UInt64 = 60_000_000_000

    private var histogram = Histogram<UInt32>(
        lowestDiscernibleValue: 1, highestTrackableValue: Self.longest, numberOfSignificantValueDigits: .three)

    package init() {}

    /// Records a duration. A duration outside the range counts as the nearest end of the range.
    package mutating func record(_ span: Duration) {
        _ = histogram.record(min(UInt64(max(1, span.nanoseconds)), Self.longest))
    }

    package mutating func add(_ other: Latencies) { histogram.add(other.histogram) }

    package var count: Int { Int(histogram.totalCount) }

    /// The duration that `percentile` (0...100) percent of all records did not exceed; nil if there are no records.
    package func percentile(_ percentile: Double) -> Duration? {
        count == 0 ? nil : .nanoseconds(Int64(histogram.valueAtPercentile(percentile)))
    }
}

/// Stored as pairs of nanoseconds and a count, because nearly all of a histogram's buckets are empty.
extension Latencies: Codable {
    package init(from decoder: any Decoder) throws {
        self.init()
        var pairs: any UnkeyedDecodingContainer = try decoder.unkeyedContainer()
        while !pairs.isAtEnd {
            let nanoseconds: UInt64 = try pairs.decode(UInt64.self)
            _ = histogram.record(min(nanoseconds, Self.longest), count: try pairs.decode(UInt32.self))
        }
    }

    package func encode(to encoder: any Encoder) throws {
        var pairs: any UnkeyedEncodingContainer = encoder.unkeyedContainer()
        for bucket in histogram.recordedValues() {
            try pairs.encode(bucket.value)
            try pairs.encode(bucket.count)
        }
    }
}
