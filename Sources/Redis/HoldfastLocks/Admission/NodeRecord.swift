import HoldfastRedis

/// The record that a node stores about itself; see ``LockKeys/node``.
struct NodeRecord: Sendable {
    private static let fields: [RedisArgument] = [
        "cluster", "nodes", "index", "maximum_ttl", "vote", "prepared", "durable", "blank_run", "blank_since",
        "server",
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

    /// The command that reads a node's record.
    static func query(_ keys: LockKeys) -> RedisCommand { RedisCommand("HMGET", arguments: [keys.node] + fields) }

    /// Reads the reply to ``query(_:)``; nil if it has another shape.
    init?(_ reply: RedisReply) {
        guard let values = reply.array, values.count == Self.fields.count else { return nil }
        if let cluster = values[0].text, let nodes = values[1].integer, let maximum = values[3].integer {
            descriptor = ClusterDescriptor(
                id: cluster, nodes: Int(clamping: nodes), maximumTTL: .milliseconds(maximum))
        }
        index = values[2].integer.map { Int(clamping: $0) }
        prepared = values[5].text
        durable = values[6].integer == 1
        if let runID = values[7].text, let since = values[8].integer { lapse = (runID, .seconds(since)) }
        server = values[9].text
        isDamaged = descriptor == nil && !values[0].isNull
        guard let vote = values[4].text else { return }
        // The parts have fixed places, because the scripts rely on them: see LockScripts.checkVote.
        let parts = vote.split(separator: " ", omittingEmptySubsequences: false)
        guard parts.count == 4, parts.map(\.count).prefix(3) == [16, 16, 12], let floor = Int64(parts[0]),
            let high = Int64(parts[1]), Int64(parts[2]) != nil
        else {
            isDamaged = true
            return
        }
        (self.floor, self.high, admitted) = (floor, high, String(parts[3]))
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
