import HoldfastRedis
import Synchronization

/// Connections that never time out, except those to the `absent` servers. A move gives each old node one second,
/// whatever its configuration says.
struct PatientTransport: ByteTransport {
    var base: any ByteTransport = NIOTransport()
    var absent: Set<RedisAddress> = []

    func makeStrand() -> any Strand { PatientStrand(base.makeStrand()) }

    func open(
        _ address: RedisAddress, secure: Bool, timeout: Duration, on strand: any Strand, events: any ByteStreamEvents
    ) {
        guard let strand = strand as? PatientStrand else {
            preconditionFailure("a PatientTransport opens streams only on strands that it made")
        }
        strand.timesOut.store(absent.contains(address), ordering: .sequentiallyConsistent)
        base.open(address, secure: secure, timeout: .ample, on: strand.base, events: events)
    }
}

private final class PatientStrand: Strand {
    /// Shorter timers are pauses between attempts, or the grace of a closing connection.
    private static let shortestTimeout = Duration.milliseconds(250)
    let base: any Strand
    let timesOut = Atomic<Bool>(false)

    init(_ base: any Strand) { self.base = base }

    func schedule(after delay: Duration, _ work: @escaping @Sendable () -> Void) -> any StrandTimer {
        base.schedule(after: delay) {
            if delay < Self.shortestTimeout || self.timesOut.load(ordering: .sequentiallyConsistent) { work() }
        }
    }

    func execute(_ work: @escaping @Sendable () -> Void) { base.execute(work) }
    var isCurrent: Bool { base.isCurrent }
    var executor: any TaskExecutor { base.executor }
}
