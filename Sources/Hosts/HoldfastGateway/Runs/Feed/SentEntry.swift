import HoldfastAgents
import NIOCore

/// An entry of a run's journal in the forms in which clients get it. All readers share its bytes.
struct SentEntry: Sendable {
    let number: Int
    /// Whether the run was over with this entry. A later one may have continued it.
    let isEnd: Bool
    /// The entry as a server-sent event.
    let event: ByteBuffer
    /// The entry as JSON, which is a part of ``event``.
    let json: ByteBuffer
    private let entry: RunEntry

    init(_ entry: RunEntry) { self.init(entry, as: entry.json) }

    /// The entry as the caller of a request may see it.
    func shown(to call: Call) -> SentEntry {
        if call.isBrief { return SentEntry(entry, as: entry.briefJSON) }
        return call.caller.reach.isEverything ? self : entry.anonymous.map { SentEntry($0) } ?? self
    }

    private init(_ entry: RunEntry, as value: JSONValue) {
        self.entry = entry
        number = entry.number
        isEnd = if case .finished = entry.event { true } else { false }
        var event = ByteBuffer()
        event.writeString("id: \(entry.number)\ndata: ")
        let start = event.writerIndex
        event.writeString(value.text)
        let end = event.writerIndex
        event.writeString("\n\n")
        self.event = event
        event.moveWriterIndex(to: end)
        event.moveReaderIndex(to: start)
        json = event
    }
}

extension AgentRuns {
    /// Entries in one reply of the store: one entry may have a megabyte.
    static let chunk = 8

    /// The entries of a run's journal after a number, bounded in number and bytes.
    /// - Parameter bytes: The page ends with the entry that exceeds this size.
    /// - Returns: the entries, and whether the journal had no more.
    func page(
        of run: String, after number: Int, limit: Int, bytes: Int
    ) async throws(RunError) -> (entries: [SentEntry], isLast: Bool) {
        var page: [SentEntry] = []
        var size = 0
        while page.count < limit, size < bytes {
            let wanted = min(Self.chunk, limit - page.count)
            let found = try await entries(of: run, after: page.last?.number ?? number, limit: wanted)
            for entry in found {
                let entry = SentEntry(entry)
                page.append(entry)
                size += entry.json.readableBytes
                if size >= bytes { return (page, false) }
            }
            if found.count < wanted { return (page, true) }
        }
        return (page, false)
    }
}
