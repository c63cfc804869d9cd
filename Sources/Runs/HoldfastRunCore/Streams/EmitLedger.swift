/// Counts what a workflow's code has emitted between its steps, so that a replay emits nothing twice.
///
/// The code gets a result before that is stored, and resuming a run takes failures back. In both cases the next
/// execution may emit something else, so the ledger also keeps the results on which the newest output rests.
package struct EmitLedger: Sendable, Hashable {
    /// How far the history of a workflow has come; see ``StepHistory``.
    package struct Progress: Sendable, Hashable {
        var results: Int = 0
        /// For each time that the run was resumed, how many of the first results stayed.
        var revisions: [Int] = []
    }

    /// Output that rests on the same results. It is one part of the stream.
    private struct Group: Hashable {
        let first: Int
        let results: Int
        let revision: Int

        var part: String { "code:\(first)" }
    }

    /// Results are stored within milliseconds, so older groups are final.
    private static let mostGroups: Int = 256

    package private(set) var count: Int
    private var groups: [Group]

    package init(_ text: String) {
        let numbers: [Int] = text.split(separator: " ").compactMap { Int($0) }
        count = numbers.first ?? 0
        groups = stride(from: 1, to: numbers.count - 2, by: 3).map {
            Group(first: numbers[$0], results: numbers[$0 + 1], revision: max(0, numbers[$0 + 2]))
        }
    }

    package var text: String { "\(count)" + groups.map { " \($0.first) \($0.results) \($0.revision)" }.joined() }

    /// - Returns: the part of the new output.
    package mutating func add(_ emitted: Int, at progress: Progress) -> String {
        if groups.last?.results != progress.results || groups.last?.revision != progress.revisions.count {
            groups.append(Group(first: count, results: progress.results, revision: progress.revisions.count))
            if groups.count > Self.mostGroups { groups.removeFirst() }
        }
        count += emitted
        return groups[groups.count - 1].part
    }

    /// Forgets the output whose results the journal does not have.
    /// - Returns: its parts.
    package mutating func rewind(to progress: Progress) -> [String] {
        let index: Int? = groups.firstIndex { group in
            group.results > progress.revisions.dropFirst(group.revision).reduce(progress.results, min)
        }
        guard let index else { return [] }
        defer { groups.removeSubrange(index...) }
        count = groups[index].first
        return groups[index...].map(\.part)
    }
}
