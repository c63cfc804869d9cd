/// A lock that nodes hold for one owner, as ``LockCluster/held(_:limit:transport:runtime:)`` lists it.
public struct HeldLock: Sendable, Hashable {
    /// What one node stores about it.
    public struct Holding: Sendable, Hashable {
        /// The node's place in the configuration.
        public var node: Int
        /// The node's fencing counter for the name, before the holder raised it any further; nil if there is none.
        public var counter: FencingToken?
        /// The time until the lock expires at the node; nil if it never does.
        public var remaining: Duration?
    }

    public var name: LockName
    /// The owner value; the holder sees it as ``Lease/owner``.
    public var owner: String
    /// Several readers may hold a name together. Each has an entry of its own.
    public var mode: LockMode
    /// One for each node that holds the lock for this owner, in the order of the configuration.
    public var holdings: [Holding]
    /// How many nodes are needed to hold the lock.
    public var majority: Int

    /// Whether a majority of all nodes holds the lock for this owner. If fewer nodes do, the owner is acquiring the
    /// lock, has just released it, has lost it, or died; or other nodes cannot be reached now.
    public var isHeld: Bool { holdings.count >= majority }

    /// The label of the client that owns the lock; see ``LockClusterConfiguration/label``. Nil if it has none.
    public var label: String? {
        owner.firstIndex(of: " ").map { String(owner[owner.index(after: $0)...]) }
    }

    /// The owner's token: the number that a majority of nodes stores. For a reader it is a read token, perhaps the
    /// larger token of a reader that came later. Nil if no majority has the same number, for example during an
    /// acquisition, or when nodes cannot be reached.
    public var token: FencingToken? {
        let counts = Dictionary(holdings.compactMap(\.counter).map { ($0, 1) }, uniquingKeysWith: +)
        return counts.first { $0.value >= majority }?.key
    }

    /// The time until less than a majority holds the lock, or, if no majority holds it now, until it expires at the
    /// last node. Nil if it never expires.
    public var remaining: Duration? {
        let never = Duration.seconds(Int64.max)
        let longest = holdings.map { $0.remaining ?? never }.sorted(by: >)
        let last = longest.isEmpty ? .zero : longest[isHeld ? majority - 1 : 0]
        return last == never ? nil : last
    }
}
