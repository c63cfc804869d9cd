import HoldfastRedis

/// The record that a node stores about itself; see ``LockKeys/node``.
struct NodeRecord: Sendable {
    private static let fields: [NodeField] = [
        .cluster, .nodes, .index, .maximumTTL, .vote, .prepared, .durable, .blankRun, .blankSince, .server, .retired,
        .advice, .lastVoter,
    ]

    var descriptor: ClusterDescriptor?
    var index: Int?
    /// The run id of the incarnation that may vote.
    var admitted: String?
    /// The run id of the incarnation in which the node was initialised.
    var prepared: String?
    /// Whether every write was synced to disk when that incarnation was admitted.
    var durable = false
    /// The server's own name when it was admitted, empty for none; nil if an older client admitted it.
    var server: String?
    /// The largest token that the node ever granted or stored.
    var high: Int64 = 0
    /// The node issues no token at or below this number.
    var floor: Int64 = 0

    /// Whether it is neither blank nor complete. Somebody must have edited it.
    var isDamaged = false

    /// Set on a node that has forgotten data without a restart: the run id and the uptime when that was noticed.
    var lapse: (runID: String, since: Duration)?

    /// Set on a node that a ``LockMove`` has retired: the id of the cluster that it has left, what its clients should
    /// do, and the run id that voted until then.
    var retirement: (cluster: String, advice: String, lastVoter: String)?

    /// The command that reads a node's record.
    static func query(_ keys: LockKeys) -> RedisCommand {
        RedisCommand("HMGET", arguments: [keys.node] + fields.map { RedisArgument($0.rawValue) })
    }

    /// Reads the reply to ``query(_:)``; nil if it has another shape.
    init?(_ reply: RedisReply) {
        guard let replies = reply.array, replies.count == Self.fields.count else { return nil }
        let values = Dictionary(uniqueKeysWithValues: zip(Self.fields, replies))
        if let cluster = values[.cluster]?.text, let nodes = values[.nodes]?.integer,
            let maximum = values[.maximumTTL]?.integer
        {
            descriptor = ClusterDescriptor(
                id: cluster, nodes: Int(clamping: nodes), maximumTTL: .milliseconds(maximum))
        }
        index = values[.index]?.integer.map { Int(clamping: $0) }
        prepared = values[.prepared]?.text
        durable = values[.durable]?.integer == 1
        if let runID = values[.blankRun]?.text, let since = values[.blankSince]?.integer {
            lapse = (runID, .seconds(since))
        }
        server = values[.server]?.text
        retirement = values[.retired]?.text.map { ($0, values[.advice]?.text ?? "", values[.lastVoter]?.text ?? "") }
        isDamaged = descriptor == nil && values[.cluster]?.isNull == false
        guard let text = values[.vote]?.text else { return }
        guard let vote = Vote(text) else {
            isDamaged = true
            return
        }
        floor = vote.floor
        high = vote.high
        admitted = vote.voter
    }

    init() {}

    /// - Throws: Also if the reply has another shape.
    static func read(_ client: RedisClient, _ keys: LockKeys) async throws(RedisError) -> NodeRecord {
        let reply = try await client.send(query(keys).idempotent)
        guard let record = NodeRecord(reply) else {
            throw RedisError(.unexpectedReply, .answered, "not HMGET's reply", server: client.server)
        }
        return record
    }
}
