import Foundation

/// The order in which a search finds parts or facts.
enum Ranking {
    /// Reciprocal rank fusion: a place near the top of one ranking counts more than a middling one in both (Cormack,
    /// Clarke and Büttcher, SIGIR 2009).
    static func merged<ID: Hashable & Comparable>(_ rankings: [[ID]], limit: Int) -> [(id: ID, score: Double)] {
        var scores: [ID: Double] = [:]
        for ranking in rankings {
            for (place, id) in ranking.enumerated() { scores[id, default: 0] += 1 / Double(60 + place + 1) }
        }
        return scores.sorted { ($1.value, $0.key) < ($0.value, $1.key) }.prefix(limit).map { ($0.key, $0.value) }
    }

    /// Keeps the most similar of the vectors that it is shown.
    struct Nearest<ID> {
        private let vector: [Float]
        private let count: Int
        private var best: [(id: ID, similarity: Float)] = []

        init(to vector: [Float], count: Int) {
            self.vector = vector
            self.count = count
        }

        /// The nearest come first.
        var ids: [ID] { best.map(\.id) }

        mutating func add(_ id: ID, _ data: Data) throws(DocumentError) {
            guard data.count == vector.count * 4 else { throw .otherLength(vector.count, stored: data.count / 4) }
            let similarity: Float = data.withUnsafeBytes { Vector.similarity(vector, $0) }
            if best.count == count, let last = best.last, similarity <= last.similarity { return }
            best.insert((id, similarity), at: best.firstIndex { $0.similarity < similarity } ?? best.endIndex)
            if best.count > count { best.removeLast() }
        }
    }
}
