import HoldfastHistory
import HoldfastRedis
import HoldfastRuntime

/// One simulated process: its runnable work, and the `Runtime` and `ByteTransport` that its Holdfast objects get.
final class Machine: Runtime, ByteTransport, @unchecked Sendable {
    private nonisolated(unsafe) static var count: Int32 = 0

    let hostName: String
    let processID: Int32
    private(set) var isDead: Bool = false
    private(set) var strand: SimulatedStrand?
    private(set) var connections: [Connection] = []
    var frozenUntil: Int64 = 0
    /// By host: until when no packet passes, and until when packets are slow.
    var cutUntil: [String: Int64] = [:]
    var slowUntil: [String: Int64] = [:]
    /// The hosts that lead to other servers for this machine than for the world, as after a change in the DNS.
    var staleHosts: [String: Server] = [:]
    /// Whether the replies to this machine are dropped.
    var losesReplies: Bool = false
    private var work: [(strand: SimulatedStrand?, run: () -> Void)] = []

    private(set) lazy var history: HistoryWriter = .init(
        client: hostName, number: Int(processID), runtime: self
    ) {
        world.record.history.append($0)
    }

    /// Starts a process. It dies when `program` returns.
    @discardableResult
    init(_ name: String, _ program: @escaping @Sendable (Machine) async throws -> Void) {
        Self.count += 1
        hostName = name
        processID = Self.count
        world.machines.append(self)
        let caller = exchange(&world.current, with: self)
        defer { world.current = caller }
        Task.detached {
            do { try await program(self) } catch { world.violate(.progress, "\(name) has failed: \(error)") }
            self.kill()
        }
    }

    var isReady: Bool { !work.isEmpty && frozenUntil <= world.now }

    func add(on strand: SimulatedStrand? = nil, _ run: @escaping () -> Void) {
        if !isDead { work.append((strand, run)) }
    }

    /// Tasks run in any order, and the work of a strand in its own.
    func runOne() {
        var place = work.count == 1 ? 0 : world.draw(0...work.count - 1)
        if place > 0, let strand = work[place].strand { place = work.firstIndex { $0.strand === strand } ?? place }
        let piece = work.remove(at: place)
        strand = piece.strand
        piece.run()
        strand = nil
    }

    /// None of its tasks runs again. What it has sent still arrives.
    func kill() {
        guard !isDead else { return }
        isDead = true
        work = []
        world.machines.removeAll { $0 === self }
        for connection in connections { connection.close() }
    }

    /// Kills the machine from one of its own tasks.
    func die() async throws -> Never {
        world.tell("\(hostName) dies")
        kill()
        while true { await withUnsafeContinuation { (_: UnsafeContinuation<Void, Never>) in } }
    }

    /// Polls, because a task that another machine resumed would count as that machine's.
    func wait(every interval: Duration = .milliseconds(20), until condition: () async throws -> Bool) async throws {
        while try await !condition() { try await sleep(for: interval) }
    }

    func client(of host: String, scripts: [RedisScript] = []) throws -> RedisClient {
        RedisClient(try RedisConfiguration(url: "redis://\(host)"), scripts: scripts, transport: self, runtime: self)
    }

    // MARK: - Runtime

    var now: Instant { Instant(nanoseconds: world.now) }

    var wallTime: WallTime { WallTime(microseconds: (World.epoch + world.now) / 1000) }

    func randomBits() -> UInt64 { world.random.next() }

    func dispatch(_ work: @escaping @Sendable () -> Void) { add(work) }

    func sleep(until deadline: Instant) async throws {
        let ended = OneShot<Void>()
        let alarm = world.at(deadline.nanoseconds) { self.add { ended.resolve(()) } }
        await ended.value { ended.resolve(()) }
        alarm.cancel()
        try Task.checkCancellation()
    }

    // MARK: - ByteTransport

    func makeStrand() -> any Strand { SimulatedStrand(self) }

    func open(
        _ address: RedisAddress, secure: Bool, timeout: Duration, on strand: any Strand, events: any ByteStreamEvents
    ) {
        let host = address.serverName ?? ""
        guard let server = staleHosts[host] ?? world.hosts[host], cutUntil[host] ?? 0 <= world.now else {
            _ = strand.schedule(after: timeout) { events.closed("no answer to the connection attempt in time") }
            return
        }
        connections.removeAll(where: \.isClosed)
        connections.append(Connection(from: self, to: server, at: host, timeout: timeout, strand, events))
    }
}

final class SimulatedStrand: Strand, TaskExecutor, @unchecked Sendable {
    private let machine: Machine

    init(_ machine: Machine) { self.machine = machine }

    var isCurrent: Bool { machine.strand === self }

    var executor: any TaskExecutor { self }

    func execute(_ work: @escaping @Sendable () -> Void) { machine.add(on: self, work) }

    func schedule(after delay: Duration, _ work: @escaping @Sendable () -> Void) -> any StrandTimer {
        // It is apart from the world's alarm, because a timer that is due can be cancelled until it runs.
        let timer = Alarm(time: 0, work)
        world.after(delay) { if timer.action != nil { self.execute { timer.action?() } } }
        return timer
    }

    func enqueue(_ job: consuming ExecutorJob) {
        let job = UnownedJob(job)
        execute { job.runSynchronously(on: self.asUnownedTaskExecutor()) }
    }
}
