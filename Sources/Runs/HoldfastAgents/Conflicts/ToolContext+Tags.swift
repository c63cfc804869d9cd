import Synchronization

/// For a tool with ``SharedNames/usesTags``.
extension ToolContext {
    /// Tells the tag that a name has in the tool's store, such as a revision or a digest. A pure call reports what it
    /// has read. A call with an effect reports what it has changed, so that its own write is no conflict later.
    ///
    /// - Throws: A refusal if the tool does not use tags, beyond 2,000 names, and for a tag of more than 16 KiB.
    public func report(tag: String, of name: String) throws(ToolError) {
        // Outside a durable run nobody keeps it.
        guard let access else { return }
        guard access.usesTags else { throw .notMade("only a tool that is declared with tags can report one") }
        let count: Int = access.findings.withLock { $0.reported.count + ($0.reported[name] == nil ? 1 : 0) }
        guard count <= ReadTags.most, name.utf8.count + tag.utf8.count <= ReadTags.mostBytes else {
            throw .notMade(
                "a call has at most \(ReadTags.most) tags, each of \(ReadTags.mostBytes) bytes with its name")
        }
        access.findings.withLock { $0.reported[name] = tag }
    }

    /// The tags with which the call's author has read a name, without duplicates. Write only if each is the current
    /// one, and otherwise throw ``ToolError/stale(_:)``. There are none if the author has not read the name.
    public func tags(of name: String) -> [String] { Set(expectedTags.compactMap { $0[name] }).sorted() }

    /// Judges what a transaction has got by repeating its author's strict reads. If it must not commit, it rolls back
    /// and throws a conflict.
    package func allowsCommit(_ results: [String: RepeatedRead]) -> Bool {
        access?.findings.withLock { findings in
            guard let rule = findings.strictRule else { return false }
            let isAllowed = rule.allowsCommit(results, isVerified: findings.isVerified)
            findings.changed = isAllowed ? nil : rule.changed(results)
            findings.slow = Set(results.filter { $0.value == .slow }.keys)
            return isAllowed
        } ?? false
    }

    /// Whether this is the context of the named tool's own call in a durable run, whose tags a journal keeps.
    package func keepsTags(of tool: String) -> Bool {
        guard let access else { return false }
        return access.tool == tool && access.usesTags && (access.isDurable || access.isRecheck)
    }

    /// The tags of each read on which the call rests.
    package var expectedTags: [[String: String]] { access?.findings.withLock { $0.expected } ?? [] }
}
