package import HoldfastLocks
package import HoldfastRedis
package import HoldfastRuntime

extension LockLoad {
    /// Runs the load with Holdfast's locks.
    ///
    /// - Parameters:
    ///   - transport: The transport that `locks` uses, to count its writes.
    ///   - ready: Called after a warm-up. It returns the time at which the clients start; nil starts them at once.
    /// - Throws: The ``LockError`` of the first client that did not get its lock, although it waited until the end and
    ///   for every client before it; `CancellationError`.
    package func run(
        on locks: LockCluster, over transport: NIOTransport, ready: (@Sendable () async throws -> Instant)? = nil
    ) async throws -> LockFigures {
        let runtime: any Runtime = locks.runtime
        let wait: LockWait = .upTo(patience)
        try await locks.waitForAllNodes()
        // Scripts are loaded, counters exist and buffers have their size before the clock starts. A rate limits the
        // whole load, so there the warm-up must do.
        for name in Set(localClients.map(name)) where rate == nil {
            await locks.release(try await locks.acquire(LockName(name), ttl: ttl, wait: wait))
        }
        if names == .shared { try await connectForWaiting(locks, wait) }
        let cycle: Cycle = try cycle(on: locks)
        let executor: (any TaskExecutor)? = place == .loop ? locks.executor : nil
        if ready != nil { _ = try await warmUp.drive(from: runtime.now, on: executor, runtime: runtime, cycle) }
        let start: Instant = try await ready?() ?? runtime.now
        let (rounds, writes, cpu): (Int, Int, Duration) = (locks.acquisitionRounds, transport.writes, ProcessTime.used)
        var figures: LockFigures = try await drive(from: start, on: executor, runtime: runtime, cycle)
        figures.rounds = locks.acquisitionRounds - rounds
        figures.writes = transport.writes - writes
        figures.cpu = ProcessTime.used - cpu
        return figures
    }

    func cycle(on locks: LockCluster) throws -> Cycle {
        let wanted: [LockName] = try (0..<clients).map { try LockName(name(of: $0)) }
        let runtime: any Runtime = locks.runtime
        let wait: LockWait = .upTo(patience)
        return { client in
            if names == .shared {
                return try await locks.withLock(wanted[client], ttl: ttl, wait: wait) { lease in
                    try await keepLock(isFast: lease.rounds <= 1, until: lease.validUntil, runtime)
                }
            }
            let lease: Lease = try await locks.acquire(wanted[client], ttl: ttl, wait: wait)
            let tenure: Tenure? = try? await keepLock(isFast: lease.rounds == 1, runtime)
            await locks.release(lease)
            guard let tenure else { throw CancellationError() }
            return tenure
        }
    }

    /// A client opens one more connection to each node when it first waits, so this waits for a lock that it holds.
    private func connectForWaiting(_ locks: LockCluster, _ wait: LockWait) async throws {
        let name: LockName = try LockName("bench/\(localClients.lowerBound)")
        let held: Lease = try await locks.acquire(name, ttl: ttl, wait: wait)
        // It gets the lock only if the TTL is shorter than the wait.
        if let second = try? await locks.acquire(name, ttl: ttl, wait: .upTo(.milliseconds(100))) {
            await locks.release(second)
        }
        await locks.release(held)
    }
}
