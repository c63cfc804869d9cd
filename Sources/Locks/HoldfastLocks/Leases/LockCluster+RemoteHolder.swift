/// For a holder in another process, whose blocks are no tasks of this one.
extension LockCluster {
    /// Decides whether a block may run under a lease that the holder has already, as `reentrant` does for a task.
    /// - Throws: as ``ReentrantLeases/lease(covering:of:)``, and ``LockError/invalid(_:)`` if the lease has none of the
    ///   names.
    package func checkReentry(of lease: Lease, names: [LockName], mode: LockMode) async throws(LockError) {
        let several: LockRequest = try LockRequest(all: names, ttl: lease.ttl)
        let request: LockRequest = mode == .shared ? LockRequest(names[0], mode: .shared, ttl: lease.ttl) : several
        let refusal: LockError? = await ReentrantLeases.with(lease, of: self) { () -> LockError? in
            do throws(LockError) {
                if try ReentrantLeases.lease(covering: request, of: self) != nil { return nil }
                try lease.checkValid()
                return .invalid("\(request.text): the lease of \(lease.name) does not cover it; take the lock instead")
            } catch { return error }
        }
        if let refusal { throw refusal }
    }
}

extension Lease {
    /// Nil for a writer.
    package var readToken: ReadToken? { mode == .shared ? ReadToken(of: self) : nil }
}

extension SharedLease {
    /// The lease behind the reader's view. Its token must not be used for a write.
    package var underlying: Lease { lease }
}
