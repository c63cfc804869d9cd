import HoldfastRuntime

/// Merges a run's stream with the questions, the decisions and the end in its journal, in the same order for every
/// reader. It has no effects.
package struct StreamMerge: Sendable {
    /// A reply of ``StreamScripts/read``.
    package struct Page: Sendable {
        let isOver: Bool
        let journalLength: Int
        let scanned: Int
        let journal: [RunEntry]
        let stream: [StreamEntry]
    }

    package let run: String
    private(set) var cursor: StreamCursor
    /// The journal has nothing more to show up to this entry.
    private(set) var scanned: Int
    private(set) var isOver: Bool = false
    private var events: [(cursor: StreamCursor, content: RunStreamEvent.Content)] = []

    init(run: String, after cursor: StreamCursor) {
        (self.run, self.cursor, scanned) = (run, cursor, cursor.journal.number)
    }

    mutating func takeEvents() -> [RunStreamEvent] {
        exchange(&events, with: []).map { RunStreamEvent(cursor: $0.cursor.text, content: $0.content) }
    }

    /// After a failover the journal may have other entries under the numbers that were scanned.
    mutating func rescan() { scanned = cursor.journal.number }

    mutating func reset() {
        (cursor, scanned) = (StreamCursor(), 0)
        events.append((cursor, .reset))
    }

    /// - Returns: whether the store has more.
    mutating func apply(_ page: Page) -> Bool {
        var journal: ArraySlice<RunEntry> = page.journal[...]
        let ready: [StreamEntry] = page.stream.filter { min($0.journalLength, page.journalLength) <= page.scanned }
        for entry in ready {
            while let next = journal.first, next.number <= entry.journalLength { add(journal.removeFirst(), of: page) }
            add(entry)
        }
        if page.stream.count >= StreamScripts.page, ready.count == page.stream.count {
            // The next page of the stream may come before the rest of the journal.
            scanned = journal.first.map { $0.number - 1 } ?? page.scanned
            return true
        }
        for entry in journal { add(entry, of: page) }
        scanned = page.scanned
        isOver = page.isOver && scanned == page.journalLength
        return scanned < page.journalLength
    }

    /// Takes entries from the run's channel, which saves a round trip.
    /// - Returns: whether something is missing before one of them, which must be read from the store.
    mutating func apply(published entries: [StreamEntry]) -> Bool {
        for entry in entries where entry.id.number > cursor.stream.number {
            guard entry.id.number == cursor.stream.number + 1, entry.journalLength <= scanned else { return true }
            add(entry)
        }
        return false
    }

    private mutating func add(_ entry: StreamEntry) {
        if entry.id.number > cursor.stream.number + 1 {
            cursor.stream = StreamCursor.Mark(number: entry.id.number - 1)
            events.append((cursor, .gap))
        }
        cursor.stream = entry.id
        if case .text(let more, let part) = entry.content, case .text(let text, part)? = events.last?.content,
            text.utf8.count < StreamPart.largestEntry
        {
            events[events.count - 1] = (cursor, .text(text + more, part: part))
        } else {
            events.append((cursor, entry.content))
        }
    }

    private mutating func add(_ entry: RunEntry, of page: Page) {
        let content: RunStreamEvent.Content
        switch entry.event {
        case .asked(let place, let question): content = .question(id: "\(run):\(question.label(at: place))", question)
        case .decided(let place, let decision): content = .decision(id: "\(run):\(place)", decision)
        // A reader stops at an end, so it must not see one after which the run was continued.
        case .finished(let end) where entry.number == page.journalLength: content = .end(end)
        default: return
        }
        cursor.journal = StreamCursor.Mark(number: entry.number, time: Int(entry.at.microseconds))
        events.append((cursor, content))
    }
}
