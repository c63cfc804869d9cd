public import HoldfastRuntime

/// A reader's right to use a shared lock for a while. It has no fencing token, because a reader must not write.
public struct SharedLease: Sendable {
    let lease: Lease

    public var name: LockName { lease.name }
    /// Raise the fence of a fenced resource to it before reading.
    public var token: ReadToken { ReadToken(of: lease) }
    /// See ``Lease/owner``.
    public var owner: String { lease.owner }
    public var ttl: Duration { lease.ttl }
    /// No writer's lease can begin before this time, if clocks run at the same speed within one percent.
    public var validUntil: Instant { lease.validUntil }
    /// See ``Lease/isValid``.
    public var isValid: Bool { lease.isValid }
    public var renewals: Int { lease.renewals }

    /// - Throws: ``LockError/lost(name:token:reason:)`` when the lease has ended.
    public func checkValid() throws(LockError) { try lease.checkValid() }
}
