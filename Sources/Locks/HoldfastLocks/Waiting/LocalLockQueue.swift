import HoldfastRedis
import HoldfastRuntime
import Synchronization

// Two rules make it safe to pass a lock on, with tokens that the first holder confirms in advance:
//
// - Only the nodes that have granted the first holder's token count towards this confirmation. At any other node, a
//   grant that arrived late may have followed the tenure of another client.
// - Only tasks that waited before the acquisition began get such a token. If the process is paused, another client may
//   get the lock and a larger token. A task that asks after that needs an even larger one.

/// The tasks of this process that wait for locks. Only the first task of each name competes for the lock at the nodes,
/// and the others follow in the order in which they came. So the nodes have one competitor for each process, and no
/// task waits for ever.
///
/// Tasks that hold a lock only briefly pass it on to each other, which takes no message (lock cohorting: Dice, Marathe
/// and Shavit, 2012).
final class LocalLockQueue: Sendable {
    enum Turn {
        /// The caller is the first task. It competes at the nodes, and then calls ``competed(for:lease:_:)``.
        case first
        /// Another task has passed the lock on.
        case passed(Lease)
    }

    /// By name. A name is here as long as it has a first task.
    private let lines = Mutex<[String: LockLine]>([:])

    /// How many names have a first task.
    var names: Int { lines.withLock { $0.count } }

    /// How many tasks wait behind the first task of a name.
    func followers(of name: String) -> Int { lines.withLock { $0[name]?.count ?? 0 } }

    /// Waits for the caller's turn.
    /// - Parameter since: When the caller asked for the lock.
    /// - Returns: nil when `limit` ended before, or the caller was cancelled in the queue.
    func turn(for request: LockRequest, since: Instant, atMost limit: Duration?, _ strand: any Strand) async -> Turn? {
        // The first task competes at once, even if it has been cancelled: its attempt notices that.
        guard let ticket = join(request, since) else { return .first }
        let isWoken = await ticket.wakeUp.wait(atMost: limit, strand)
        if !isWoken, lines.withLock({ $0[request.text]?.leave(ticket) }) == true { return nil }
        if let lease = ticket.lease.withLock({ $0 }) { return .passed(lease) }
        if isWoken { return .first }
        // It became the first task just when it stopped waiting, so the next one has to be woken.
        wakeNext(request.text)
        return nil
    }

    /// The first task has done competing.
    /// - Parameter lease: Its lease; nil if it did not get the lock.
    func competed(for request: LockRequest, lease: Lease?, _ strand: any Strand) {
        guard let lease, update(request, { $0.hold(lease) }) == true else { return wakeNext(request.text) }
        _ = strand.schedule(after: LockLine.longest) { [weak self] in
            guard let self, update(request, { $0.isHeld(since: lease) }) == true else { return }
            wakeNext(request.text)
        }
    }

    /// The holder of a lease needs it no longer. See ``LockLine/succeed(_:at:)``.
    func succeed(_ lease: Lease, at now: Instant) -> LockLine.Succession {
        update(lease.request) { $0.succeed(lease, at: now) } ?? .free
    }

    func reserved(_ reservation: TokenReservation, by lease: Lease) {
        update(lease.request) { $0.reserved(reservation, by: lease) }
    }

    /// The first task got the lock after it had waited at the nodes with this rank.
    func served(_ request: LockRequest, rank: Int64, at now: Instant) {
        if request.mode == .shared { update(request) { $0.readerServed(rank: rank, at: now) } }
    }

    /// See ``LockLine/readersRank(since:)``. Nil for a writer.
    func readersRank(for request: LockRequest, since: Instant) -> Int64? {
        request.mode == .shared ? update(request) { $0.readersRank(since: since) } ?? nil : nil
    }

    /// The lease was freed at the nodes, or is about to be. Tasks that wait for its end compete now.
    func freed(_ lease: Lease) {
        if update(lease.request, { $0.isHeld(by: lease) }) == true { wakeNext(lease.request.text) }
    }

    /// - Returns: nil if the caller is the first task now.
    private func join(_ request: LockRequest, _ since: Instant) -> LockLine.Ticket? {
        lines.withLock { lines in
            guard let line = lines.index(forKey: request.text) else {
                lines[request.text] = LockLine()
                return nil
            }
            let ticket = LockLine.Ticket(request, since: since)
            lines.values[line].join(ticket)
            return ticket
        }
    }

    private func wakeNext(_ name: String) {
        let next = lines.withLock { lines -> LockLine.Ticket? in
            guard let line = lines.index(forKey: name) else { return nil }
            if let next = lines.values[line].next() { return next }
            lines.remove(at: line)
            return nil
        }
        next?.wakeUp.signal()
    }

    /// - Returns: nil if the lock has no first task.
    @discardableResult
    private func update<Value: Sendable>(_ request: LockRequest, _ change: (inout LockLine) -> Value) -> Value? {
        lines.withLock { lines in
            guard let line = lines.index(forKey: request.text) else { return nil }
            return change(&lines.values[line])
        }
    }
}
