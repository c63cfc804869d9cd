import HoldfastRuntime
import Synchronization

/// The machine's runtime, with a time of day that is some seconds ahead.
final class ShiftedRuntime: Runtime {
    private let live = LiveRuntime()
    private let seconds: Mutex<Int64>

    init(ahead seconds: Int64 = 0) { self.seconds = Mutex(seconds) }

    var now: Instant { live.now }
    var wallTime: WallTime { live.wallTime.advanced(by: .seconds(seconds.withLock { $0 })) }
    func sleep(until deadline: Instant) async throws { try await live.sleep(until: deadline) }
    func randomBits() -> UInt64 { live.randomBits() }

    func set(ahead seconds: Int64) { self.seconds.withLock { $0 = seconds } }
}
