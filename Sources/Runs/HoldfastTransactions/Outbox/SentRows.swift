import HoldfastAgents
import HoldfastRedis
import HoldfastRuntime

/// Keeps the rows that a relay has sent, so that it can send them again to a store that was restored.
///
/// They are rows of `holdfast.keys`, in the form of Python's `_sent_rows.py`. The key of each names its store and has a
/// mark, which grows. The store remembers the mark of the last row that it has got. A value serves one transaction.
struct SentRows {
    struct Row {
        let request: OutboxRequest
        /// The seconds since 1970.
        let created: Double
    }

    private static let allStores: String = "holdfast\tsent\t"

    private let link: Link
    private let outbox: String
    private let prefix: String
    private let mark: Int64

    private var store: RunStore { link.runs.store.first }

    /// Nil while another relay is at work.
    init?(_ link: Link) async throws {
        // The lock is that of holdfast.take_outbox.
        let name: String? = try await link.run(
            """
            SELECT CASE WHEN pg_try_advisory_xact_lock(hashtext('holdfast.outbox'))
                THEN current_database() || '-' || holdfast.store() END,
                set_config('idle_in_transaction_session_timeout', '30s', true)
            """)
        guard let name else { return nil }
        self.link = link
        outbox = name
        prefix = "\(Self.allStores)\(try await link.runs.store.first.storeID())\t"
        mark = try await link.runs.store.first.mark(outbox: name, from: 0, to: 0)
    }

    /// The next rows that the store lacks. A row is nil if it cannot be decrypted.
    func lost() async throws -> [(mark: Int64, row: Row?)] {
        let rows: [SQLRow] = try await link.connection.query(
            """
            SELECT right(key, 20), result ->> 'row' FROM holdfast.keys
            WHERE key > \(key(mark)) AND key < \(prefix + "~") ORDER BY key LIMIT \(OutboxRelay.batch)
            """)
        return rows.map { (Int64($0.columns[0].text ?? "") ?? mark, $0.columns[1].text.flatMap(opened)) }
    }

    func keep(_ rows: [Row]) async throws {
        let first: Int64 = max(mark + 1, link.runs.client.runtime.wallTime.microseconds)
        var kept: [String: JSONValue] = [:]
        for (mark, row) in zip(first..., rows) {
            let plain: JSONValue = [.string(row.request.operation), .string(row.request.text), .number(row.created)]
            kept[key(mark)] = [
                "run": .string(row.request.run.replacing("\0", with: "")),
                "row": .string(try await store.seal(outboxRow: plain.text)),
            ]
        }
        try await link.run(
            "INSERT INTO holdfast.keys (key, result) SELECT * FROM jsonb_each(\(JSONValue.object(kept)))")
        try await advance(to: first + Int64(rows.count) - 1)
    }

    func advance(to newer: Int64) async throws { _ = try await store.mark(outbox: outbox, from: mark, to: newer) }

    static func expire(_ link: Link) async throws {
        try await link.run("DELETE FROM holdfast.keys WHERE \(isSentRow) AND created < now() - interval '7 days'")
    }

    /// Deletes the sent rows and the steps' results of runs that were erased so many seconds ago.
    static func erase(_ ages: [String: Double], _ link: Link) async throws {
        // A new run may have the id by now.
        let deletion: SQL = """
            DELETE FROM holdfast.keys USING jsonb_each_text(\(JSONValue.object(ages.mapValues { .number($0) })))
                erased (run, age)
            WHERE created < clock_timestamp() - make_interval(secs => CAST(age AS float8))
            """
        try await link.run("\(deletion) AND \(isSentRow) AND result ->> 'run' = run")
        try await link.run(
            """
            \(deletion) AND key > run || ':' AND key < run || ';'
                AND substr(key, length(run) + 2) ~ '^[0-9]+:[0-9]+/(transaction|request) '
            """)
    }

    private static var isSentRow: SQL { "key > \(allStores) AND key < \(allStores + "~")" }

    private func key(_ mark: Int64) -> String {
        prefix + String(repeating: "0", count: 20 - String(mark).count) + String(mark)
    }

    private func opened(_ sealed: String) -> Row? {
        guard let plain = try? JSONValue(text: store.open(outboxRow: sealed)), let operation = plain[0]?.string,
            let text = plain[1]?.string, let created = try? plain[2]?.decoded(as: Double.self)
        else { return nil }
        return Row(request: OutboxRequest(operation: operation, text: text), created: created)
    }
}
