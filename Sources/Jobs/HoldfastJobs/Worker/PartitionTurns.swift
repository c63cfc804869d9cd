import HoldfastRuntime

/// Decides from which partition a worker takes jobs next, as a value.
///
/// The partitions that may have jobs take turns. One take is under way at a time, because each asks for all free slots.
/// A partition that does not answer holds the others up for ``patience`` at most.
struct PartitionTurns {
    private struct Partition {
        var isEmpty: Bool = false
        /// Whether jobs may have come since the last take was sent.
        var hasNews: Bool = false
        var isUnderWay: Bool = false
    }

    static let patience: Duration = .milliseconds(100)

    private var partitions: [Partition]
    private var next: Int = 0
    private var take: (partition: Int, end: Instant)?

    init(_ count: Int) { partitions = Array(repeating: Partition(), count: count) }

    var areAllEmpty: Bool { partitions.allSatisfy(\.isEmpty) }

    var isAnyUnderWay: Bool { partitions.contains(where: \.isUnderWay) }

    func isUnderWay(_ partition: Int) -> Bool { partitions[partition].isUnderWay }

    /// The partition that may be asked for jobs now.
    func taker(_ now: Instant) -> Int? { take.map { $0.end > now } == true ? nil : candidate }

    /// When another partition may be asked, although a take is still under way.
    func endOfPatience(after now: Instant) -> Instant? {
        take.flatMap { $0.end > now && candidate != nil ? $0.end : nil }
    }

    private var candidate: Int? {
        partitions.indices.lazy.map { (next + $0) % partitions.count }
            .first { !partitions[$0].isEmpty && !partitions[$0].isUnderWay }
    }

    mutating func expectJobs(in partition: Int) {
        (partitions[partition].isEmpty, partitions[partition].hasNews) = (false, true)
    }

    /// A take has found no more jobs.
    mutating func foundEmpty(_ partition: Int) { partitions[partition].isEmpty = !partitions[partition].hasNews }

    mutating func roundTripBegan(in partition: Int, takes: Bool, _ now: Instant) {
        if takes { (partitions[partition].hasNews, next) = (false, partition + 1) }
        // With one partition the worker's loop waits for the round trip.
        guard partitions.count > 1 else { return }
        partitions[partition].isUnderWay = true
        if takes { take = (partition, now.advanced(by: Self.patience)) }
    }

    mutating func takeEnded(in partition: Int) { if take?.partition == partition { take = nil } }

    mutating func roundTripEnded(in partition: Int) {
        takeEnded(in: partition)
        partitions[partition].isUnderWay = false
    }
}
