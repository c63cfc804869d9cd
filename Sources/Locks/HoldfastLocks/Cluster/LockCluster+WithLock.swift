import HoldfastRuntime
import Synchronization

extension LockCluster {
    /// Runs `body` while holding a lock, and renews the lease every third of its TTL.
    ///
    /// If the lease cannot be renewed, it is declared lost before its validity ends, and `body`'s task is cancelled.
    /// The lease is renewed until `body` ends, also while `body` cleans up after the caller was cancelled. The lock is
    /// then released, however `body` ends.
    ///
    /// - Parameters:
    ///   - wait: How long to try while others hold the lock.
    ///   - holdAtMost: The lease is declared lost when it has been held that long, whether or not `body` is done.
    ///   - reentrant: Whether `body` may run under a lease that this task, or one of its parents, holds already.
    ///     Without it a task that waits for its own lock waits until its lease is lost, or for ever. Tasks that
    ///     re-enter a writer's lease take turns, also with `wait: .none`. The block that has taken the lease returns
    ///     when all of them have left it.
    /// - Returns: What `body` returns.
    /// - Throws: ``LockError`` when the lock was not acquired. ``LockError/lost(name:token:reason:)`` when the lease
    ///   ended while `body` ran, whatever `body` returned or threw. Otherwise what `body` throws.
    public func withLock<Result: Sendable>(
        _ name: LockName, ttl: Duration = .seconds(10), wait: LockWait = .standard, holdAtMost: Duration? = nil,
        reentrant: Bool = false, _ body: @escaping @Sendable (Lease) async throws -> Result
    ) async throws -> Result {
        try await hold(LockRequest(name, ttl: ttl, mayBePassed: true), wait, holdAtMost, reentrant, body)
    }

    /// Like `withLock(_:ttl:wait:holdAtMost:reentrant:_:)`, for 1 to 256 names at once: all of them or none. The
    /// lease has one token, which is larger than every earlier token of each name.
    public func withLocks<Result: Sendable>(
        _ names: [LockName], ttl: Duration = .seconds(10), wait: LockWait = .standard, holdAtMost: Duration? = nil,
        reentrant: Bool = false, _ body: @escaping @Sendable (Lease) async throws -> Result
    ) async throws -> Result {
        try await hold(LockRequest(all: names, ttl: ttl), wait, holdAtMost, reentrant, body)
    }

    /// Like ``withLocks(_:ttl:wait:holdAtMost:reentrant:_:)``, for a caller that asks again after its `wait` is over.
    /// - Parameter waiter: Its name, by which it gets its place in the line back.
    package func withLocks<Result: Sendable>(
        _ names: [LockName], as waiter: String, ttl: Duration = .seconds(10), wait: LockWait,
        _ body: @escaping @Sendable (Lease) async throws -> Result
    ) async throws -> Result {
        try await hold(LockRequest(all: names, ttl: ttl, waiter: waiter), wait, nil, false, body)
    }

    /// Like `withLock(_:ttl:wait:holdAtMost:reentrant:_:)`, together with other readers, while no writer holds the
    /// lock or has waited longer. A reader cannot become a writer while it reads.
    public func withSharedLock<Result: Sendable>(
        _ name: LockName, ttl: Duration = .seconds(10), wait: LockWait = .standard, holdAtMost: Duration? = nil,
        reentrant: Bool = false, _ body: @escaping @Sendable (SharedLease) async throws -> Result
    ) async throws -> Result {
        try await hold(LockRequest(name, mode: .shared, ttl: ttl), wait, holdAtMost, reentrant) { lease in
            try await body(SharedLease(lease: lease))
        }
    }

    private func hold<Result: Sendable>(
        _ request: LockRequest, _ wait: LockWait, _ holdAtMost: Duration?, _ reentrant: Bool,
        _ body: @escaping @Sendable (Lease) async throws -> Result
    ) async throws -> Result {
        if reentrant, let outer = try ReentrantLeases.lease(covering: request, of: self),
            let block = try await reenter(outer, for: request, wait: wait)
        {
            defer { outer.reentries.leave(block) }
            let result = await ReentrantLeases.with(outer, of: self, in: block) {
                await Self.capture {
                    guard let observer = Self.blockObserver, !observer.hasEntered(outer) else {
                        return try await body(outer)
                    }
                    // The lease is that of the run's caller, and the next execution may have another one.
                    return try await observer.observe(outer, revoke: {}) { try await body(outer) }
                }
            }
            return try await outcome(under: outer, result)
        }
        guard let observer = Self.blockObserver else {
            return try await hold(try await take(request, wait: wait), atMost: holdAtMost, body)
        }
        let patience: LockWait = observer.isInCode ? wait.inWorkflow : wait
        let lease = try await observer.wait { try await self.take(request, wait: patience) }
        return try await holdObserved(lease, atMost: holdAtMost, body)
    }

