import Foundation
import GRDB

/// The order in which a search finds parts or facts, which are known by their numbers.
enum Ranking {
    /// Reciprocal rank fusion: a place near the top of one ranking counts more than a middling one in both (Cormack,
    /// Clarke and Büttcher, SIGIR 2009).
    static func merged(_ rankings: [[Int64]], limit: Int) -> [(id: Int64, score: Double)] {
        var scores: [Int64: Double] = [:]
        for ranking in rankings {
            for (place, id) in ranking.enumerated() { scores[id, default: 0] += 1 / Double(60 + place + 1) }
        }
        return scores.sorted { ($1.value, $0.key) < ($0.value, $1.key) }.prefix(limit).map { ($0.key, $0.value) }
    }

    /// The rows with the most similar vectors, the nearest first.
    /// - Parameter rows: Each has its number and its vector.
    static func nearest(to vector: [Float], among rows: RowCursor, count: Int) throws -> [Int64] {
        var best: [(id: Int64, similarity: Float)] = []
        while let row = try rows.next() {
            let similarity = try row.withUnsafeData(atIndex: 1) { data -> Float in
                guard let data, data.count == vector.count * 4 else {
                    throw DocumentError(
                        .invalid,
                        "the embedding model gives \(vector.count) numbers, but gave \((data?.count ?? 0) / 4) for the "
                            + "index: use that model again, or give this one another name and add the documents again")
                }
                return data.withUnsafeBytes { Vector.similarity(vector, $0) }
            }
            if best.count == count, let last = best.last, similarity <= last.similarity { continue }
            let place = best.firstIndex { $0.similarity < similarity } ?? best.endIndex
            best.insert((row[0], similarity), at: place)
            if best.count > count { best.removeLast() }
        }
        return best.map(\.id)
    }
}
