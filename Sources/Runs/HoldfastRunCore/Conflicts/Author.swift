/// The conversation, or the branch of a workflow, that asks for a call. A write rests on the reads of its author.
package struct Author: Sendable, Hashable {
    /// The run's own conversation or code.
    package static let root: Author = Author("")

    /// The names of the authors from below the root down to this one, with slashes between them.
    package let path: String

    package init(_ path: String) { self.path = path }

    /// This author, its parent, and so on up to the root.
    var lineage: [Author] {
        guard !path.isEmpty else { return [self] }
        return [self] + Author(String(path[..<(path.lastIndex(of: "/") ?? path.startIndex)])).lineage
    }

    /// Whether the other one is this author, or lies below it.
    func contains(_ other: Author) -> Bool { path.isEmpty || other == self || other.path.hasPrefix(path + "/") }
}
