import HoldfastRuntime

/// The results of a ``LockLoad``. The results of processes that ran parts of one load can be added.
package struct LockFigures: Sendable, Codable {
    /// The number of acquisitions with their releases, for each client of the whole load.
    package var cyclesByClient: [Int]
    package var elapsed: Duration = .zero
    /// The time from requesting a lock to holding it. In an open loop it counts from when the request was due.
    package var acquire: Latencies = Latencies()
    /// The time from the same moment until the lock has been released.
    package var cycle: Latencies = Latencies()
    /// The number of message rounds, including those of failed attempts.
    package var rounds: Int = 0
    /// The number of acquisitions whose last attempt needed one phase, without a write-back of the token.
    package var fast: Int = 0
    /// The number of writes to sockets, including those for subscriptions.
    package var writes: Int = 0
    /// The processor time of the clients' processes, without the servers.
    package var cpu: Duration = .zero
    /// The clients that have given up waiting. ``acquire`` has their waits so far.
    package private(set) var starved: Int = 0
    /// The acquisitions over time.
    package var timeline: TimeSeries
    var outages: OutageLog
    /// Empty unless the clients share a name.
    var tenures: TenureLog = TenureLog()

    init(clients: Int, from start: Instant, for span: Duration) {
        cyclesByClient = Array(repeating: 0, count: clients)
        timeline = TimeSeries(from: start, for: span)
        outages = OutageLog(for: span)
    }

    /// - Parameter other: The results of other clients, which ran at the same time.
    package mutating func add(_ other: LockFigures) {
        cyclesByClient = zip(cyclesByClient, other.cyclesByClient).map { $0 + $1 }
        elapsed = max(elapsed, other.elapsed)
        acquire.add(other.acquire)
        cycle.add(other.cycle)
        rounds += other.rounds
        fast += other.fast
        starved += other.starved
        writes += other.writes
        cpu += other.cpu
        timeline.add(other.timeline)
        outages.add(other.outages)
        tenures.add(other.tenures)
    }

    mutating func recordStarvation(from request: Instant, to end: Instant) {
        starved += 1
        acquire.record(request.duration(to: end))
        outages.record(from: request, to: end, succeeded: false)
    }

    package var cycles: Int { cyclesByClient.reduce(0, +) }
    /// The time from the beginning of a release until the next client holds the lock. Only for shared names.
    package var handOver: Latencies { tenures.handOvers }
    /// How often a client got a shared name that another client held.
    package var overlaps: Int { tenures.overlaps }
    /// The cycles of the client with the fewest, divided by those of the client with the most.
    package var smallestShare: Double { Double(cyclesByClient.min() ?? 0) / Double(max(1, cyclesByClient.max() ?? 0)) }
    package var cyclesPerSecond: Double { elapsed > .zero ? Double(cycles) / elapsed.seconds : 0 }
    package var roundTripsPerAcquire: Double { perCycle(Double(rounds)) }
    /// The share of acquisitions that needed one phase, from 0 to 1.
    package var fastPathShare: Double { perCycle(Double(fast)) }
    package var writesPerCycle: Double { perCycle(Double(writes)) }
    package var cpuPerCycle: Duration { cycles > 0 ? cpu / cycles : .zero }

    private func perCycle(_ amount: Double) -> Double { cycles > 0 ? amount / Double(cycles) : 0 }
}
