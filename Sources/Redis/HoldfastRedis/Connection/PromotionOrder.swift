/// The replicas of a primary as those see them who would promote one, as a value.
///
/// Sentinels take the lowest `replica-priority` above 0, and compare the data only among replicas with that priority
/// (`sentinelSelectSlave` in Redis). A cluster compares the data of all replicas without `cluster-replica-no-failover`.
/// `WAIT` counts every replica, so the commit barrier must wait for more than those that would be passed over.
struct PromotionOrder: Sendable, Hashable {
    struct Replica: Sendable, Hashable {
        var address: RedisAddress
        /// The lowest is promoted, but never 0.
        var priority: Int
        /// Whether it receives the primary's writes, and so can confirm them.
        var isLinked: Bool = true
    }

    /// The replicas that answer.
    var replicas: [Replica] = []
    /// False if there may be further replicas, of which nothing is known.
    var isComplete: Bool = true
    /// Whether a cluster lists replicas of the primary, or a failed node that may come back as one.
    var hasReplicas: Bool = false

    /// Whether replicas answer, but none of them may be promoted.
    var lacksCandidate: Bool { !replicas.isEmpty && bestPriority == nil }

    /// The replicas that confirm writes, and would lose to a replica that lacks these writes.
    var passedOver: [RedisAddress] {
        guard let best = bestPriority else { return [] }
        return replicas.filter { $0.isLinked && $0.priority != best }.map(\.address)
    }

    /// How many replicas must confirm a write, so that the next primary has it.
    /// - Parameter wanted: See ``RedisConfiguration/replicas``.
    static func confirmations(wanted: Int, passedOver: Int) -> Int { wanted > 0 ? max(wanted, passedOver + 1) : 0 }

    private var bestPriority: Int? { replicas.map(\.priority).filter { $0 > 0 }.min() }
}
