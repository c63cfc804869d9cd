import HoldfastRuntime
import Synchronization

/// Delays the next request of a client that has just released a lock for which it stood in line.
///
/// An attempt would most likely be refused, and would compete with the start of the next holder wherever clients share
/// processors. So the client pauses, and then joins the line without an attempt. Only the last lock is remembered.
final class RejoinPause: Sendable {
    static let length: Duration = .milliseconds(1)

    private let last: Mutex<(name: String, end: Instant)?> = Mutex(nil)

    /// - Parameter waited: How long the client stood in line. After a short wait, a pause might leave the lock idle.
    func released(_ name: String, waited: Duration, at now: Instant) {
        if waited >= Self.length * 10 { last.withLock { $0 = (name, now.advanced(by: Self.length)) } }
    }

    /// - Returns: nil if the request need not wait.
    func end(for name: String, after now: Instant) -> Instant? {
        last.withLock { last in last.flatMap { now < $0.end && $0.name == name ? $0.end : nil } }
    }
}
