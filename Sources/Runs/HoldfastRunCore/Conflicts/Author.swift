/// The conversation, or the branch of a workflow, that asks for a call. A write rests on the reads of its author.
package struct Author: Sendable, Hashable {
    /// How one author of a path has begun; see ``AuthorOrder``.
    struct Start: Sendable {
        var cohort = ""
        var moment = 0
    }

    /// The run's own conversation or code.
    package static let root: Author = Author("")

    /// The names of the authors from below the root down to this one, with slashes between them.
    package let path: String
    /// The branches that had ended when this one began, so that it may have been given what they have read.
    package var predecessors: [Author] = []
    /// A label for each name of the path. Authors that were started together have the same, and code has an empty one.
    package var cohorts: [String] = []
    /// One for each name of the path.
    var starts: [Start] = []
    /// How many authors had begun when this one read or wrote.
    var moment = 0

    package init(_ path: String) { self.path = path }

    package static func == (left: Author, right: Author) -> Bool { left.path == right.path }

    package func hash(into hasher: inout Hasher) { hasher.combine(path) }

    /// This author, its parent, and so on up to the root.
    var lineage: [Author] {
        guard !path.isEmpty else { return [self] }
        return [self] + Author(String(path[..<(path.lastIndex(of: "/") ?? path.startIndex)])).lineage
    }

    /// Whether this is a block of its parent's code, whose reads end with it. The name of a scope begins with a tilde.
    var isScope: Bool { path.split(separator: "/").last?.first == "~" }

    /// The authors for which a read of this one counts: its ``lineage`` up to the nearest scope.
    var audience: [Author] {
        let levels = lineage
        return levels.firstIndex(where: \.isScope).map { Array(levels[...$0]) } ?? levels
    }

    /// Whether the other one is this author, or lies below it.
    func contains(_ other: Author) -> Bool { path.isEmpty || other == self || other.path.hasPrefix(path + "/") }

    /// Whether this author has begun after the other one's read or write, so that it may have been told the result.
    func follows(_ other: Author) -> Bool {
        if predecessors.contains(where: { $0.contains(other) }) { return true }
        let names = Array(zip(path.split(separator: "/"), other.path.split(separator: "/")))
        guard let depth = names.firstIndex(where: { $0 != $1 }), let own = starts.dropFirst(depth).first else {
            return false
        }
        return own.cohort != other.starts.dropFirst(depth).first?.cohort ?? "" && own.moment >= other.moment
    }

    /// Whether the two are in different branches, so that neither has seen what the other has written.
    func isSibling(of other: Author) -> Bool {
        let names = zip(path.split(separator: "/"), other.path.split(separator: "/"))
        guard let (own, others) = names.first(where: { $0 != $1 }), own.first != "~", others.first != "~" else {
            return false
        }
        return !predecessors.contains { $0.contains(other) && !$0.contains(self) }
    }
}
