import HoldfastRuntime

/// A request for a lock that a waiter leaves at the nodes with its ticket. The release before the waiter's turn grants
/// it, so the lock changes hands in one round instead of two.
///
/// It is an attempt whose grants arrive late: it has an owner value of its own, and its lease counts from before it was
/// sent. That lease is provisional. It ends no later than the ticket, so a waiter that has died holds up the others no
/// longer than without it. The new holder extends it at once.
struct StandingRequest: Sendable {
    /// With a shorter TTL, too little of it would be left for the holder to extend the lease.
    static let shortestTTL: Duration = .milliseconds(500)

    let owner: String
    /// A time before it was sent.
    let began: Instant
    /// The TTL of the provisional lease.
    let ttl: Duration

    /// Nil if too little of the provisional lease is left.
    func validity(at now: Instant) -> Validity? {
        let validity: Validity = Validity(start: began, ttl: ttl)
        return validity.remaining(at: now) >= ttl / 3 ? validity : nil
    }
}
