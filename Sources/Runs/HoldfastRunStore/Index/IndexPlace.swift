import HoldfastRedis

/// A member of a sorted set with its time. It marks where a page has ended, even if the member is gone since.
package struct IndexPlace: Sendable, Hashable, Comparable {
    /// Unix time in ms.
    package var score: Int64
    package var id: String

    package init(score: Int64, id: String) {
        self.score = score
        self.id = id
    }

    var text: String { "\(score).\(id)" }

    /// As Redis sorts members with equal scores: by their bytes.
    package static func < (left: IndexPlace, right: IndexPlace) -> Bool {
        left.score != right.score ? left.score < right.score : left.id.utf8.lexicographicallyPrecedes(right.id.utf8)
    }

    package init(_ text: String) throws(RunError) {
        guard let dot = text.firstIndex(of: "."), let score = Int64(text[..<dot]), (0..<1 << 53).contains(score) else {
            throw .invalid("the place of a page must be `next` of the page before it")
        }
        self.init(score: score, id: String(text[text.index(after: dot)...]))
    }

    /// - Parameter reply: Members and their scores, in turns.
    static func all(in reply: RedisReply) -> [IndexPlace] {
        let fields: [String] = (reply.array ?? []).map { $0.text ?? "" }
        return stride(from: 0, to: fields.count - 1, by: 2).map { index in
            IndexPlace(score: Int64(Double(fields[index + 1]) ?? 0), id: fields[index])
        }
    }
}
