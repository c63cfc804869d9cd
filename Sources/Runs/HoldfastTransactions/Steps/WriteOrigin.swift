import HoldfastAgents

/// Lets a stored result answer only the call that has made it, and notices a database that has lost a run's write.
///
/// The idempotency key of a step is a position in a run. After a restore of the store, or in another store, another
/// call has that position. So each result is stored with the origin of its call, which the engine supplies.
struct WriteOrigin: Equatable {
    /// One of the transaction's keys has a row that it has not written itself.
    struct OtherCall: Error {}

    static let superseded: ToolError = .outcomeUnknown("a later attempt has ended the step")

    /// The key under which the transaction is made. At first that is its position.
    private(set) var key: String
    private let position: String
    /// A second key, which does not depend on the position, if a request has caused the call.
    private var request: String?
    let digests: JSONValue
    /// For each database, the key of the run's last write there.
    private let receipts: [String: String]
    /// Whether a person has allowed this attempt.
    private let isCleared: Bool

    init(_ step: ToolContext, store: String) {
        let given: JSONValue = step.origin?.json ?? .null
        position = "\(step.idempotencyKey)/transaction 0"
        key = position
        request = given["request"]?.string.map { "\($0) 0" }
        digests = ["store": .string(store), "cause": given["cause"] ?? .null, "arguments": given["arguments"] ?? .null]
        receipts = given["receipts"]?.texts ?? [:]
        isCleared = given["cleared"] == true
    }

    func owns(_ row: JSONValue) -> Bool { row["origin"] ?? digests == digests }

    func begin(_ link: Link, database: String) async throws {
        if let request, try await !Self.add(request, link) { throw OtherCall() }
        guard !isCleared, let previous = receipts[database], try await Self.add(previous, link) else { return }
        throw ToolError.permanent(
            "the database lacks this run's previous write (\(previous)), as after a restore. This transaction was not "
                + "made. Repair the data, and then approve it")
    }

    func end(_ link: Link, result: JSONValue) async throws {
        guard let request else { return }
        try await link.run(
            """
            INSERT INTO holdfast.keys (key, result) VALUES (\(request), \(result))
            ON CONFLICT (key) DO UPDATE SET result = excluded.result
            """)
    }

    /// The same origin with the key that this call has used before, or with one of its own.
    func withFreeKey(_ link: Link) async throws -> WriteOrigin {
        let found: JSONValue = try await link.json(
            """
            SELECT CAST(coalesce(jsonb_object_agg(key, coalesce(result, '{}') - 'returned'), '{}') AS text)
            FROM holdfast.keys WHERE key >= \(position) AND key < \(position + "0") OR key = \(request)
            """)
        let rows: [String: JSONValue] = found.object ?? [:]
        var origin: WriteOrigin = self
        origin.key = try key(among: rows.sorted { $0.key < $1.key })
        if let request, rows[request] != nil { origin.request = nil }
        return origin
    }

    private func key(among rows: [(key: String, value: JSONValue)]) throws(ToolError) -> String {
        if let own = rows.first(where: { $0.value["origin"] == digests }) { return own.key }
        if rows.contains(where: { $0.key == position && $0.value["refused"] != nil }) { throw Self.superseded }
        for (key, row) in rows where row["refused"] == nil && !isCleared {
            let other: JSONValue = row["origin"] ?? digests
            guard other["cause"] == digests["cause"] || other["arguments"] == digests["arguments"] else { continue }
            throw .permanent(
                "a similar transaction (\(key)) has committed before a restore, or for another run with this id. "
                    + "Approve this one to make it too, or settle it if it is the same. Tests must empty holdfast.keys")
        }
        return "\(position)/\(digests.digest)"
    }

    /// Whether the key is new. At SERIALIZABLE a SELECT of it would make unrelated steps fail, and an insert does not.
    private static func add(_ key: String, _ link: Link) async throws -> Bool {
        try await link.run("INSERT INTO holdfast.keys (key) VALUES (\(key)) ON CONFLICT DO NOTHING RETURNING 1") != nil
    }
}
