public import HoldfastRuntime
import Synchronization
package import TestWorld

/// A running ``ManualClock`` with a time of day that jumps, and a count of who uses it.
public final class FaultyRuntime: Runtime {
    package let clock = ManualClock(isRunning: true)
    private let wallJumps = Count()
    private let strike = Mutex<(point: String, action: @Sendable () -> Void)?>(nil)

    public init() {}

    public var now: Instant {
        Step.take()
        return clock.now
    }

    /// Runs `action` once, when somebody comes to the point of this name.
    public func at(_ point: String, _ action: @escaping @Sendable () -> Void) {
        strike.withLock { $0 = (point, action) }
    }

    public func pass(_ point: String) {
        Step.take()
        let action = strike.withLock { strike in strike?.point == point ? strike.take()?.action : nil }
        action?()
    }

    /// A month further at every reading, to and fro.
    public var wallTime: WallTime {
        Watch.current?.counts.wallReadings.add(1)
        let month = Int64(30 * 86_400) * 1_000_000
        let sign: Int64 = wallJumps.add(1).isMultiple(of: 2) ? 1 : -1
        return WallTime(microseconds: clock.wallTime.microseconds + sign * month * Int64(wallJumps.value))
    }

    public func sleep(until deadline: Instant) async throws {
        Watch.current?.counts.sleeps.add(1)
        Step.take()
        try await clock.sleep(until: deadline)
        Step.take()
    }

    public func randomBits() -> UInt64 {
        Step.take()
        return clock.randomBits()
    }
}
