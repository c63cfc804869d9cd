import NIOCore

/// The newest entries of a run's journal, without gaps: what those who follow the run need next.
struct JournalTail: Sendable {
    static let mostEntries = 100
    /// The newest entry stays even if it has more.
    static let mostBytes = 256 << 10

    private(set) var entries: [SentEntry] = []
    /// The number of the journal's last entry, as far as it was read.
    private(set) var last: Int
    private var bytes = 0

    /// - Parameter newest: Entries without gaps, up to the last one of the journal.
    init(_ newest: [SentEntry]) {
        last = newest.last?.number ?? 0
        keep(newest)
    }

    /// Whether the run is over.
    var isOver: Bool { entries.last?.isEnd ?? false }

    /// Adds entries that were read after one that this tail knows. It may have got some of them already.
    mutating func append(_ read: [SentEntry]) {
        keep(read.filter { $0.number > last })
        last = max(last, read.last?.number ?? 0)
    }

    private mutating func keep(_ new: [SentEntry]) {
        entries += new
        bytes += new.reduce(0) { $0 + $1.event.readableBytes }
        var dropped = 0
        while entries.count - dropped > 1, entries.count - dropped > Self.mostEntries || bytes > Self.mostBytes {
            bytes -= entries[dropped].event.readableBytes
            dropped += 1
        }
        entries.removeFirst(dropped)
    }

    /// The entries after a number: none if there are no newer ones. Nil if some of them are not kept any more.
    func entries(after number: Int) -> ArraySlice<SentEntry>? {
        guard number < last else { return [] }
        guard let first = entries.first?.number, number >= first - 1 else { return nil }
        return entries[(number - first + 1)...]
    }
}
