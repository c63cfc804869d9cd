import HoldfastRedis

/// An item in the form of `ArchiveScripts`, with some or all of its chunks.
package struct ArchivedItem: Sendable {
    package enum Part: String, Sendable, CaseIterable {
        case journal, stream, files, sent, values
    }

    package struct Chunk: Sendable {
        package let part: Part
        package let data: [UInt8]

        package init(part: Part, data: [UInt8]) {
            self.part = part
            self.data = data
        }
    }

    /// Chooses the chunks of a part that have entries with these numbers, or this field.
    package struct Selection: Sendable {
        static let all: [Selection] = Part.allCases.map { Selection($0) }

        package let part: Part
        package let numbers: ClosedRange<Int>
        package let field: String?

        init(_ part: Part, numbers: ClosedRange<Int> = 0...Int.max, field: String? = nil) {
            (self.part, self.numbers, self.field) = (part, numbers, field)
        }
    }

    package let token: Int64
    /// In milliseconds. Nil if only the archive's age limits it.
    package let expires: Int64?
    package let packedHead: [UInt8]
    package var chunks: [Chunk] = []
    private let head: [RedisReply]
    /// The hash of a run or a thread; `fence` and `entries` of a map.
    let fields: [String: RedisReply]

    package init(token: Int64, expires: Int64?, head packed: [UInt8]) throws(RunError) {
        (self.token, self.expires, packedHead) = (token, expires, packed)
        head = try RedisReply(messagePack: packed).array ?? []
        guard head.count >= 2 else { throw .damaged("the archive has a row without a name") }
        fields = Self.pairs(head[1].array ?? [])
    }

    package var name: String { head[0].text ?? "" }

    /// For the first run of a ``RunChain``: the newest one.
    package var latest: String? { fields[RunField.latest.rawValue]?.text }

    /// For each run of a ``RunChain``: the first one.
    package var chain: String? { latest == nil ? fields[RunField.first.rawValue]?.text : name }

    package var record: RunRecord? { RunRecord(run: name) { fields[$0.rawValue]?.text } }

    package var listed: ListedRun? {
        guard head.count == 4, let record else { return nil }
        // The index cuts texts after some bytes, perhaps within a character.
        let entry: JSONValue = (try? JSONValue(text: head[2].text ?? "")) ?? .null
        return ListedRun(record, entry: entry, below: RunBudget(text: fields[RunField.below.rawValue]?.text))
    }

    package var checkpoints: [CheckpointThread: String] {
        CheckpointThread.tokens(in: head.count == 4 ? head[3].text : nil)
    }

    /// The entries of a journal or a stream, or the fields and values of a hash in turn.
    func content(of part: Part) throws(RunError) -> [RedisReply] {
        var content: [RedisReply] = []
        for chunk in chunks where chunk.part == part { content += try RedisReply(messagePack: chunk.data).array ?? [] }
        return content
    }

    /// - Parameter list: Fields and values in turn.
    static func pairs(_ list: [RedisReply]) -> [String: RedisReply] {
        var pairs: [String: RedisReply] = [:]
        for at in stride(from: 0, to: list.count - 1, by: 2) { pairs[list[at].text ?? ""] = list[at + 1] }
        return pairs
    }
}
