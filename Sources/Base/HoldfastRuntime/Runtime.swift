import Dispatch

/// Access to time, random numbers, threads and the identity of the process. No other part of Holdfast has those, so the
/// same code runs in production and in tests that replace them.
public protocol Runtime: Sendable {
    /// The current time on a clock that also counts suspension.
    var now: Instant { get }

    /// The current wall-clock time.
    var wallTime: WallTime { get }

    /// Waits until `deadline`. Throws `CancellationError` as soon as the task is cancelled.
    func sleep(until deadline: Instant) async throws

    /// 64 uniformly random bits.
    func randomBits() -> UInt64

    /// Marks a named point between two steps of the program where a crash or a pause could do harm. In production the
    /// call does nothing; chaos tests stop, kill or delay the process there.
    func reach(_ point: String) async

    /// Works like ``reach(_:)``, for points where the program cannot wait. The process can be stopped or killed there,
    /// but a task cannot be delayed. The call must return quickly, because the caller may hold locks.
    func pass(_ point: String)

    /// Runs `work` soon, outside of any task.
    func dispatch(_ work: @escaping @Sendable () -> Void)

    /// The name of the machine, by which an operator finds a worker.
    var hostName: String { get }

    var processID: Int32 { get }
}

extension Runtime {
    public func reach(_ point: String) async {}

    public func pass(_ point: String) {}

    public func dispatch(_ work: @escaping @Sendable () -> Void) { DispatchQueue.global().async(execute: work) }

    public var hostName: String { Linux.hostName ?? "localhost" }

    public var processID: Int32 { Linux.processID }

    public func sleep(for duration: Duration) async throws {
        try await sleep(until: now.advanced(by: duration))
    }

    /// A uniform number in `0..<1`, with 53 random bits.
    public func randomUnit() -> Double { Double(randomBits() >> 11) * 0x1p-53 }

    /// A uniformly random duration in `0...limit`: "full jitter" (Brooker, *Exponential Backoff And Jitter*, AWS 2015).
    public func jitter(upTo limit: Duration) -> Duration {
        .nanoseconds(Int64(randomUnit() * Double(limit.nanoseconds)))
    }

    /// `count` random bytes as lower-case hexadecimal digits, two per byte.
    public func randomHex(bytes count: Int) -> String {
        String(unsafeUninitializedCapacity: count * 2) { digits in
            var bits: UInt64 = 0
            for index in 0..<count * 2 {
                if index % 16 == 0 { bits = randomBits() }
                let digit = UInt8(bits & 15)
                digits[index] = digit < 10 ? UInt8(ascii: "0") + digit : UInt8(ascii: "a") + digit - 10
                bits >>= 4
            }
            return count * 2
        }
    }
}
