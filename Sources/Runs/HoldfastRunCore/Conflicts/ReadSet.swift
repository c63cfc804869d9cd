import HashTreeCollections
import HoldfastValues

/// The reads on which a run's writes rest, as a value. It follows from the journal.
///
/// Each author has its own reads, and copies of those that the authors below it have made. `WriteRule` judges them.
public struct ReadSet: Sendable, Hashable {
    /// Reads by their names, or by ``key(ofPrefix:)``. The oldest comes first.
    package typealias Reads = [String: [NameRead]]

    /// Beyond so many reads of a name, an author's oldest are merged.
    static let mostSources: Int = 256
    /// A write repeats so many of the newest reads of its name. The older ones keep only their version.
    package static let mostRepeatedSources: Int = 16

    /// Each open call keeps a copy of the set, and the copies of a tree share what has not changed.
    var reads: TreeDictionary<String, [Author: [NameRead]]>
    /// The keys for which the run has got the reads of its thread or its parent.
    private var inheritedKeys: TreeSet<String>
    /// The sources of the thread's tagged reads that the run has got singly.
    var recalledSources: Set<String>

    package init(_ reads: Reads = [:]) {
        self.reads = TreeDictionary(reads.mapValues { [.root: $0] })
        inheritedKeys = TreeSet(reads.filter { $0.value.contains(where: \.origin.isInherited) }.keys)
        recalledSources = Set((reads[Self.tagKey] ?? []).filter { $0.origin == .thread }.map(\.source))
        if !recalledSources.isEmpty { inheritedKeys.remove(Self.tagKey) }
    }

    /// The names that were read. A prefix ends in a star.
    public var names: [String] { Self.names(ofKeys: reads.keys).sorted() }

    package var isEmpty: Bool { reads.isEmpty }

    /// No name has a tab.
    package static func key(ofPrefix prefix: String) -> String { prefix + "\t" }

    static func name(ofKey key: String) -> String { key.hasSuffix("\t") ? key.dropLast() + "*" : key }

    static func names(ofKeys keys: some Sequence<String>) -> [String] { keys.filter { $0 != tagKey }.map(name(ofKey:)) }

    /// The keys of all reads that may concern a name.
    package static func keys(of name: String) -> [String] {
        [name] + name.indices.filter { name[$0] == "/" }.map { key(ofPrefix: String(name[...$0])) }
    }

    /// The reads of the whole run, as other runs take them over.
    package var detached: Reads {
        Dictionary(uniqueKeysWithValues: reads.map { ($0, $1) }).compactMapValues { lists in
            let live: [NameRead] = (lists[.root] ?? []).filter { $0.replacedIn == nil }
            let hasOwn: Bool = live.contains { !$0.origin.isInherited }
            let kept: [NameRead] = live.filter {
                !hasOwn || !$0.origin.isInherited || $0.isRemembered || $0.reported?.parents.isEmpty == false
            }
            return kept.isEmpty ? nil : kept.map(\.detached)
        }
    }

    /// The keys that the run has read, and under which its thread may remember reads that the run lacks.
    package var keysToMerge: [String] {
        reads.filter { key, lists in
            !inheritedKeys.contains(key) && (key == Self.tagKey || lists[.root]?.contains(where: \.isByModel) == true)
        }.map(\.key)
    }

    /// The part that a write of these names by this author needs.
    package func restricted(to names: [String], _ author: Author) -> ReadSet {
        var part: ReadSet = ReadSet()
        part.recalledSources = recalledSources
        for key in names.flatMap(Self.keys(of:)) {
            if inheritedKeys.contains(key) { part.inheritedKeys.insert(key) }
            for level in author.lineage {
                if let list = reads[key]?[level] { part.reads[key, default: [:]][level] = list }
            }
        }
        return part
    }

    /// The keys of a name for which the thread or the parent may still have reads.
    package func keysToInherit(for name: String) -> [String] {
        Self.keys(of: name).filter { !inheritedKeys.contains($0) }
    }

    /// The reads on which a write rests: those that its author had seen when it gave this answer. An author that has
    /// not read the name writes as its parent.
    /// - Parameter tools: Those with which the author can read again. A model remembers what it has read with them in
    ///   the earlier runs of its thread.
    package func reads(of name: String, by author: Author, before answer: String, tools: Set<String> = []) -> [NameRead]
    {
        if name == Self.tagKey { return taggedReads(by: author, before: answer, tools: tools) }
        for level in author.lineage {
            let seen: [NameRead] = Self.keys(of: name).flatMap { reads[$0]?[level] ?? [] }.filter {
                $0.isSeen(before: answer)
            }
            if seen.isEmpty { continue }
            let counted: [NameRead] = seen.filter { read in
                if read.prefix == nil { return true }
                let twins: [NameRead] = seen.filter { $0.isPinned != read.isPinned && $0.isOfSameList(as: read) }
                // The pinned read stands for the list that it comes from, and a newer list replaces it.
                return twins.isEmpty || twins.contains { $0.clock == read.clock } == read.isPinned
            }
            guard counted.contains(where: { !$0.origin.isInherited }) else { return counted }
            return counted.filter { !$0.origin.isInherited || $0.isRemembered && tools.contains($0.tool) }
        }
        return []
    }

