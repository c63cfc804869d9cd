import HoldfastRuntime

// Why the line is fair:
//
// A line only makes a node refuse, so safety does not depend on it. A later client is served later, because its draw
// and its grant each meet a node that stores the earlier ticket. Waiters cannot block each other for good, because all
// nodes order tickets alike, and a client that reaches only a minority leaves the line. A grant does not remove the
// ticket, so a failed attempt keeps its place.

/// The decisions of one waiter, as a value: results go in, the next step comes out. ``LockWaiter`` sends and waits.
///
/// A waiter draws a rank, stores its ticket at all nodes, and renews it. It asks for the lock only when a majority says
/// that its turn has come, so waiters do not split the nodes' votes among themselves. The wait also ends when the nodes
/// grant its ``StandingRequest``.
struct Waiting: Sendable {
    enum Step: Sendable, Equatable {
        /// Ask for a rank. `recalls` says whether a rank from an earlier wait counts.
        case draw(recalls: Bool)
        /// Store the ticket, and ask whether its turn has come.
        case queue(rank: Int64)
        case attempt
        /// Wait for the nodes' reports, at most that long.
        case listen(Duration)
        /// Take the ticket out of the lines, and pause for a random time up to this one.
        case leave(pause: Duration)
    }

    private(set) var rank: Int64?
    /// Why the waiter does not have the lock.
    private(set) var failure: LockError
    private let hasSeveralNames: Bool
    private let firstRetry: Duration
    private let maximumRetry: Duration
    private var retry: Duration
    private var recalls: Bool = true
    private var renewalIsDue: Instant = Instant(nanoseconds: 0)
    /// How long a waiter for several names may keep others from a free one.
    private var claim: Duration
    private var isInTheWaySince: Instant?

    /// - Parameter rank: Nil to draw one.
    init(after failure: LockError, rank: Int64?, hasSeveralNames: Bool, _ configuration: LockClusterConfiguration) {
        self.failure = failure
        self.rank = rank
        self.hasSeveralNames = hasSeveralNames
        firstRetry = configuration.firstRetry
        maximumRetry = configuration.maximumRetry
        retry = firstRetry
        claim = configuration.ticketLifetime
    }

    var first: Step { rank.map { .queue(rank: $0) } ?? afterLeaving }

    /// A draw changes nothing at the nodes. So a waiter that reaches no majority is in nobody's way while it tries.
    var afterLeaving: Step { .draw(recalls: recalls) }

    mutating func drew(_ verdict: LineMachine.Verdict) -> Step {
        switch verdict {
        case .agreed(let drawn):
            rank = rank ?? drawn
            return first
        case .refused(let error, _): return leave(after: error)
        }
    }

    mutating func queued(_ verdict: LineMachine.Verdict, at now: Instant) -> Step {
        renewalIsDue = now.advanced(by: LockTicket.renewal)
        guard case .refused(let error, let isInTheWay) = verdict else { return .attempt }
        guard case .held = error else { return leave(after: error) }
        isInTheWaySince = isInTheWay ? isInTheWaySince ?? now : nil
        guard let since = isInTheWaySince, since.duration(to: now) >= claim else { return listen(after: error, now) }
        // The holder of one name may itself wait for the free one, and neither could go on. The claim doubles, so that
        // it outlasts the holders in the end.
        claim *= 2
        (failure, isInTheWaySince) = (error, nil)
        loseRank()
        return .leave(pause: .zero)
    }

    mutating func attemptFailed(_ error: LockError, at now: Instant) -> Step {
        if case .held = error { return listen(after: error, now) }
        // Its attempts may fail for a reason of its own, such as a TTL that is shorter than a round trip.
        loseRank()
        return leave(after: error)
    }

    /// - Parameter isCalled: Whether a majority of the nodes has reported the waiter's turn.
    func woke(isCalled: Bool, at now: Instant) -> Step {
        // The release of one name says nothing about the others.
        isCalled && !hasSeveralNames && now < renewalIsDue ? .attempt : first
    }

    /// Until the lease or the ticket that is in the way ends, or until the waiter's own ticket must be renewed.
    private mutating func listen(after error: LockError, _ now: Instant) -> Step {
        failure = error
        let untilRenewal = max(now.duration(to: renewalIsDue), .zero)
        guard case .held(_, let left?, _) = error else { return .listen(min(nextRetry(), untilRenewal)) }
        retry = firstRetry
        return .listen(min(left + .milliseconds(1), untilRenewal))
    }

    private mutating func leave(after error: LockError) -> Step {
        failure = error
        return .leave(pause: nextRetry())
    }

    private mutating func loseRank() { (rank, recalls) = (nil, false) }

    private mutating func nextRetry() -> Duration {
        defer { retry = min(retry * 2, maximumRetry) }
        return retry
    }
}
