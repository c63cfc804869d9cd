/// Turns texts into vectors. Texts of a similar meaning have vectors of a similar direction.
public protocol EmbeddingModel: Sendable {
    /// Tells vectors of different models apart. If it changes, documents that are added again are indexed anew.
    var name: String { get }

    /// - Returns: A vector for each text, in their order, all of the same length.
    /// - Throws: ``DocumentError`` with `service` if the model gives no answer.
    func vectors(for texts: [String]) async throws(DocumentError) -> [[Float]]
}

extension EmbeddingModel {
    /// Like ``vectors(for:)``, and checks that each text has got one.
    func allVectors(for texts: [String]) async throws(DocumentError) -> [[Float]] {
        let vectors: [[Float]] = try await vectors(for: texts)
        guard vectors.count == texts.count else {
            throw DocumentError(.service, "\(name) answered \(vectors.count) vectors for \(texts.count) texts")
        }
        return vectors
    }
}
