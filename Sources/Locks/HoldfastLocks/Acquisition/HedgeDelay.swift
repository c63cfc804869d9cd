import HoldfastRuntime
import Synchronization

/// How long an attempt waits for the nodes that it has asked before it asks others. This is longer than undisturbed
/// attempts take.
///
/// The estimate is that of TCP for its retransmissions (RFC 6298): the smoothed duration plus four times its smoothed
/// deviation, measured on one attempt at a time. If an attempt had to ask other nodes because it took too long, its
/// duration counts from then. So one slow node does not lengthen the delay, but a general slowdown does.
final class HedgeDelay: Sendable {
    /// Used until the first attempt has succeeded.
    static let unknown = Duration.milliseconds(20)

    /// In ns.
    private struct Estimate {
        var smoothed: Int64
        var deviation: Int64
        /// An attempt that ends before this time ran together with the last one that was measured.
        var next: Instant

        var delay: Int64 { smoothed + 4 * deviation }
    }

    private let estimate = Mutex<Estimate?>(nil)
    private let shortest: Duration

    init(shortest: Duration) { self.shortest = shortest }

    /// Learns from an attempt.
    /// - Parameter taken: The time since it asked the nodes that it needed.
    func note(_ taken: Duration, at now: Instant, within limit: Duration) {
        // A longer time means that the process was suspended.
        guard taken <= limit else { return }
        let taken = taken.nanoseconds
        estimate.withLock { estimate in
            guard var known = estimate else {
                return estimate = Estimate(smoothed: taken, deviation: taken / 2, next: now)
            }
            guard known.next <= now else { return }
            known.deviation += (abs(taken - known.smoothed) - known.deviation) / 4
            known.smoothed += (taken - known.smoothed) / 8
            known.next = now.advanced(by: .nanoseconds(known.smoothed))
            estimate = known
        }
    }

    /// - Parameter limit: The time that an attempt has. The delay is at most half of it.
    func current(within limit: Duration) -> Duration {
        let usual = estimate.withLock { $0.map { .nanoseconds($0.delay) } } ?? Self.unknown
        return min(max(usual, shortest), .nanoseconds(limit.nanoseconds / 2))
    }
}
