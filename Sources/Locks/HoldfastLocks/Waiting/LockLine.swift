import DequeModule
import HoldfastRuntime
import Synchronization

/// The tasks of this process that wait for one lock, as a value. Only the first task competes for the lock at the
/// nodes. While it holds the lock for a short time, it keeps its place, and may pass the lock on to the next task.
struct LockLine {
    /// A task behind the first one.
    final class Ticket: Sendable {
        let request: LockRequest
        /// When the task asked for the lock.
        let since: Instant
        let wakeUp = WakeUp()
        /// The lease that was passed on to the task. It is nil if the task is the first one now, and competes.
        let lease = Mutex<Lease?>(nil)

        init(_ request: LockRequest, since: Instant) {
            self.request = request
            self.since = since
        }
    }

    enum Succession: Sendable {
        /// The lock must be freed at the nodes.
        case free
        /// Tokens for this many tasks should be reserved first.
        case reserve(Int)
        /// The next holder, which must be woken.
        case passed(Ticket)
    }

    /// How long tasks pass a lock on without freeing it at the nodes, where other processes wait for it. The next task
    /// competes at the nodes after this time, too.
    static let longest = Duration.milliseconds(50)

    private var tickets: Deque<Ticket> = []
    /// The lease of the first task, if the others wait for its end.
    private var holder: Lease?
    private var passesUntil = Instant(nanoseconds: 0)
    private var reservation: TokenReservation?
    /// The rank with which a reader of this process got the lock at the nodes, and when.
    private var readersTurn: (rank: Int64, at: Instant)?

    var count: Int { tickets.count }

    mutating func join(_ ticket: Ticket) { tickets.append(ticket) }

    /// - Returns: Whether the task still waited.
    mutating func leave(_ ticket: Ticket) -> Bool {
        guard let place = tickets.firstIndex(where: { $0 === ticket }) else { return false }
        tickets.remove(at: place)
        return true
    }

    /// The next task competes now; nil when there is none.
    mutating func next() -> Ticket? {
        (holder, reservation) = (nil, nil)
        return tickets.popFirst()
    }

    /// The first task has acquired the lock. If others wait for it, they wait for the end of this lease, at most
    /// ``longest``.
    /// - Returns: Whether they do.
    mutating func hold(_ lease: Lease) -> Bool {
        guard lease.request.mayBePassed, !tickets.isEmpty else { return false }
        holder = lease
        // So each holder has nearly the whole TTL left.
        passesUntil = lease.heldSince.advanced(by: min(Self.longest, lease.ttl / 10))
        return true
    }

    func isHeld(by lease: Lease) -> Bool { holder === lease }

    /// Whether the holder has the lock by the same grant of the nodes as `lease`, from which it was passed on.
    func isHeld(since lease: Lease) -> Bool { holder?.requests === lease.requests }

    /// The holder needs its lease no longer.
    ///
    /// Tokens are reserved once for each grant, and only for tasks that asked for the lock before. Another client may
    /// have had the lock since, with a larger token, and whoever asks after that must not get a smaller one.
    mutating func succeed(_ lease: Lease, at now: Instant) -> Succession {
        guard holder === lease, now < passesUntil, let next = tickets.first, accepts(next) else { return .free }
        guard let reservation else {
            return .reserve(tickets.prefix { accepts($0) }.count)
        }
        guard lease.token < reservation.last, next.since <= reservation.began else { return .free }
        tickets.removeFirst()
        let successor = Lease(after: lease, reservation)
        lease.markPassedOn()
        next.lease.withLock { $0 = successor }
        holder = successor
        return .passed(next)
    }

    mutating func reserved(_ reservation: TokenReservation, by lease: Lease) {
        if holder === lease { self.reservation = reservation }
    }

    mutating func readerServed(rank: Int64, at now: Instant) {
        if readersTurn?.rank != rank { readersTurn = (rank, now) }
    }

    /// The readers that waited here when one of them was served share its rank. Otherwise each would need a turn of its
    /// own, with a writer in between.
    func readersRank(since: Instant) -> Int64? { readersTurn.flatMap { since <= $0.at ? $0.rank : nil } }

    private func accepts(_ ticket: Ticket) -> Bool {
        ticket.request.mayBePassed && ticket.request.ttl == holder?.ttl
    }
}
