import HoldfastRedis

/// The record that a node stores about itself; see ``LockKeys/node``.
struct NodeRecord: Sendable {
    private static let fields: [NodeField] = [
        .cluster, .nodes, .index, .maximumTTL, .vote, .prepared, .durable, .blankRun, .blankSince, .server, .retired,
        .advice, .lastVoter, .claim, .recorded, .successor, .invitations, .format, .firstFloor,
    ]

    var format = StoredFormat.unnumbered
    var descriptor: ClusterDescriptor?
    var index: Int?
    /// The run id of the incarnation that may vote.
    var admitted: String?
    /// Whether it has ever been admitted.
    var hasVoted = false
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

    var successor: Successor?
    var invitations: [Invitation] = []

    /// Set between a ``Succession/claim`` and the admission: the run id that has claimed the server's identity, and
    /// whether a majority has recorded it.
    var claim: (runID: String, isRecorded: Bool)?
    /// The ``Membership`` as it is stored.
    var membersText = ""
    var secondServer: SecondServer?
    var addresses = Addresses()

    /// A client's report that it still reaches a superseded server.
    struct SecondServer: Sendable, Hashable {
        let place: Int
        let address: String

        var text: String { "\(place) \(address)" }
    }

    var members: Membership { Membership(text: membersText) }

    /// The cluster that the node belongs to, or did until it was retired.
    var clusterID: String? { retirement?.cluster ?? descriptor?.id }

    /// Whether the identity in ``members`` is the server's own. A server whose record was deleted has none.
    var hasLineage: Bool { descriptor != nil || claim != nil }

    /// The commands that read a node's record. The membership is read before and after the rest, which shows that both
    /// are of the same moment.
    static func queries(_ keys: LockKeys) -> [RedisCommand] {
        [
            RedisCommand("MGET", keys.members, keys.secondServer),
            RedisCommand("HMGET", arguments: [keys.node] + fields.map { RedisArgument($0.rawValue) }),
            RedisCommand("GET", keys.members), RedisCommand("SMEMBERS", keys.addresses),
        ]
    }

    /// Reads the replies to ``queries(_:)``.
    /// - Throws: The error of a command; also if a reply has another shape, the record has changed meanwhile, or its
    ///   format is a later one.
    init(_ results: [Result<RedisReply, RedisError>], server: String) throws(RedisError) {
        let fields = try results[1].get()
        guard let record = NodeRecord(fields), let others = try results[0].get().array, others.count == 2 else {
            throw RedisError(.server, .answered, "HMGET was answered with \(fields)", server: server)
        }
        guard record.format <= StoredFormat.current else {
            throw RedisError(.server, .answered, StoredFormat.refusal(of: "\(record.format)"), server: server)
        }
        guard try results[2].get().text == others[0].text else {
            throw RedisError(.disconnected, .notSent, "its record has changed just now", server: server)
        }
        self = record
        membersText = others[0].text ?? ""
        addresses = Addresses(entries: try results[3].get().array?.compactMap(\.text) ?? [])
        let report = others[1].text?.split(separator: " ", maxSplits: 1) ?? []
        if report.count == 2, let place = Int(report[0]) {
            secondServer = SecondServer(place: place, address: String(report[1]))
        }
    }

    /// Reads the fields of the record; nil if the reply has another shape.
    init?(_ reply: RedisReply) {
        guard let replies = reply.array, replies.count == Self.fields.count else { return nil }
        let values = Dictionary(uniqueKeysWithValues: zip(Self.fields, replies))
        if let cluster = values[.cluster]?.text, let nodes = values[.nodes]?.integer,
            let maximum = values[.maximumTTL]?.integer
        {
            descriptor = ClusterDescriptor(
                id: cluster, nodes: Int(clamping: nodes), maximumTTL: .milliseconds(maximum))
        }
        if let number = values[.format]?.integer { format = Int(clamping: number) }
        index = values[.index]?.integer.map { Int(clamping: $0) }
        prepared = values[.prepared]?.text
        durable = values[.durable]?.integer == 1
        if let runID = values[.blankRun]?.text, let since = values[.blankSince]?.integer {
            lapse = (runID, .seconds(since))
        }
        server = values[.server]?.text
        retirement = values[.retired]?.text.map { ($0, values[.advice]?.text ?? "", values[.lastVoter]?.text ?? "") }
        successor = values[.successor]?.text.map(Successor.init(text:))
        invitations = (values[.invitations]?.text ?? "").split(separator: " ").map { Invitation(text: String($0)) }
        claim = values[.claim]?.text.map { ($0, values[.recorded]?.integer == 1) }
        isDamaged = descriptor == nil && values[.cluster]?.isNull == false
        high = values[.firstFloor]?.integer ?? 0
        guard let text = values[.vote]?.text else { return }
        guard let vote = Vote(text) else {
            isDamaged = true
            return
        }
        floor = vote.floor
        high = vote.high
        admitted = vote.voter
        hasVoted = vote.hasMaximumTTL
    }

    init() {}

    static func read(_ client: RedisClient, _ keys: LockKeys) async throws(RedisError) -> NodeRecord {
        // A pipeline is not sent again after a lost connection, and the record may change while it is read.
        do throws(RedisError) {
            return try NodeRecord(try await client.pipeline(queries(keys)), server: client.server)
        } catch {
            guard error.code == .disconnected else { throw error }
            return try NodeRecord(try await client.pipeline(queries(keys)), server: client.server)
        }
    }
}
