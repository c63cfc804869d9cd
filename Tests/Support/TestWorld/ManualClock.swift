package import HoldfastRuntime
import Synchronization

/// The clock of all tests. While it is paused, only the test moves it, so no time limit passes because the machine is
/// slow.
package final class ManualClock: Runtime {
    private struct State {
        /// The machine's time at which the clock was paused.
        var pausedAt: Instant?
        var offset = Duration.zero
        var wallOffset = Duration.zero
        var sleeps: [Duration] = []

        var now: Instant { (pausedAt ?? LiveRuntime().now).advanced(by: offset) }
    }

    private let live = LiveRuntime()
    private let state: Mutex<State>
    private let date: WallTime?
    private let longestSkippedSleep: Duration?
    private let bits: UInt64?

    /// - Parameters:
    ///   - isRunning: Whether the clock follows the machine's until it is paused. Otherwise it stands at zero.
    ///   - date: A time of day that only the test changes. By default it follows the machine's.
    ///   - longestSkippedSleep: Sleeps up to this length move the clock to their end at once, and are recorded.
    ///   - randomBits: The result of every random draw. The highest value gives the longest jitter.
    package init(
        isRunning: Bool = false, date: WallTime? = nil, skipping longestSkippedSleep: Duration? = nil,
        randomBits: UInt64? = nil
    ) {
        state = Mutex(State(pausedAt: isRunning ? nil : Instant(nanoseconds: 0)))
        self.date = date
        self.longestSkippedSleep = longestSkippedSleep
        bits = randomBits
    }

    package var now: Instant { state.withLock { $0.now } }
    package var wallTime: WallTime { (date ?? live.wallTime).advanced(by: state.withLock { $0.wallOffset }) }
    package func randomBits() -> UInt64 { bits ?? live.randomBits() }

    /// The lengths of the sleeps that were skipped.
    package var sleeps: [Duration] { state.withLock { $0.sleeps } }

    package func sleep(until deadline: Instant) async throws {
        if skip(to: deadline) { return try Task.checkCancellation() }
        // In small parts, so that a change of the clock is noticed.
        repeat {
            try await live.sleep(for: min(max(now.duration(to: deadline), .microseconds(200)), .milliseconds(5)))
        } while now < deadline
    }

    /// Lets the clock jump, as it does for a process that was suspended. The time of day is not affected.
    package func advance(by span: Duration) { state.withLock { $0.offset += span } }

    /// Sets the time of day this far ahead of `date`, or of the machine's.
    package func setWallTime(ahead span: Duration) { state.withLock { $0.wallOffset = span } }

    package func pause() { state.withLock { $0.pausedAt = $0.pausedAt ?? live.now } }

    /// Goes on from the time at which the clock stands.
    package func resume() {
        state.withLock { state in
            state.offset -= state.pausedAt?.duration(to: live.now) ?? .zero
            state.pausedAt = nil
        }
    }

    private func skip(to deadline: Instant) -> Bool {
        state.withLock { state in
            let span = state.now.duration(to: deadline)
            guard let longestSkippedSleep, span <= longestSkippedSleep else { return false }
            state.sleeps.append(span)
            state.offset += max(span, .zero)
            return true
        }
    }
}
