/// The leases that a task and its parents hold, innermost last. Reentrant calls look here for a lease to reuse.
package struct ReentrantLeases: Sendable {
    private struct Entry: Sendable {
        let lease: Lease
        /// One process may use several clusters.
        let cluster: ObjectIdentifier
        /// Nil for the block that has taken the lease.
        let reentry: Reentries.Block?
    }

    @TaskLocal private static var current: [Entry] = []

    package static var isAnyHeld: Bool { current.contains { !$0.lease.isReleased } }

    static func with<Value>(
        _ lease: Lease, of cluster: LockCluster, in reentry: Reentries.Block? = nil, _ body: () async -> Value
    ) async -> Value {
        let entry = Entry(lease: lease, cluster: ObjectIdentifier(cluster), reentry: reentry)
        return await $current.withValue(current + [entry]) { await body() }
    }

    /// The reentrant blocks around the calling code.
    static var blocks: [Reentries.Block] { current.compactMap(\.reentry) }

    /// The lease that covers everything that is requested; nil when the task holds none of it.
    /// - Throws: ``LockError/invalid(_:)`` when the task holds only a part of it, or holds it as a reader and asks as a
    ///   writer: it would wait for itself. ``LockError/lost(name:token:reason:)`` when the lease has been lost.
    static func lease(covering request: LockRequest, of cluster: LockCluster) throws(LockError) -> Lease? {
        let id = ObjectIdentifier(cluster)
        let wanted = Set(request.names)
        // A task that outlives the scope in which it was started still sees the lease of that scope.
        for entry in current.reversed()
        where entry.cluster == id && !entry.lease.isReleased && !wanted.isDisjoint(with: entry.lease.names) {
            guard wanted.isSubset(of: entry.lease.names) else {
                throw .invalid("\(request.text): this task holds a part of it already; take all names at once")
            }
            if entry.lease.mode == .shared, request.mode == .exclusive {
                throw .invalid("\(request.text): this task holds it as a reader, and would wait for itself as a writer")
            }
            try entry.lease.checkValid()
            return entry.lease
        }
        return nil
    }
}