    /// Waits for a reentrant block's turn. The lock is the caller's already, so only `.upTo` limits that wait.
    /// - Returns: nil if the block that has taken the lease is over, so that the caller must take the lock itself.
    private func reenter(
        _ lease: Lease, for request: LockRequest, wait: LockWait
    ) async throws(LockError) -> Reentries.Block? {
        let block = Reentries.Block(enclosing: ReentrantLeases.blocks)
        switch lease.reentries.join(block, takesTurns: lease.mode == .exclusive) {
        case .entered: return block
        case .tooLate: return nil
        case .waits: break
        }
        var deadline: Instant?
        if case .upTo(let limit) = wait { deadline = runtime.now.advanced(by: limit) }
        await block.turn.wait(until: deadline, runtime)
        if block.hasEntered.load(ordering: .acquiring), lease.isValid { return block }
        lease.reentries.leave(block)
        try lease.checkValid()
        throw Task.isCancelled ? .cancelled(name: request.text) : .held(name: request.text, retryAfter: nil, nodes: [])
    }

    /// Like ``hold(_:atMost:_:)``. In a workflow's code it also notices if another client has the lock during a wait.
    func holdObserved<Result: Sendable>(
        _ lease: Lease, atMost holdAtMost: Duration?, _ body: @escaping @Sendable (Lease) async throws -> Result
    ) async throws -> Result {
        guard let observer = Self.blockObserver else { return try await hold(lease, atMost: holdAtMost, body) }
        let revoke: @Sendable () async -> Void = {
            self.declareLost(lease, "its holder was stopped")
            await self.release(lease)
        }
        return try await hold(lease, atMost: holdAtMost) { lease in
            try await observer.observe(lease, revoke: revoke) { try await body(lease) }
        }
    }

    /// Runs `body` under a new lease, and releases it.
    func hold<Result: Sendable>(
        _ lease: Lease, atMost limit: Duration?, _ body: @escaping @Sendable (Lease) async throws -> Result
    ) async throws -> Result {
        let keeper = LeaseKeeper(LeaseRenewer(self, lease, holdAtMost: limit), firstRenewals, runtime)
        let result = await ReentrantLeases.with(lease, of: self) {
            await spans.hold(lease) { await run(body, under: lease, keeper) }
        }
        // The body may end after the lease has expired, and before the renewer notices.
        if let reason = lease.lossReason {
            declareLost(lease, reason)
            await release(lease)
            throw lease.lost(reason)
        }
        await release(lease)
        return try result.get()
    }

    func declareLost(_ lease: Lease, _ reason: String) {
        guard lease.lose(reason) else { return }
        meters.lost()
        notify(.lost(lease, reason: reason))
    }

    /// The body's result, which does not count if its lease has been lost.
    private func outcome<Value>(under lease: Lease, _ result: Result<Value, any Error>) async throws -> Value {
        try lease.checkValid()
        return try result.get()
    }

    private static func capture<Value: Sendable>(
        _ body: () async throws -> Value
    ) async -> Result<Value, any Error> {
        do { return .success(try await body()) } catch { return .failure(error) }
    }

    private func run<Value: Sendable>(
        _ body: @escaping @Sendable (Lease) async throws -> Value, under lease: Lease, _ keeper: LeaseKeeper
    ) async -> Result<Value, any Error> {
        // A task of its own, because the loss of the lease cancels it.
        await withTaskGroup(of: Result<Value, any Error>.self) { group in
            group.addTask {
                await keeper.run {
                    let result = await Self.capture { try await body(lease) }
                    await lease.reentries.close()
                    return result
                }
            }
            guard let outcome = await group.next() else {
                preconditionFailure("the body's task ended without a result")
            }
            return outcome
        }
    }
}
