/// Surrounds the bodies of `withLock` in a workflow's code, which gives up its locks whenever its run waits.
package protocol LockBlockObserver: Sendable {
    /// Whether the caller is the workflow's own code, and not one of its steps.
    var isInCode: Bool { get }

    /// Whether the caller is in a block with which the workflow's code has taken this lease.
    func hasEntered(_ lease: Lease) -> Bool

    /// Takes a lock, unless the run is cancelled while it waits.
    func wait(for acquisition: @escaping @Sendable () async throws -> Lease) async throws -> Lease

    /// Calls `body` while the lease is held.
    /// - Parameter revoke: Frees the lock of a body that will never return.
    func observe<Value: Sendable>(
        _ lease: Lease, revoke: @escaping @Sendable () async -> Void, _ body: @Sendable () async throws -> Value
    ) async throws -> Value
}

extension LockCluster {
    @TaskLocal package static var blockObserver: (any LockBlockObserver)?
}
