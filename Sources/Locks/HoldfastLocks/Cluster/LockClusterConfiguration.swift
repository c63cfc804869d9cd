public import HoldfastRedis
import HoldfastRuntime

/// How a client reaches a lock cluster. All clients must list the same nodes in the same order.
public struct LockClusterConfiguration: Sendable, Hashable {
    /// Independent Redis primaries: best an odd number, at least three. One is allowed for development.
    public var nodes: [RedisConfiguration] {
        didSet { if !isStore { nodes = Self.withoutBarrier(nodes) } }
    }
    /// Every key on the nodes begins with it.
    public var prefix = "holdfast:"
    /// How long a round waits for a majority. It should be much shorter than a lease's TTL, and much longer than a
    /// round trip.
    public var nodeTimeout: Duration = .milliseconds(500)
    /// If a new lease is valid for less than this, and for less than a quarter of its TTL, it is released at once, and
    /// the attempt fails.
    public var minimumValidity: Duration = .milliseconds(20)
    /// A waiting client pauses if it reaches no majority, or if its attempt fails although no holder is known. The
    /// longest pause begins with this value, and doubles with each failure up to ``maximumRetry``.
    public var firstRetry: Duration = .milliseconds(10)
    /// The longest pause after a failed attempt; see ``firstRetry``.
    public var maximumRetry: Duration = .milliseconds(250)

    /// How long the nodes keep a ticket that is not renewed. A waiter that dies or stands still delays the others by
    /// this time at most. It must be the same for all clients.
    var ticketLifetime: Duration = .seconds(2)

    /// Which nodes an attempt asks first. Best the same for all clients of a cluster.
    public var asks = Asking.majority

    /// Which nodes an attempt to acquire a lock asks first. This changes what a lock costs and which nodes are waited
    /// for. Locks are equally safe with both.
    public enum Asking: String, Sendable, Hashable, CaseIterable {
        /// A majority of the nodes, the same for all clients of a name. The other nodes are asked only when one of the
        /// majority refuses, does not answer, or is slower than usual. With five nodes this saves clients and nodes two
        /// fifths of the work, but the slowest node of the majority decides how long an attempt takes. A lease that is
        /// renewed is soon known to all nodes; a lease of `LockCluster.acquire(_:ttl:wait:)` stays with the majority.
        case majority
        /// All nodes; the fastest majority decides. Use it when the nodes are at different distances, or when a rare
        /// long wait matters more than the nodes' load.
        case all
    }

    /// The shortest time that an attempt waits for the first majority before it asks the other nodes (with
    /// ``Asking/majority``). The actual time is longer when attempts usually take longer. With a smaller value a pause
    /// of the scheduler would look like a slow node.
    public var shortestHedgeDelay: Duration = .milliseconds(2)

    /// For clients that all want a lock at the same moment, like one cron line on several hosts. They could each get a
    /// part of the nodes, so that nobody gets the lock. With this setting they first ask one node, which decides among
    /// them. A lock then takes one more round trip, and a refusal 50 ms more.
    public var expectsContention: Bool = false

    /// The client's name, which lists of locks show. It is a part of the client's owner values: at most 128 bytes
    /// without control characters; empty for none. The default is the name of the machine and the number of the
    /// process.
    public var label = Self.processLabel

    /// Whether the only node is the store; see ``init(store:)``.
    public private(set) var isStore: Bool = false
    /// A store that may have lost data waits at least for leases of this TTL, whether or not it knows of any. It must
    /// be the same for all clients.
    package var usualTTL: Duration = .seconds(10)
    /// The caller has just created the store, so no lease can be out.
    package var isNewStore: Bool = false

    /// Makes the store its own lock node. It needs no initialising, and may have replicas and Sentinels.
    ///
    /// If the store is new or may have lost data, it grants nothing until the old leases have ended: for 11 s, or
    /// longer if clients use TTLs above 10 s. Its tokens then go on above a floor from its clock. A store that works
    /// with other lock nodes refuses; see ``LockCluster/register(with:)``.
    public init(store: RedisConfiguration) {
        nodes = [store]
        nodes[0].maximumBackoff = min(store.maximumBackoff, .milliseconds(500))
        isStore = true
        // No other node could answer in its place, and it also does the work of jobs and runs.
        nodeTimeout = .seconds(2)
    }

    public init(nodes: [RedisConfiguration]) {
        self.nodes = Self.withoutBarrier(nodes)
        for index in self.nodes.indices {
            // A node that is silent for long is treated as unreachable, so that attempts need not wait for it.
            self.nodes[index].commandTimeout = min(self.nodes[index].commandTimeout, .seconds(1))
            if !nodes[index].isConnectTimeoutSet { self.nodes[index].connectTimeout = .seconds(1) }
            self.nodes[index].maximumBackoff = min(self.nodes[index].maximumBackoff, .milliseconds(500))
        }
    }

    /// - Throws: ``LockError/invalid(_:)`` when a URL is not usable.
    public init(urls: [String]) throws(LockError) {
        self.init(nodes: try urls.map(Self.server))
    }

    /// A lock node never fails over, so a replica that somebody has attached to it must not hold its replies back.
    private static func withoutBarrier(_ nodes: [RedisConfiguration]) -> [RedisConfiguration] {
        nodes.map { node in
            var node = node
            node.replicas = node.replicas ?? 0
            return node
        }
    }

    static func server(_ url: String) throws(LockError) -> RedisConfiguration {
        do { return try RedisConfiguration(url: url) } catch { throw .invalid(error.message) }
    }

    func validate() throws(LockError) {
        guard !nodes.isEmpty, nodes.count <= 99 else {
            throw .invalid("a lock cluster has 1 to 99 nodes, not \(nodes.count)")
        }
        guard !isStore || nodes.count == 1 && nodes[0].partition == nil else {
            throw .invalid("a Redis Cluster cannot be its own lock node: name lock nodes in HOLDFAST_NODES")
        }
        guard Set(nodes.map(\.address)).count == nodes.count else {
            throw .invalid("a lock node is listed twice: every node must be a server of its own")
        }
        guard isStore || nodes.allSatisfy({ $0.sentinels == nil && $0.replicas ?? 0 == 0 }) else {
            throw .invalid("Sentinels and replicas are for the store: a lock node is one server that never fails over")
        }
        guard nodes.allSatisfy({ $0.partition == nil }) else {
            throw .invalid("a Redis Cluster can be the store, but a lock node is one server that never fails over")
        }
        try Self.check(label: label)
    }

    static func check(label: String) throws(LockError) {
        guard label.utf8.count <= 128, label.utf8.allSatisfy({ $0 >= 32 && $0 != 127 }) else {
            throw .invalid("a client's label has at most 128 bytes and no control characters")
        }
    }

    private static let processLabel: String = "\(Linux.hostName ?? "unknown"):\(Linux.processID)"
}
