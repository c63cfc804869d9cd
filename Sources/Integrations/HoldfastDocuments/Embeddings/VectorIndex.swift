/// Finds the parts whose meaning is nearest to a question. Without one, a collection compares the question with each
/// of its parts, which is exact, and fast enough for some 100,000 parts.
public protocol VectorIndex: Sendable {
    /// Adds parts, or replaces their vectors.
    func add(_ parts: [(part: Int64, vector: [Float])]) async throws(DocumentError)

    /// Removes parts. Those that are not there are ignored.
    func remove(_ parts: [Int64]) async throws(DocumentError)

    /// - Returns: At most `count` parts, the nearest first.
    func nearest(to vector: [Float], count: Int) async throws(DocumentError) -> [Int64]
}
