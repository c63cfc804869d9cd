import HoldfastRuntime

/// How many jobs a worker takes beyond its free slots, so that its handlers need not wait for the next round trip.
///
/// By Little's law `concurrency` slots with handlers of length `r` start `concurrency · t / r` jobs in a round trip of
/// length `t`. So a worker prefetches nothing for handlers that take seconds, and many jobs for handlers that take
/// microseconds. Handlers may share fewer cores than there are slots, so it never prefetches more than twice the number
/// of jobs that ended between the last two round trips.
struct Prefetch {
    static let maximum = 512
    /// The averages cover about this many jobs, or round trips.
    private static let memory = 8.0

    private(set) var count = 0
    private var handlerSeconds: Double?
    private var roundTripSeconds: Double?

    mutating func handlerRan(for span: Duration) { handlerSeconds = Self.average(handlerSeconds, span) }

    /// - Parameter completed: How many outcomes the round trip recorded.
    mutating func roundTripTook(_ span: Duration, completed: Int, concurrency: Int) {
        roundTripSeconds = Self.average(roundTripSeconds, span)
        guard completed > 0, let handlerSeconds, let roundTripSeconds else { return }
        let needed = Double(concurrency) * roundTripSeconds / max(handlerSeconds, 1e-6)
        count = Int(min(needed, Double(2 * completed), Double(Self.maximum)))
    }

    /// Prefetched jobs had to wait too long.
    mutating func reset() { count = 0 }

    private static func average(_ old: Double?, _ span: Duration) -> Double {
        let new = max(0, span.seconds)
        guard let old else { return new }
        return old + (new - old) / memory
    }
}
