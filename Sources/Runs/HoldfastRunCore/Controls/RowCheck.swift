import Synchronization

/// Judges the rows of one attempt of a transaction step under a cap.
///
/// The step executes ``statement`` before and after its function, and asks ``refusal(before:after:)``. The
/// counts come from `pg_stat_xact_user_tables`, so they include rows that were rolled back to a savepoint.
package final class RowCheck: Sendable {
    package struct Excess: Sendable {
        let rows: RowCounts
        let note: String
    }

    /// PostgreSQL's own counters include cascades and triggers. They also include earlier transactions of the
    /// connection, so only their difference counts. TRUNCATE and DDL show only as changes of the catalog.
    package static let statement: String = """
        SELECT CAST(json_build_object(
          'tracked', CAST(current_setting('track_counts') AS boolean),
          'tables', (
            SELECT json_object_agg(concat(schemaname, '.', relname), json_build_array(n_tup_ins, n_tup_upd, n_tup_del))
            FROM pg_catalog.pg_stat_xact_user_tables
            WHERE schemaname <> 'holdfast' AND n_tup_ins + n_tup_upd + n_tup_del > 0),
          'catalog', (
            SELECT sum(n_tup_ins + n_tup_upd + n_tup_del) FROM pg_catalog.pg_stat_xact_sys_tables
            WHERE schemaname = 'pg_catalog'),
          'foreign', (
            SELECT min(relname) FROM pg_catalog.pg_locks JOIN pg_catalog.pg_class ON pg_class.oid = relation
            WHERE pid = pg_backend_pid() AND relkind = 'f' AND mode IN ('RowExclusiveLock', 'AccessExclusiveLock'))
        ) AS text)
        """

    private let cap: EffectCap
    private let approved: RowCounts?
    private let found = Mutex<Excess?>(nil)

    init(_ cap: EffectCap, approved: RowCounts?) {
        self.cap = cap
        self.approved = approved
    }

    /// Set if the last transaction was told to roll back, and a person could allow it.
    package var excess: Excess? { found.withLock { $0 } }

    /// - Returns: why the transaction must roll back; nil if it may commit.
    package func refusal(before: String, after: String) -> String? {
        found.withLock { $0 = nil }
        let uncountable: String = "Not done: the cap \(cap.name) cannot count the rows of this transaction, because"
        guard let first = try? JSONValue(text: before), let last = try? JSONValue(text: after),
            first["tracked"] == true, last["tracked"] == true
        else { return "\(uncountable) the setting track_counts of PostgreSQL is off." }
        if first["catalog"] != last["catalog"] { return "\(uncountable) it truncates a table or changes the schema." }
        if let table = last["foreign"]?.string { return "\(uncountable) it writes to the foreign table \(table)." }
        let rows = RowCounts(from: RowCounts(first["tables"] ?? .null), to: RowCounts(last["tables"] ?? .null))
        if Double(rows.total) <= cap.most || approved?.covers(rows) == true { return nil }
        let note: String = "The cap \(cap.name) allows \(cap.bound). This call would have \(rows.total): \(rows)."
        found.withLock { $0 = Excess(rows: rows, note: note) }
        return "Not done. \(note)"
    }
}
