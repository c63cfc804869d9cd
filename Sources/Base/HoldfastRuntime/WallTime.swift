/// A wall-clock time: microseconds since 1970-01-01T00:00:00Z. The wall clock can jump, so it is never used for leases.
public struct WallTime: Sendable, Hashable, Comparable, Codable {
    public var microseconds: Int64

    public init(microseconds: Int64) { self.microseconds = microseconds }

    /// Seconds since the epoch with a fraction, in the form that RQ writes.
    public var seconds: Double { Double(microseconds) / 1e6 }

    /// The time `span` later.
    public func advanced(by span: Duration) -> WallTime {
        WallTime(microseconds: microseconds.addingReportingOverflow(span.nanoseconds / 1000).partialValue)
    }

    /// The time that has passed since `earlier`. Zero if that is in fact later, because clocks differ and are set.
    package func duration(since earlier: WallTime) -> Duration {
        .microseconds(max(0, microseconds - earlier.microseconds))
    }

    public static func < (left: WallTime, right: WallTime) -> Bool { left.microseconds < right.microseconds }
}
