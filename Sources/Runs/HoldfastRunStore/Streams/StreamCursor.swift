import HoldfastRedis

/// The last entries that a reader has seen of a run's stream and of its journal.
package struct StreamCursor: Sendable, Hashable {
    /// A store that has lost entries gives their numbers to new ones. The time tells them apart.
    package struct Mark: Sendable, Hashable {
        var number: Int = 0
        /// Microseconds since 1970.
        var time: Int = 0
    }

    var stream: Mark = Mark()
    var journal: Mark = Mark()

    package var text: String {
        [stream.number, stream.time, journal.number, journal.time].map { String($0, radix: 36) }.joined(separator: "-")
    }
}

extension StreamCursor {
    /// Lua counts exactly below this.
    private static let limit: Int = 1 << 53

    /// - Parameter text: Nil or empty for the beginning.
    init(_ text: String?) throws(RunError) {
        guard let text, !text.isEmpty else { return }
        let fields: [Substring] = text.split(separator: "-", omittingEmptySubsequences: false)
        let numbers: [Int] = fields.compactMap { Int($0, radix: 36) }.filter { $0 < Self.limit }
        guard fields.count == 4, numbers.count == 4 else {
            throw .invalid("\(text.excerpt) is not a cursor: pass that of an event, or none to read from the start")
        }
        (stream, journal) = (Mark(number: numbers[0], time: numbers[1]), Mark(number: numbers[2], time: numbers[3]))
    }
}

extension StreamCursor.Mark {
    /// - Parameter entry: An entry in a reply of XRANGE.
    init(of entry: RedisReply) {
        let parts: [Int] = (entry.array?.first?.text ?? "").split(separator: "-").compactMap { Int($0) }
        self.init(number: parts.first ?? 0, time: parts.last ?? 0)
    }
}
