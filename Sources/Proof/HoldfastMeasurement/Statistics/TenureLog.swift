package import HoldfastRuntime

/// The tenures of one lock. All processes of a machine read the same clock, so their logs can be merged.
package struct TenureLog: Sendable, Codable {
    private struct Entry: Sendable, Codable {
        var client: Int
        var began: Int64
        var released: Int64
    }

    private let limit: Int
    private var entries: [Entry] = []
    /// The beginning of the first tenure that did not fit. Later neighbours in the log may not be successive holders.
    private var completeUntil: Int64 = .max

    /// - Parameter limit: The number of tenures that one process records.
    package init(limit: Int = 100_000) { self.limit = limit }

    package mutating func record(_ client: Int, from began: Instant, to released: Instant) {
        if entries.count < limit {
            entries.append(Entry(client: client, began: began.nanoseconds, released: released.nanoseconds))
        } else {
            completeUntil = min(completeUntil, began.nanoseconds)
        }
    }

    package mutating func add(_ other: TenureLog) {
        entries += other.entries
        completeUntil = min(completeUntil, other.completeUntil)
    }

    /// The times from the beginning of a release until another client held the lock.
    package var handOvers: Latencies {
        let ordered: [Entry] = entries.filter { $0.began < completeUntil }.sorted { $0.began < $1.began }
        var times: Latencies = Latencies()
        for (earlier, later) in zip(ordered, ordered.dropFirst()) where earlier.client != later.client {
            times.record(.nanoseconds(later.began - earlier.released))
        }
        return times
    }
}