    /// Takes over reads of the thread or the parent, which are older than all of this run.
    package mutating func inherit(_ inherited: Reads) {
        for (key, older) in inherited where inheritedKeys.insert(key).inserted { prepend(older, under: key) }
    }

    mutating func prepend(_ older: [NameRead], under key: String) {
        let own: [NameRead] = reads[key]?[.root] ?? []
        let kept: [NameRead] = older.compactMap { given in
            if key == Self.tagKey, recalledSources.contains(given.source) { return nil }
            if own.contains(where: { $0.origin == .parent && $0.source == given.source }) { return nil }
            var read: NameRead = given
            let newer: [NameRead] = own.filter { $0.replaces(given) && (key != Self.tagKey || !given.isForgotten) }
            if let first = newer.first(where: { $0.branch == nil }) ?? newer.first { read.markReplaced(by: first) }
            return read
        }
        reads[key, default: [:]][.root] = kept + own
    }

    /// Drops the reads of a failed call that is made again. Its code will see only the new outcome.
    mutating func retract(_ observation: CallObservation, by author: Author) {
        for (key, failed) in observation.reads {
            for read in failed where read.isError {
                for level in author.audience {
                    guard var list = reads[key]?[level] else { continue }
                    list.removeAll { $0.isError && $0.source == read.source && $0.answer == read.answer }
                    for index in list.indices where list[index].source == read.source {
                        if list[index].replacedIn == read.answer { list[index].replacedIn = nil }
                    }
                    reads[key]?[level] = list
                }
            }
        }
    }

    /// Applies what a call has read or written, once it has ended.
    mutating func apply(_ observation: CallObservation, by author: Author, hasSucceeded: Bool) {
        for (key, list) in hasSucceeded || observation.countsAfterFailure ? observation.reads : [:] {
            for read in list {
                if read.origin == .parent { takeBack(read, of: key, author) } else { add(read, of: key, author) }
            }
        }
        if hasSucceeded { apply(writesOf: observation, by: author) }
    }

    mutating func apply(writesOf observation: CallObservation, by author: Author) {
        if let write = observation.write { apply(write, by: author) }
        apply(written: observation.writtenTags, by: author)
    }

    /// Gives reads the versions at which a check has found them to be still true.
    mutating func confirm(_ confirmed: Reads, for author: Author) {
        for (name, list) in confirmed {
            for level in author.lineage { for read in list { confirm(read, of: name, at: level) } }
        }
    }

    /// An author's own write brings its reads up to date. A read that was stale before it stays stale.
    mutating func apply(_ write: CallObservation.Write, by author: Author) {
        for (name, before) in write.before {
            let holder: Author = holder(of: name, for: author)
            change(Self.keys(of: name), of: holder) { read in
                if read.isOpenEnded, let digest = write.digests[read.id(for: name)] {
                    read.digest = digest
                    read.isDigestLate = true
                }
                guard !read.isOpenEnded, read.version.matches(before) else { return }
                read.version = write.after
                read.time = write.time
                read.digest = write.digests[read.id(for: name)]
                read.writer = holder == author ? nil : author
                read.add(write.tags.filter { tag in read.tags.contains { $0.resource == tag.resource } })
            }
            guard let reader = write.unread[name] else { continue }
            let read: NameRead = NameRead(version: write.after, tool: reader, isByModel: true, time: write.time)
            reads[name, default: [:]][author, default: []].append(read)
        }
    }

    /// Notes which reads have made a call of this answer fail.
    mutating func apply(_ conflict: Conflict, by author: Author, in answer: String) {
        for (name, sources) in conflict.sources {
            for holder in name == Self.tagKey ? author.lineage : [holder(of: name, for: author)] {
                change(Self.keys(of: name), of: holder) { read in
                    if sources.contains(read.source) { read.refusals[name, default: []].insert(answer) }
                }
            }
        }
    }

    /// The nearest author that has read the name.
    private func holder(of name: String, for author: Author) -> Author {
        let keys: [String] = Self.keys(of: name)
        return author.lineage.first { level in keys.contains { reads[$0]?[level] != nil } } ?? .root
    }

