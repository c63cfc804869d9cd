/// The calls that take lock names, with the names as plain text. Each throws ``LockError/invalid(_:)`` if a text is no
/// valid ``LockName``.
extension LockCluster {
    /// See ``acquire(_:ttl:wait:)``.
    package func acquire(
        _ name: some StringProtocol, ttl: Duration = .seconds(10), wait: LockWait = .none
    ) async throws(LockError) -> Lease {
        try await acquire(LockName(String(name)), ttl: ttl, wait: wait)
    }

    /// See ``acquire(all:ttl:wait:)``.
    package func acquire(
        all names: [some StringProtocol], ttl: Duration = .seconds(10), wait: LockWait = .none
    ) async throws(LockError) -> Lease {
        try await acquire(all: lockNames(names), ttl: ttl, wait: wait)
    }

    /// See ``acquireShared(_:ttl:wait:)``.
    package func acquireShared(
        _ name: some StringProtocol, ttl: Duration = .seconds(10), wait: LockWait = .none
    ) async throws(LockError) -> SharedLease {
        try await acquireShared(LockName(String(name)), ttl: ttl, wait: wait)
    }

    /// See ``withLock(_:ttl:wait:holdAtMost:reentrant:_:)``.
    public func withLock<Result: Sendable>(
        _ name: some StringProtocol, ttl: Duration = .seconds(10), wait: LockWait = .standard,
        holdAtMost: Duration? = nil,
        reentrant: Bool = false, _ body: @escaping @Sendable (Lease) async throws -> Result
    ) async throws -> Result {
        try await withLock(
            LockName(String(name)), ttl: ttl, wait: wait, holdAtMost: holdAtMost, reentrant: reentrant, body)
    }

    /// See ``withLocks(_:ttl:wait:holdAtMost:reentrant:_:)``.
    public func withLocks<Result: Sendable>(
        _ names: [some StringProtocol], ttl: Duration = .seconds(10), wait: LockWait = .standard,
        holdAtMost: Duration? = nil, reentrant: Bool = false,
        _ body: @escaping @Sendable (Lease) async throws -> Result
    ) async throws -> Result {
        try await withLocks(
            lockNames(names), ttl: ttl, wait: wait, holdAtMost: holdAtMost, reentrant: reentrant, body)
    }

    /// See ``withSharedLock(_:ttl:wait:holdAtMost:reentrant:_:)``.
    public func withSharedLock<Result: Sendable>(
        _ name: some StringProtocol, ttl: Duration = .seconds(10), wait: LockWait = .standard,
        holdAtMost: Duration? = nil,
        reentrant: Bool = false, _ body: @escaping @Sendable (SharedLease) async throws -> Result
    ) async throws -> Result {
        try await withSharedLock(
            LockName(String(name)), ttl: ttl, wait: wait, holdAtMost: holdAtMost, reentrant: reentrant, body)
    }

    /// See ``acquireSlot(of:slots:ttl:wait:)``.
    package func acquireSlot(
        of semaphore: some StringProtocol, slots: Int, ttl: Duration = .seconds(10), wait: LockWait = .none
    ) async throws(LockError) -> Lease {
        try await acquireSlot(of: LockName(String(semaphore)), slots: slots, ttl: ttl, wait: wait)
    }

    /// See ``withSlot(of:slots:ttl:wait:holdAtMost:_:)``.
    public func withSlot<Result: Sendable>(
        of semaphore: some StringProtocol, slots: Int, ttl: Duration = .seconds(10), wait: LockWait = .standard,
        holdAtMost: Duration? = nil, _ body: @escaping @Sendable (Lease) async throws -> Result
    ) async throws -> Result {
        try await withSlot(
            of: LockName(String(semaphore)), slots: slots, ttl: ttl, wait: wait, holdAtMost: holdAtMost, body)
    }

    /// See ``holders(of:)``.
    public func holders(of name: some StringProtocol) async throws(LockError) -> HeldLocks {
        await holders(of: try LockName(String(name)))
    }

    private func lockNames(_ texts: [some StringProtocol]) throws(LockError) -> [LockName] {
        try texts.map { text throws(LockError) in try LockName(String(text)) }
    }
}
