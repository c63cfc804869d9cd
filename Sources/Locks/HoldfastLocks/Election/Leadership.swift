/// The time for which one candidate leads.
public struct Leadership: Sendable {
    /// Grows with every election. Send it with every write to a fenced resource. The resource then refuses an earlier
    /// leader that was paused and does not know that its time is over.
    public var term: FencingToken { lease.token }
    public let candidate: String
    public let lease: Lease
}

/// The present leader, as others see it.
public struct Leader: Sendable, Hashable {
    public var candidate: String
    public var term: FencingToken
}
