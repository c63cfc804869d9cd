import HashTreeCollections

/// A conversation keeps all its tagged reads in one field. A journal has only those that its run has made, changed or
/// found stale, because each run would otherwise store the reads of all runs before it.
extension ReadSet {
    /// Takes over single tagged reads of the thread. ``inherit(_:)`` adds the others later.
    mutating func recall(_ older: [NameRead]) {
        guard !older.isEmpty, lacksThreadsTags else { return }
        prepend(older, under: Self.tagKey)
        recalledSources.formUnion(older.map(\.source))
    }

    /// Takes the thread's reads from the end of a run that can be resumed. Later runs may read again before that.
    mutating func inherit(carried: ReadSet) {
        let ofThread = (carried.reads[Self.tagKey]?[.root] ?? []).filter { $0.origin == .thread }
        if !ofThread.isEmpty { inherit([Self.tagKey: ofThread]) }
    }

    package var lacksThreadsTags: Bool { !keysToInherit(for: Self.tagKey).isEmpty }

    /// Removes the tagged reads that come from the thread.
    /// - Returns: all tagged reads in the form in which the thread keeps them. Nil if none was removed.
    package mutating func separateThreadsTags() -> String? {
        guard var all = detached[Self.tagKey], all.contains(where: { $0.origin == .thread }) else { return nil }
        reads[Self.tagKey]?[.root]?.removeAll { $0.origin == .thread }
        // Each subagent that a stale read stops leaves a copy. Two different results make every further one needless.
        var results: [String: Set<ReadTags?>] = [:]
        all = all.filter { read in
            let isNew = results[read.source, default: []].insert(read.reported).inserted
            return !read.isUnasked || isNew && results[read.source, default: []].count <= 2
        }
        all.keepWithinBounds()
        return all.json.text
    }
}

extension CallObservation {
    /// Takes the tagged reads of other runs against which the call was checked. Call this after ``writtenTags`` is set.
    /// - Parameter stale: The sources of the reads that have stopped the call.
    package mutating func inherit(tagged found: [NameRead], stale: [String]) {
        guard found.allSatisfy({ $0.origin == .thread }) else { return inherited[ReadSet.tagKey] = found }
        let written = found.filter { $0.reported?.current.keys.contains { writtenTags[$0] != nil } == true }
        let sources = Set(written.map(\.source) + stale)
        recalled = found.filter { sources.contains($0.source) }
    }
}
