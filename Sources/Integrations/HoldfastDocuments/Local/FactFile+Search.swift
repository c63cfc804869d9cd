import GRDB
import HoldfastRuntime

extension FactFile {
    func search(
        _ question: String, in namespace: String, limit: Int, embeddings: (any EmbeddingModel)?, at time: WallTime
    ) async throws(DocumentError) -> [Fact] {
        let (now, depth) = (time.microseconds, max(50, limit))
        var rankings: [[Int64]] = []
        if let query = SearchText.query(question) {
            rankings.append(
                try await file.read { db in
                    try Int64.fetchAll(
                        db,
                        sql: """
                            SELECT fact.id FROM word JOIN fact ON fact.id = word.rowid
                            WHERE word MATCH ? AND namespace = ? AND (expires IS NULL OR expires > ?)
                            ORDER BY rank LIMIT ?
                            """, arguments: [query, namespace, now, depth])
                })
        }
        if let model = embeddings { rankings.append(try await byMeaning(question, namespace, model, now, depth)) }
        let best = Ranking.merged(rankings, limit: limit)
        return try await file.read { db in
            // Somebody may have changed one since.
            try best.compactMap { try Row.fetchOne(db, sql: "SELECT * FROM fact WHERE id = ?", arguments: [$0.id]) }
                .map(Self.fact)
        }
    }

    private func byMeaning(
        _ question: String, _ namespace: String, _ model: any EmbeddingModel, _ now: Int64, _ depth: Int
    ) async throws(DocumentError) -> [Int64] {
        try await addVectors(of: model, namespace, now)
        guard let vector = try await model.vectors(for: [question]).first else { return [] }
        let name: String = model.name
        return try await file.read { db in
            let rows = try Row.fetchCursor(
                db,
                sql: """
                    SELECT id, value FROM fact JOIN vector ON fact = id AND vector.revision = fact.revision
                    WHERE namespace = ? AND model = ? AND (expires IS NULL OR expires > ?)
                    """, arguments: [namespace, name, now])
            return try rows.nearest(to: Vector.normalized(vector), count: depth)
        }
    }

    /// Adds the vectors that facts lack because they are new or changed, or because there was another model. So a fact
    /// can be written while the model does not answer.
    private func addVectors(of model: any EmbeddingModel, _ namespace: String, _ now: Int64) async throws(DocumentError)
    {
        let name: String = model.name
        while true {
            let facts: [(id: Int64, fact: Fact)] = try await file.read { db in
                try Row.fetchAll(
                    db,
                    sql: """
                        SELECT * FROM fact WHERE namespace = ? AND (expires IS NULL OR expires > ?) AND NOT EXISTS
                        (SELECT 1 FROM vector WHERE fact = id AND vector.revision = fact.revision AND model = ?)
                        LIMIT 64
                        """, arguments: [namespace, now, name]
                ).map { ($0["id"], Self.fact($0)) }
            }
            if facts.isEmpty { return }
            let vectors = try await model.allVectors(for: facts.map(\.fact.embeddedText))
            try await file.write { db in
                for ((id, fact), vector) in zip(facts, vectors) {
                    try db.execute(
                        sql: "INSERT OR REPLACE INTO vector (fact, revision, model, value) VALUES (?, ?, ?, ?)",
                        arguments: [id, fact.revision, name, Vector.data(vector)])
                }
            }
        }
    }
}
