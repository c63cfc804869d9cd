/// A point in time on a clock that only moves forward and also counts the time while the machine is suspended.
///
/// Leases are measured with this clock: if a machine is suspended while it holds a lease, it must find the lease
/// expired when it wakes up.
public struct Instant: InstantProtocol, Sendable, Hashable {
    /// Nanoseconds since an origin that stays fixed until the machine reboots.
    public var nanoseconds: Int64

    public init(nanoseconds: Int64) { self.nanoseconds = nanoseconds }

    /// Stops at the ends of the clock, because programs write `.seconds(Int.max)` for a wait without a limit.
    public func advanced(by duration: Duration) -> Instant {
        let (sum, overflow) = nanoseconds.addingReportingOverflow(duration.nanoseconds)
        return Instant(nanoseconds: overflow ? (duration < .zero ? .min : .max) : sum)
    }

    public func duration(to other: Instant) -> Duration {
        .nanoseconds(other.nanoseconds - nanoseconds)
    }

    public static func < (left: Instant, right: Instant) -> Bool { left.nanoseconds < right.nanoseconds }
}

extension Duration {
    /// The duration in whole nanoseconds. Durations beyond ±292 years are clamped.
    public var nanoseconds: Int64 {
        let (seconds, attoseconds) = components
        let (scaled, overflow) = seconds.multipliedReportingOverflow(by: 1_000_000_000)
        if overflow { return seconds < 0 ? .min : .max }
        let (sum, overflowed) = scaled.addingReportingOverflow(attoseconds / 1_000_000_000)
        return overflowed ? (seconds < 0 ? .min : .max) : sum
    }

    /// The duration in whole milliseconds, rounded towards zero.
    public var milliseconds: Int64 { nanoseconds / 1_000_000 }

    /// The duration in seconds, for printing and for RQ's floating-point timestamps.
    public var seconds: Double { Double(nanoseconds) / 1e9 }
}
