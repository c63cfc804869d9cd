package import HoldfastProcess
package import HoldfastRedis
package import HoldfastRuntime

/// The live runtime for tasks on a strand. Most of their time limits are cancelled within a moment, and the strand's
/// own timers need no other thread for that.
package struct StrandRuntime: LivenessRuntime {
    /// The strand's clock stands still while the machine is suspended, so it serves only the start of a sleep.
    private static let longestOnStrand: Duration = .milliseconds(50)

    private let strand: any Strand
    private let live: LiveRuntime = LiveRuntime()

    package init(_ strand: any Strand) { self.strand = strand }

    package var now: Instant { live.now }

    package var wallTime: WallTime { live.wallTime }

    package var liveness: any LivenessLocks { live.liveness }

    package func randomBits() -> UInt64 { live.randomBits() }

    package func sleep(until deadline: Instant) async throws {
        try Task.checkCancellation()
        let ended: OneShot<Void> = OneShot()
        let span: Duration = min(now.duration(to: deadline), Self.longestOnStrand)
        let timer: any StrandTimer = strand.schedule(after: span) { ended.resolve(()) }
        await ended.value { ended.resolve(()) }
        timer.cancel()
        try Task.checkCancellation()
        if now < deadline { try await live.sleep(until: deadline) }
    }
}
