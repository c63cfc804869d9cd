public import HoldfastLocks

extension JobContext {
    /// Runs `body` while holding a lock on the lock nodes in ``HandlerRegistry/locks``.
    ///
    /// Pass the token of the *lock* (`lease.token`) to the resource that the lock protects, not that of the job. If the
    /// lock's lease is lost, the task of `body` is cancelled. If the job is cancelled, the lock is released after
    /// `body` has ended.
    /// - Parameters:
    ///   - ttl: How long the lock stays if the worker crashes.
    ///   - wait: How long to wait for the lock. A job that should not block its slot for long can throw ``RetryLater``
    ///     instead.
    /// - Throws: ``JobsError`` with `noLocks` if there are no lock nodes. `LockError` if the lock was not acquired or
    ///   its lease was lost. Otherwise what `body` throws.
    public func withLock<Result: Sendable>(
        _ name: String, ttl: Duration = .seconds(10), wait: LockWait = .standard,
        _ body: @escaping @Sendable (Lease) async throws -> Result
    ) async throws -> Result {
        try await requiredLocks().withLock(LockName(name), ttl: ttl, wait: wait, body)
    }

    package func requiredLocks() throws(JobsError) -> LockCluster {
        guard let locks else {
            throw JobsError(.noLocks, "this worker has no lock nodes: set `locks` in its HandlerRegistry")
        }
        return locks
    }
}
