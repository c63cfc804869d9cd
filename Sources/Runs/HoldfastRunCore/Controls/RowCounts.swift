/// The rows that a transaction has inserted, changed and deleted, by the names of their tables.
struct RowCounts: Sendable, Hashable, CustomStringConvertible {
    private static let verbs: [String] = ["inserted", "changed", "deleted"]

    /// Each table has one number for each of the ``verbs``.
    private let tables: [String: [Int64]]

    init(_ json: JSONValue) {
        tables = (json.object ?? [:]).mapValues { counts in Self.verbs.indices.map { counts[$0]?.integer ?? 0 } }
    }

    init(from before: RowCounts, to after: RowCounts) {
        var tables: [String: [Int64]] = [:]
        for (table, counts) in after.tables where counts != before[table] {
            tables[table] = zip(counts, before[table]).map { $0 - $1 }
        }
        self.tables = tables
    }

    var json: JSONValue { .object(tables.mapValues { .array($0.map(JSONValue.integer)) }) }

    var total: Int64 { tables.values.joined().reduce(0, +) }

    var description: String {
        tables.sorted { $0.key < $1.key }.map { table, counts in
            let parts: [String] = zip(counts, Self.verbs).filter { $0.0 != 0 }.map { "\($0) \($1)" }
            return "\(parts.joined(separator: ", ")) in \(table)"
        }.joined(separator: "; ")
    }

    func covers(_ other: RowCounts) -> Bool {
        other.tables.allSatisfy { table, counts in zip(counts, self[table]).allSatisfy { $0 <= $1 } }
    }

    private subscript(table: String) -> [Int64] { tables[table] ?? Self.verbs.map { _ in 0 } }
}
