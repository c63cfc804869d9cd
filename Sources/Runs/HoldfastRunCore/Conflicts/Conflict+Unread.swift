extension Conflict {
    /// The conflict of a write with tags that must read first. Nil if its author has done so.
    ///
    /// A call of one of ``SharedNames/requiredReaders`` counts if it agrees with the write in each argument that both
    /// have. So a read of order 1 does not allow a write of order 2.
    package init?(unreadAmong reads: [NameRead], _ rules: SharedNames, arguments: JSONValue) {
        guard rules.usesTags else { return nil }
        // A model may spell a number as a text.
        func spelling(_ value: JSONValue) -> String { value.string ?? value.text }
        let unread = rules.requiredReaders.filter { tool in
            !reads.contains { read in
                guard read.repetition?.tool == tool, let given = read.repetition?.arguments?.object else {
                    return false
                }
                return given.allSatisfy { name, value in spelling(arguments[name] ?? value) == spelling(value) }
            }
        }
        guard !unread.isEmpty || rules.requiresAnyRead && reads.isEmpty else { return nil }
        self.init(.unread, names: [], readers: unread, writer: nil)
    }
}

extension SharedNames {
    /// Whether the write must rest on some tagged read, and does not say on which.
    var requiresAnyRead: Bool { mustRead && writes.isEmpty && locks.isEmpty }

    func requires(_ read: NameRead) -> Bool { read.repetition.map { requiredReaders.contains($0.tool) } ?? false }
}