    /// Changes an author's reads, and the copies that those above it have.
    private mutating func change(_ keys: [String], of holder: Author, _ body: (inout NameRead) -> Void) {
        for key in keys where reads[key] != nil {
            for level in holder.lineage {
                guard var list = reads[key]?[level] else { continue }
                for index in list.indices where level == holder || list[index].branch.map(holder.contains) == true {
                    body(&list[index])
                }
                reads[key]?[level] = list
            }
        }
    }

    private mutating func add(_ new: NameRead, of key: String, _ author: Author) {
        for level in author.audience {
            var read: NameRead = new
            if level != author {
                read.origin = .child
                read.branch = author
            }
            if key == Self.tagKey {
                reads[key, default: [:]][level, default: []].addTagged(read)
            } else {
                reads[key, default: [:]][level, default: []].add(read)
            }
        }
    }

    /// A child that has written as its parent gives the parent's reads back.
    private mutating func takeBack(_ returned: NameRead, of key: String, _ author: Author) {
        if let tags = returned.reported { return takeBack(tags, by: author) }
        guard !returned.isOpenEnded, returned.version != returned.parentsVersion else { return }
        let holder: Author = holder(of: key, for: author)
        var isKnown: Bool = false
        change([key], of: holder) { read in
            guard read.source == returned.source else { return }
            isKnown = true
            guard read.version == returned.parentsVersion else { return }
            read.version = returned.version
            read.time = returned.time
            read.digest = returned.digest
            read.tags = returned.tags
        }
        // The child has pinned a list of its parent, or has got the read from further above.
        if !isKnown { reads[key, default: [:]][holder, default: []].append(returned) }
    }

    private mutating func confirm(_ confirmed: NameRead, of name: String, at level: Author) {
        var list: [NameRead] = reads[name]?[level] ?? []
        let lists: [NameRead] = confirmed.prefix.flatMap { reads[Self.key(ofPrefix: $0)]?[level] } ?? []
        if var pinned = lists.last(where: { $0.isSameRead(as: confirmed) }),
            !list.contains(where: { $0.isSameRead(as: confirmed) })
        {
            pinned.isPinned = true
            pinned.parentsVersion = nil
            // It counts as long as its list does.
            pinned.replacedIn = nil
            list.removeAll { old in old.isOfSameList(as: confirmed) && !lists.contains { $0.clock == old.clock } }
            list.append(pinned)
        }
        for index in list.indices where list[index].isSameRead(as: confirmed) {
            list[index].version = confirmed.version
            list[index].time = confirmed.time
            list[index].tags = confirmed.tags
        }
        if !list.isEmpty { reads[name, default: [:]][level] = list }
    }
}

extension NameRead {
    /// Whether the read is in the conversation that the run goes on with.
    var isRemembered: Bool { origin == .thread && (isByModel || isInState) }

    mutating func markReplaced(by newer: NameRead) {
        replacedIn = newer.answer
        replacer = isStrict && newer.branch != branch ? newer.branch : nil
    }

    fileprivate func isOfSameList(as other: NameRead) -> Bool {
        prefix != nil && prefix == other.prefix && source == other.source
    }

    /// Whether all that holds for one of the two holds for the other.
    fileprivate func isSameRead(as other: NameRead) -> Bool {
        source == other.source && digest == other.digest && clock == other.clock && (digest != nil || clock != nil)
    }
}

extension [NameRead] {
    fileprivate mutating func add(_ new: NameRead) {
        var read: NameRead = new
        read.tags = last { $0.source == new.source }?.tags ?? []
        read.add(new.tags)
        removeAll { $0.replacedIn.map { $0 != new.answer } == true && new.replaces($0) }
        // The author sees the results of one answer together, and nobody knows which of them is older.
        for index in indices where self[index].replacedIn == nil && self[index].answer != new.answer {
            guard new.replaces(self[index]) else { continue }
            self[index].replacedIn = new.answer
            // An error that stands in for data counts only if it lasts.
            if new.isError, !self[index].isError || self[index].isRechecked { read.isRechecked = true }
        }
        append(read)
        let live: [Int] = indices.filter { self[$0].replacedIn == nil }
        if live.count > ReadSet.mostSources, let refused = live.first(where: { !self[$0].refusals.isEmpty }) {
            // Its author knows that it is stale. Merged with a fresh read, it would cause conflicts without end.
            self[refused].replacedIn = new.answer
        } else if live.count > ReadSet.mostSources {
            let others: [Int] = live.filter { self[$0].origin != .own }
            let oldest: [Int] = others.count > 1 ? others : live
            self[oldest[0]] = self[oldest[0]].merged(with: self[oldest[1]])
            self[oldest[0]].source = NameRead.mergedSource
            remove(at: oldest[1])
        }
        if count > 2 * ReadSet.mostSources,
            let oldest = firstIndex(where: { $0.replacedIn ?? new.answer != new.answer })
        {
            remove(at: oldest)
        }
    }
}
