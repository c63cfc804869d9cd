import HoldfastHistory
import HoldfastLocks
import HoldfastResources
import HoldfastRuntime

/// Reads a counter, adds one and writes it back, again and again, as its lock's holder or as an elected leader. Of
/// readers only every fourth does, the others only read.
struct RegisterWork: Sendable {
    private let seat: WorkerSeat

    init(_ seat: WorkerSeat) { self.seat = seat }

    static func counter(_ number: Int) -> String { "counter-\(number)" }

    /// How long keys of writes are remembered: longer than any retry of a run.
    static let retention: Duration = .seconds(600)

    /// Until the task is cancelled.
    func run() async throws {
        let locks = try seat.lockCluster()
        try await withThrowingTaskGroup(of: Void.self) { group in
            for lane in 0..<seat.settings.concurrency {
                group.addTask { try await self.keepTrying { try await self.work(locks, lane: lane) } }
            }
            for key in 1...seat.settings.keys where seat.settings.workload == .leader {
                group.addTask { try await self.keepTrying { try await self.lead(Self.counter(key), locks, key) } }
            }
            try await group.waitForAll()
        }
    }

    private func work(_ locks: LockCluster, lane: Int) async throws {
        let name = Self.counter(Int(seat.runtime.randomBits() % UInt64(seat.settings.keys)) + 1)
        switch seat.settings.workload {
        case .election: try await lead(name, locks, lane)
        case .leader: try await holdFreeLock(locks, lane)
        case .readers where seat.runtime.randomBits() % 4 != 0: try await read(name, locks)
        default: try await hold(name, locks)
        }
    }

    private func keepTrying(_ body: () async throws -> Void) async throws {
        while !Task.isCancelled {
            do {
                try await body()
                try await seat.runtime.sleep(for: .milliseconds(seat.settings.pause))
            } catch is LockError {
                // Refused or lost: it is in the history, and tried again.
                await rest()
            } catch is ResourceError {
                await rest()
            } catch is CancellationError { return }
        }
    }

    /// Before the next try: who is refused asks no more often than who is granted.
    private func rest() async {
        try? await seat.runtime.sleep(
            for: .milliseconds(seat.settings.pause) + seat.runtime.jitter(upTo: .milliseconds(50)))
    }

    private func lockName(_ counter: String) throws -> LockName { try LockName(seat.settings.lockPrefix + counter) }

    private func hold(_ name: String, _ locks: LockCluster) async throws {
        let lock = try lockName(name)
        try await seek(lock, atMost: seat.lockTTL) { seek in
            try await locks.withLock(lock, ttl: seat.lockTTL, wait: .upTo(seat.lockTTL)) { lease in
                seek.end(.ok)
                try await increment(seat.settings.registerPrefix + name, under: lease.token)
            }
        }
    }

    /// Briefly holds a lock that only this lane uses. A grant that is left behind would block it for the longest TTL.
    private func holdFreeLock(_ locks: LockCluster, _ lane: Int) async throws {
        // The worker's successor goes on with the name, so that tokens are compared across a move.
        let lock = try LockName("\(FreeLockCheck.prefix)\(seat.name.prefix { $0 != "." })-\(lane + 1)")
        let ttl = Duration.milliseconds(seat.settings.maximumTTL)
        try await seek(lock, atMost: seat.lockTTL) { seek in
            try await locks.withLock(lock, ttl: ttl, wait: .upTo(seat.lockTTL)) { _ in
                seek.end(.ok)
                try await seat.runtime.sleep(for: seat.runtime.jitter(upTo: .milliseconds(80)))
            }
        }
        // Some attempts must begin late in a stall, so that their connection times out before their release is sent.
        try await seat.runtime.sleep(for: seat.runtime.jitter(upTo: .seconds(1)))
    }

    /// Reads twice, with some time between: nobody may write meanwhile.
    private func read(_ name: String, _ locks: LockCluster) async throws {
        let lock = try lockName(name)
        try await seek(lock, atMost: seat.lockTTL) { seek in
            try await locks.withSharedLock(lock, ttl: seat.lockTTL, wait: .upTo(seat.lockTTL)) { lease in
                seek.end(.ok)
                let token = FencingToken(rawValue: lease.token.rawValue)
                let counter = try counter(seat.settings.registerPrefix + name, under: token)
                _ = try await counter.read()
                await seat.runtime.reach(Points.raised)
                try await seat.runtime.sleep(for: seat.runtime.jitter(upTo: seat.lockTTL * 3 / 2))
                _ = try await counter.read()
            }
        }
    }

    /// A term of a few increments; in the workload `leader`, one that lasts until the lease is lost.
    private func lead(_ name: String, _ locks: LockCluster, _ lane: Int) async throws {
        let election = Election(try lockName(name), on: locks, ttl: seat.lockTTL)
        try await seek(try lockName(name), atMost: seat.lockTTL * 2) { seek in
            try await election.lead(as: "\(seat.name)/\(lane)", wait: .upTo(seat.lockTTL * 2)) { leadership in
                seek.end(.ok)
                while seat.settings.workload == .leader {
                    // A failed increment is in the history, and is no reason to resign.
                    try? await increment(seat.settings.registerPrefix + name, under: leadership.term)
                    try await seat.runtime.sleep(for: .milliseconds(seat.settings.pause))
                }
                for _ in 0..<5 {
                    try await increment(seat.settings.registerPrefix + name, under: leadership.term)
                    try await seat.runtime.sleep(for: seat.runtime.jitter(upTo: .milliseconds(40)))
                }
            }
        }
    }

    /// Writes down that a lock is waited for, and how that ends.
    private func seek(
        _ lock: LockName, atMost limit: Duration, _ body: (LockSeek) async throws -> Void
    ) async throws {
        let seek = LockSeek(seat.history, lock.text, atMost: limit)
        do { try await body(seek) } catch {
            seek.end(.fail, error: "\(error)")
            throw error
        }
        seek.end(.ok)
    }

    // MARK: - One increment

    private func increment(_ name: String, under token: FencingToken) async throws {
        try await counter(name, under: token).increment(reach: seat.runtime.reach)
    }

    private func counter(_ name: String, under token: FencingToken) throws -> RecordedCounter {
        let register: any FencedResource =
            try seat.settings.mutant == .fenceOff
            ? UnfencedRegister(name, on: seat.store) : RedisResource(name, on: seat.store, retention: Self.retention)
        return RecordedCounter(name: name, token: token.rawValue, history: seat.history) {
            RegisterValue.number(try await register.raise(to: token))
        } store: { value in
            let key = try IdempotencyKey(seat.runtime.randomHex(bytes: 16))
            // A write that was decided is not abandoned; whether it comes too late is for the fence to say.
            try await seat.runtime.shielded {
                _ = try await register.apply(RegisterValue.bytes(value), token: token, key: key)
            }
        } refusal: { error in
            if case ResourceError.stale(_, _, let fence) = error { "stale: the fence is at \(fence)" } else { nil }
        }
    }
}

/// Numbers as registers keep them.
enum RegisterValue {
    static func bytes(_ number: Int64) -> [UInt8] { Array(String(number).utf8) }

    static func number(_ bytes: [UInt8]?) -> Int64? { bytes.flatMap { Int64(String(decoding: $0, as: UTF8.self)) } }
}
