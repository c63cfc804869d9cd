import Foundation
import HoldfastRuntime

/// The history of a run: all events in order of time, and the operations that they describe.
package struct History: Sendable, Hashable {
    /// The events, numbered from 0. Their times are relative to the first event.
    package let events: [HistoryEvent]
    /// The operations, ordered by their beginnings.
    package let operations: [HistoryOperation]
    /// The faults, ordered by their beginnings.
    package let faults: [HistoryFault]

    /// Times in nanoseconds: 73 years in both directions, so that their differences are numbers too.
    private static let times: ClosedRange<Int64> = -1 << 61...1 << 61

    /// Sorts and numbers the events and pairs them to operations. Complexity: O(n log n).
    ///
    /// - Throws: ``HistoryError`` when a client does two things at once, or ends an operation that it did not begin,
    ///   and for a time that is no count of nanoseconds.
    package init(_ events: [HistoryEvent]) throws(HistoryError) {
        if let event = events.first(where: { !Self.times.contains($0.time) }) {
            throw HistoryError("the time \(event.time) of an event '\(event.f)' is more than 73 years in nanoseconds")
        }
        let start = events.map(\.time).min() ?? 0
        // Stable: what one writer wrote at the same nanosecond stays in its order.
        var sorted = events.sorted { $0.time < $1.time }
        for index in sorted.indices {
            sorted[index].index = index
            sorted[index].time -= start
            // A lease without an end may have any number here.
            sorted[index].until = sorted[index].until.map {
                min(max($0, Self.times.lowerBound), Self.times.upperBound) - start
            }
        }
        self.events = sorted
        operations = try Self.pair(sorted)
        faults = Self.faults(in: sorted)
    }

    /// Reads a merged history, or several histories of one run: an event a line, or a JSON array of events.
    /// - Throws: ``HistoryError``.
    package init(file path: String) throws(HistoryError) {
        guard let data = FileManager.default.contents(atPath: path) else {
            throw HistoryError("cannot read \(path)")
        }
        let text: String
        do { text = try String(given: data) } catch { throw HistoryError("\(path), \(error)") }
        try self.init(try HistoryLine.decode(text: text, of: path))
    }

    /// Writes the events to a file, one per line.
    package func write(to path: String) throws(HistoryError) {
        let data: Data = try encoded()
        do { try data.write(to: URL(fileURLWithPath: path)) } catch {
            throw HistoryError("cannot write \(path): \(error)")
        }
    }

    /// The events, one per line.
    package func text() throws(HistoryError) -> String { String(decoding: try encoded(), as: UTF8.self) }

    private func encoded() throws(HistoryError) -> Data {
        var data = Data()
        for event in events { data.append(try HistoryLine.encode(event)) }
        return data
    }

    /// The operations of one function.
    package func operations(_ f: String) -> [HistoryOperation] { operations.filter { $0.f == f } }

    /// The events of one function that witnesses recorded.
    package func witnessed(_ f: String) -> [HistoryEvent] { events.filter { $0.process == .witness && $0.f == f } }

    /// The time of the last event.
    package var end: Int64 { events.last?.time ?? 0 }

    /// When the last fault ended; 0 if there was none.
    var healed: Int64 { faults.map { max($0.began, $0.ended ?? $0.began) }.max() ?? 0 }

    private static func pair(_ events: [HistoryEvent]) throws(HistoryError) -> [HistoryOperation] {
        var operations: [HistoryOperation] = []
        var pending: [Int: Int] = [:]
        var retired: Set<Int> = []
        for event in events {
            guard case .client(let process) = event.process else { continue }
            if event.type == .invoke {
                guard pending[process] == nil, !retired.contains(process) else {
                    throw HistoryError("event \(event.index): client \(process) begins a second operation at once")
                }
                pending[process] = operations.count
                operations.append(HistoryOperation(event))
            } else {
                guard let open = pending.removeValue(forKey: process), operations[open].f == event.f else {
                    throw HistoryError(
                        "event \(event.index): client \(process) ends \(event.f), which it did not begin")
                }
                operations[open].end(event)
                if event.type == .info { retired.insert(process) }
            }
        }
        return operations
    }

    private static func faults(in events: [HistoryEvent]) -> [HistoryFault] {
        var faults: [HistoryFault] = []
        var places: [Int64: Int] = [:]
        for event in events where event.process == .nemesis {
            guard let number = event.value[0].number else { continue }
            switch event.f {
            case HistoryFunction.fault:
                places[number] = faults.count
                faults.append(
                    HistoryFault(
                        number: Int(number), kind: event.value[1].text ?? "", target: event.value[2].text ?? "",
                        detail: event.value[3].text ?? "", began: event.time))
            case HistoryFunction.heal: if let place = places[number] { faults[place].ended = event.time }
            case HistoryFunction.confirm:
                if let place = places[number] { faults[place].confirmation = event.value[1].text }
            default: break
            }
        }
        return faults
    }
}
