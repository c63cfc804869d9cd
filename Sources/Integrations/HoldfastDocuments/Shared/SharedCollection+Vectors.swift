import HoldfastCrypto
import HoldfastPostgres

/// The vectors of each embedding model are in a table of their own, with an HNSW index of pgvector.
extension SharedCollection {
    /// pgvector indexes up to 2000 numbers, or 4000 of half the precision. Longer vectors are compared one by one.
    private static func type(forLength length: Int) -> (name: String, isIndexed: Bool) {
        ((2001...4000).contains(length) ? "halfvec" : "vector", length <= 4000)
    }

    private func table(of model: String) -> String { "\(schema).vector_\(SHA256.hex(of: model.utf8).prefix(16))" }

    private static func literal(_ vector: [Float]) -> String { "[\(vector.map(\.description).joined(separator: ","))]" }

    /// - Returns: whether the table exists.
    /// - Throws: ``DocumentError`` with `invalid` if its vectors have another length.
    private static func check(_ table: String, length: Int, _ connection: PostgresConnection) throws
        -> Bool
    {
        let sql: String = "SELECT atttypmod FROM pg_attribute WHERE attrelid = to_regclass($1) AND attname = 'value'"
        guard let stored = try connection.query(sql, [.text(table)]).first?.number(0) else { return false }
        guard stored == length else { throw DocumentError.otherLength(length, stored: Int(stored)) }
        return true
    }

    /// - Parameter parts: An array of their ids, as PostgreSQL writes it.
    func add(_ vectors: [[Float]], of model: String, toParts parts: String?) async throws(DocumentError) {
        let (table, length): (String, Int) = (table(of: model), vectors[0].count)
        let (type, isIndexed) = Self.type(forLength: length)
        let values: String = vectors.map { "\"\(Self.literal(Vector.normalized($0)))\"" }.joined(separator: ",")
        try await database.use { [schema] connection in
            if try !Self.check(table, length: length, connection) {
                let index: String = "CREATE INDEX ON \(table) USING hnsw (value \(type)_ip_ops)"
                try connection.transaction {
                    try connection.script(SharedLibrary.lock)
                    if try Self.check(table, length: length, connection) { return }
                    try connection.script(
                        """
                        CREATE TABLE \(table) (
                            part bigint PRIMARY KEY REFERENCES \(schema).part ON DELETE CASCADE,
                            value \(type)(\(length)) NOT NULL
                        ); \(isIndexed ? index : "")
                        """)
                }
            }
            // The parts are gone if somebody has taken over meanwhile.
            try connection.query(
                """
                INSERT INTO \(table) SELECT id, value FROM unnest($1::bigint[], $2::\(type)[]) given (id, value)
                WHERE EXISTS (SELECT FROM \(schema).part WHERE part.id = given.id FOR KEY SHARE)
                """, [.text(parts), .text("{\(values)}")])
        }
    }

    func parts(near vector: [Float], of model: String, count: Int, in document: String?) async throws(DocumentError)
        -> [Int64]
    {
        let table: String = table(of: model)
        let distance: String = "value <#> $1::\(Self.type(forLength: vector.count).name)"
        let asked: [PostgresConnection.Parameter] = [.text(Self.literal(vector)), .number(count)]
        let rows: [Row] = try await database.use { [schema] connection in
            guard try Self.check(table, length: vector.count, connection) else { return [] }
            if let document {
                // The index would find the nearest of all documents, so the sum keeps the planner from it.
                return try connection.query(
                    """
                    SELECT id FROM \(schema).document JOIN \(schema).part USING (edition) JOIN \(table) v ON v.part = id
                    WHERE key = \(schema).key($3) ORDER BY (\(distance)) + 0, id LIMIT $2
                    """, asked + [.text(document)])
            }
            return try connection.transaction {
                var found: [Row] = []
                // The index also has the parts of drafts. If they hide too many, the search looks deeper.
                for depth in [max(200, 2 * count), 1000] where found.count < count {
                    try connection.script("SET LOCAL hnsw.ef_search = \(depth); SET LOCAL enable_seqscan = off")
                    found = try connection.query(
                        """
                        SELECT id
                        FROM (SELECT part AS id, \(distance) AS distance FROM \(table) ORDER BY 2 LIMIT \(depth)) near
                        JOIN \(schema).part USING (id) JOIN \(schema).document USING (edition)
                        ORDER BY distance, id LIMIT $2
                        """, asked)
                }
                return found
            }
        }
        return rows.compactMap { $0.number(0) }
    }
}
