/// The dependencies between changes that read and write named records, as in Adya's thesis and in Elle.
///
/// An edge says that one change must come before another in every serial order: the other read or overwrote its write,
/// or overwrote what it had read. So a cycle proves that there is no such order.
struct DependencyGraph {
    /// A read of a version that was overwritten before the reader's own change took effect.
    struct StaleRead: Hashable {
        let reader: Int
        let record: String
        /// The first change that overwrote the version.
        let overwriter: Int
    }

    private(set) var staleReads: [StaleRead] = []
    /// The reads of versions that no earlier change had written.
    private(set) var unfoundedReads: [(reader: Int, record: String)] = []
    private var successors: [Set<Int>]

    /// - Parameter changes: In the order in which they took effect. The graph names them by their places.
    init(_ changes: [RecordChange]) {
        successors = Array(repeating: [], count: changes.count)
        var writers: [String: [Int]] = [:]
        // For each record and version: how many writes the record had with it.
        var ranks: [String: [String: Int]] = [:]
        for (place, change) in changes.enumerated() {
            for record in change.writes {
                if let last = writers[record]?.last { successors[last].insert(place) }
                writers[record, default: []].append(place)
                ranks[record, default: [:]][change.id] = writers[record]?.count
            }
        }
        for (place, change) in changes.enumerated() {
            for (record, version) in change.reads.sorted(by: { $0.key < $1.key }) {
                let order: [Int] = writers[record] ?? []
                guard let rank = version == RecordChange.initial ? 0 : ranks[record]?[version],
                    rank == 0 || order[rank - 1] < place
                else {
                    unfoundedReads.append((place, record))
                    continue
                }
                if rank > 0 { successors[order[rank - 1]].insert(place) }
                guard rank < order.count, order[rank] != place else { continue }
                successors[place].insert(order[rank])
                if order[rank] < place {
                    staleReads.append(StaleRead(reader: place, record: record, overwriter: order[rank]))
                }
            }
        }
    }

    var edges: Int { successors.reduce(0) { $0 + $1.count } }

    /// A shortest cycle through a stale read, from its overwriter to its reader; nil if there is none. Every cycle has
    /// a stale read, because all other edges point forward.
    func cycle(through read: StaleRead) -> [Int]? {
        var predecessors: [Int: Int] = [:]
        var queue: ArraySlice<Int> = [read.overwriter]
        while let place = queue.popFirst() {
            if place == read.reader { return sequence(first: place) { predecessors[$0] }.reversed() }
            for next in successors[place].sorted() where next != read.overwriter && predecessors[next] == nil {
                predecessors[next] = place
                queue.append(next)
            }
        }
        return nil
    }
}
