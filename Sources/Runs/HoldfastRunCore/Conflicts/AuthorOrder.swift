/// The order in which the authors of a run have asked for their first calls. It follows from the journal.
///
/// Code names the ``Author/predecessors`` of a branch. An adapter cannot do that for a subagent, because a framework
/// with checkpoints does not replay the earlier ones. So it tells only which authors were started together.
struct AuthorOrder: Sendable {
    private var starts: [Author: Author.Start] = [:]

    mutating func add(_ author: Author) {
        guard !starts.isEmpty || !author.cohorts.isEmpty else { return }
        for (depth, level) in author.lineage.reversed().dropFirst().enumerated() where starts[level] == nil {
            starts[level] = Author.Start(cohort: author.cohorts.dropFirst(depth).first ?? "", moment: starts.count)
        }
    }

    /// The author with its starts, as it acts now.
    func placed(_ author: Author) -> Author {
        guard !starts.isEmpty else { return author }
        var placed = author
        placed.starts = author.lineage.reversed().dropFirst().map { starts[$0] ?? Author.Start() }
        placed.moment = starts.count
        return placed
    }
}
