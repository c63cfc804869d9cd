extension DocumentCollection {
    public static let mostPassages = 100

    /// Finds the passages that fit a question or some words best.
    ///
    /// Words are found in any of their English forms, and without accents. Words in double quotes belong together. With
    /// an embedding model, passages of a similar meaning are found too.
    /// - Parameters:
    ///   - limit: At most so many, 1 to 100.
    ///   - document: Searches only in this document.
    ///   - wordsOnly: Does without the embedding model, for example while its server is down.
    public func search(
        _ question: String, limit: Int = 8, in document: String? = nil, wordsOnly: Bool = false
    ) async throws(DocumentError) -> [Passage] {
        guard (1...Self.mostPassages).contains(limit) else {
            throw DocumentError(.invalid, "a search gives 1 to \(Self.mostPassages) passages, not \(limit)")
        }
        let depth = max(50, limit)
        var rankings: [[Int64]] = [try await storage.parts(matching: question, count: depth, in: document)]
        if !wordsOnly, let embeddings, let vector = try await embeddings.vectors(for: [question]).first {
            rankings.append(
                try await storage.parts(
                    near: Vector.normalized(vector), of: embeddings.name, count: depth, in: document))
        }
        return try await storage.passages(Ranking.merged(rankings, limit: limit))
    }
}
