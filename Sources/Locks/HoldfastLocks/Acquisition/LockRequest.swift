/// The names that a caller wants to lock, how, and with which TTL.
///
/// It is an object, because all parts of an acquisition and the lease share it.
final class LockRequest: Sendable {
    /// Sorted, without duplicates.
    let names: [LockName]
    /// The semaphore, if the request is for one of its slots, or for any of them.
    let semaphore: LockName?
    let mode: LockMode
    let ttl: Duration
    /// The names as they appear in errors.
    let text: String
    /// The label in the owner value; nil for the client's own label.
    let label: String?
    /// Whether the tasks of this process may pass the lock on to each other (see ``LocalLockQueue``), and the nodes may
    /// hand it over (see ``StandingRequest``). Only the cluster itself may then renew and release the lease.
    let mayBePassed: Bool
    /// The name of a caller that may give up and ask again, also in another process. The nodes keep its rank for a
    /// while, so it then comes before all that began to wait after it.
    let waiter: String?
    /// Whether the holder announces each write with a ``WriteClaim``. The grant to any other holder counts as a write.
    let makesClaims: Bool

    /// The channels on which releases are announced. The slots of a semaphore share the semaphore's channel.
    var channels: [LockName] { semaphore.map { [$0] } ?? names }

    init(
        _ name: LockName, semaphore: LockName? = nil, mode: LockMode = .exclusive, ttl: Duration, label: String? = nil,
        mayBePassed: Bool = false
    ) {
        names = [name]
        self.semaphore = semaphore
        self.mode = mode
        self.ttl = ttl
        text = name.text
        self.label = label
        self.mayBePassed = mayBePassed
        (waiter, makesClaims) = (nil, false)
    }

    /// - Throws: ``LockError/invalid(_:)`` for no names, or for more than ``maximumNames``.
    init(all names: [LockName], ttl: Duration, waiter: String? = nil, makesClaims: Bool = false) throws(LockError) {
        let sorted = Set(names).sorted()
        guard (1...Self.maximumNames).contains(sorted.count) else {
            throw .invalid("1 to \(Self.maximumNames) names are locked at once, not \(sorted.count)")
        }
        self.names = sorted
        semaphore = nil
        mode = .exclusive
        self.ttl = ttl
        text = sorted.map(\.text).joined(separator: ", ")
        label = nil
        mayBePassed = false
        (self.waiter, self.makesClaims) = (waiter, makesClaims)
    }

    /// With more names a script call would block a node for too long.
    static let maximumNames = 256
}
