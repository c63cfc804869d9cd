package import HoldfastRuntime
import Synchronization

/// The machine's clock, which a test pauses while it counts. No timer fires then, however slow the machine is.
package final class PausableClock: Runtime {
    private struct State {
        var pausedAt: Instant?
        var skipped: Duration = .zero
    }

    private let live = LiveRuntime()
    private let state = Mutex(State())

    package init() {}

    package var now: Instant { state.withLock { ($0.pausedAt ?? live.now).advanced(by: .zero - $0.skipped) } }
    package var wallTime: WallTime { live.wallTime }
    package func randomBits() -> UInt64 { live.randomBits() }

    package func sleep(until deadline: Instant) async throws {
        repeat { try await live.sleep(for: max(now.duration(to: deadline), .milliseconds(1))) } while now < deadline
    }

    package func pause() { state.withLock { $0.pausedAt = $0.pausedAt ?? live.now } }

    package func resume() {
        state.withLock {
            $0.skipped += $0.pausedAt?.duration(to: live.now) ?? .zero
            $0.pausedAt = nil
        }
    }
}
