import Foundation

/// Reads histories, even while they are being written. Each call returns the new events.
package struct HistoryReader: Sendable {
    private let directory: String
    private var offsets: [String: UInt64] = [:]

    /// - Parameter directory: A directory in which every file with a name ending in `.jsonl` is the history of one
    ///   writer.
    package init(directory: String) { self.directory = directory }

    /// The events written completely since the last call, in order of time.
    /// - Throws: ``HistoryError`` for a line that is not an event, and if a writer has lost events.
    package mutating func next() throws(HistoryError) -> [HistoryEvent] {
        let names = (try? FileManager.default.contentsOfDirectory(atPath: directory)) ?? []
        if names.contains(where: { $0.hasSuffix(HistoryWriter.gapSuffix) }) {
            throw HistoryError("events could not be written to \(directory): make room on its disk, and run again")
        }
        var events: [HistoryEvent] = []
        for name in names.sorted() where name.hasSuffix(".jsonl") { events += try read(name) }
        return events.sorted { $0.time < $1.time }
    }

    private mutating func read(_ name: String) throws(HistoryError) -> [HistoryEvent] {
        guard let file = FileHandle(forReadingAtPath: "\(directory)/\(name)") else { return [] }
        defer { try? file.close() }
        let start = offsets[name] ?? 0
        guard (try? file.seek(toOffset: start)) != nil, let data = try? file.readToEnd() else { return [] }
        // A line without its end is still being written.
        guard let end = data.lastIndex(of: UInt8(ascii: "\n")) else { return [] }
        let complete = data[...end]
        offsets[name] = start + UInt64(complete.count)
        return try HistoryLine.decode(complete, of: "\(name) after byte \(start)")
    }
}
