import HoldfastRuntime

/// Until when a holder may rely on its lease.
struct Validity: Sendable, Hashable {
    let until: Instant

    /// The lease counts from before the first request. It ends early by the possible difference of clocks: 1 % of the
    /// TTL, and 2 ms because Redis expires keys with a resolution of 1 ms.
    init(start: Instant, ttl: Duration) {
        // In whole nanoseconds, because every lock would pay for the 128-bit division of a Duration.
        let span = ttl.nanoseconds
        until = start.advanced(by: .nanoseconds(span - span / 100 - 2_000_000))
    }

    func remaining(at now: Instant) -> Duration { now.duration(to: until) }
}
