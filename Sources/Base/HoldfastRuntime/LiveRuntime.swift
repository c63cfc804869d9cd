import Synchronization

/// The real clocks and the real source of random numbers.
public struct LiveRuntime: Runtime {
    public init() {}

    public var now: Instant { Instant(nanoseconds: Linux.nanosecondsSinceBoot) }

    public var wallTime: WallTime { WallTime(microseconds: Linux.nanosecondsSinceEpoch / 1000) }

    public func sleep(until deadline: Instant) async throws {
        // ContinuousClock is CLOCK_BOOTTIME on Linux, the clock that `now` reads.
        try await Task.sleep(for: now.duration(to: deadline), tolerance: .zero, clock: .continuous)
    }

    public func randomBits() -> UInt64 { KernelRandom.next() }
}

/// The kernel's random numbers, fetched some at a time: a call for each was a twentieth of a lock's processor time.
private enum KernelRandom {
    private static let stock = Mutex<[UInt64]>([])

    static func next() -> UInt64 {
        stock.withLock { stock in
            if stock.isEmpty { stock = Linux.randomWords(32) }
            return stock.removeLast()
        }
    }
}
