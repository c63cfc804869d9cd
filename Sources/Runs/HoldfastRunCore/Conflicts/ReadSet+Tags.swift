import HashTreeCollections

/// The reads that have reported ``ReadTags``. Nobody knows the names of a write before it runs, so it gets all these
/// reads of its author, and they have one key.
extension ReadSet {
    /// No name has a tab.
    package static let tagKey: String = "\ttags"
    /// Beyond so many reads or tags, an author forgets its oldest, until half of the room is free.
    static let mostTaggedReads: Int = 1_024
    static let mostTags: Int = 20_000

    /// Each name comes from the nearest author that has read it.
    /// - Parameter tools: Those with which the author can read again. Nil stands for all.
    func taggedReads(by author: Author, before answer: String, tools: Set<String>?) -> [NameRead] {
        var found: [NameRead] = []
        // An author that reads for itself knows nothing of what the branches beside it read.
        var hasOwn: Bool = false
        for level in author.lineage {
            let seen: [NameRead] = (reads[Self.tagKey]?[level] ?? []).filter { read in
                read.isSeen(before: answer)
                    || read.replacer.map { author.isSibling(of: $0) && !author.follows($0) } == true
            }
            var ofRun: [NameRead] = seen.filter { !$0.origin.isInherited && (!hasOwn || $0.branch == nil) }
            if hasOwn { ofRun += Self.reads(ofBranchesBefore: author, among: seen) }
            // A workflow's code begins each run of a thread anew, while a conversation remembers its results.
            let isBlank: Bool = found.allSatisfy(\.isBrowsing) && ofRun.allSatisfy(\.isBrowsing)
            let ofThread: [NameRead] = seen.filter { read in
                guard read.origin == .thread else { return false }
                let canReadAgain: Bool = tools.map { read.isForgotten ? !$0.isEmpty : $0.contains(read.tool) } ?? true
                return isBlank || read.isRemembered && (read.isStrict || canReadAgain)
            }
            found += Self.reads(ofThread + ofRun, beyond: found, for: level == author ? nil : author)
            found += Self.reads(seen.filter { $0.origin == .parent }, beyond: found, for: author)
            if !level.isScope { hasOwn = !found.allSatisfy(\.isBrowsing) }
        }
        return found
    }

    /// The strict reads that other branches had made when the author began. A later subagent's repetition replaces one.
    private static func reads(ofBranchesBefore author: Author, among seen: [NameRead]) -> [NameRead] {
        var repeaters: [String: Author] = [:]
        var found: [NameRead] = []
        for var read in seen.reversed() where read.isStrict {
            guard let branch = read.branch, author.follows(branch) else { continue }
            if repeaters[read.source]?.follows(branch) == true { continue }
            if !author.predecessors.contains(where: { $0.contains(branch) }) {
                if !read.isError, !read.isUnasked { repeaters[read.source] = branch }
                read.reported?.acceptWrites(before: author)
            }
            found.append(read)
        }
        return found.reversed()
    }

    /// Ends the reads that an operator has waived for good.
    mutating func end(_ sources: Set<String>, for author: Author) {
        let counted: [NameRead] = taggedReads(by: author, before: Self.tagKey, tools: nil)
        for ended in counted where sources.contains(ended.source) {
            for level in author.lineage {
                guard let list = reads[Self.tagKey]?[level] else { continue }
                reads[Self.tagKey]?[level] = list.map { read in
                    read.source == ended.source && read.answer == ended.answer ? read.ended : read
                }
            }
        }
    }

    func hasStrictReads(for author: Author) -> Bool {
        guard let lists = reads[Self.tagKey] else { return false }
        return author.lineage.contains { lists[$0]?.contains(where: \.isStrict) == true }
    }

    /// The sources of those reads that a model has seen itself, or through its subagents. The reads of its parent have
    /// led to its task, so newer results cannot replace them.
    package func sources(rememberedBy author: Author, among counted: [NameRead]) -> Set<String> {
        let own = (reads[Self.tagKey]?[author] ?? []).filter { $0.origin != .parent }
        return Set((own + counted.filter { $0.origin == .thread }).filter(\.isByModel).map(\.source))
    }

    /// The parts of `farther` that the nearer reads do not replace.
    private static func reads(_ farther: [NameRead], beyond nearer: [NameRead], for branch: Author?) -> [NameRead] {
        guard !farther.isEmpty else { return [] }
        let sources: Set<String> = Set(nearer.map(\.source))
        let names: Set<String> = Set(nearer.flatMap { $0.reported?.current.keys.map(\.self) ?? [] })
        return farther.filter { !sources.contains($0.source) }.map { original in
            guard let tags = original.reported else { return original }
            var read: NameRead = original
            read.reported = ReadTags((branch.map(tags.seen) ?? tags.current).filter { !names.contains($0.key) })
            return read
        }
    }

    /// An author's own write brings its tags up to date. The tool has compared them before it wrote.
    mutating func apply(written tags: [String: String], by author: Author) {
        guard !tags.isEmpty else { return }
        var compared: [String: Set<String>] = [:]
        // No answer is called like the key, so the reads of the write's own answer count too.
        for read in taggedReads(by: author, before: Self.tagKey, tools: nil) {
            for (name, tag) in read.reported?.current ?? [:] where tags[name] != nil {
                compared[name, default: []].insert(tag)
            }
        }
        replace(compared, with: tags, by: author)
    }

    /// A child run that has written as its parent gives the parent's tags back.
    mutating func takeBack(_ tags: ReadTags, by author: Author) {
        replace(tags.parents.mapValues { [$0] }, with: tags.current, by: author)
    }

    private mutating func replace(_ old: [String: Set<String>], with new: [String: String], by author: Author) {
        guard !old.isEmpty else { return }
        var branch: Author?
        for level in author.lineage {
            // A scope writes as the code around it.
            defer { if !level.isScope { branch = author } }
            guard var list = reads[Self.tagKey]?[level] else { continue }
            for index in list.indices {
                let isOfParent: Bool = list[index].origin == .parent
                for (name, tag) in list[index].reported?.current ?? [:] where old[name]?.contains(tag) == true {
                    list[index].reported?.replace(name, with: new[name] ?? tag, by: branch, isOfParent: isOfParent)
                }
            }
            reads[Self.tagKey]?[level] = list
        }
    }
}

extension NameRead {
    /// Whether a read under ``ReadSet/tagKey`` stands for others that were dropped at a bound.
    package var isForgotten: Bool { reported == nil }

    /// A write that rests on this has a conflict, which tells its author to read again whatever it still needs.
    package static func forgotten(isByModel: Bool) -> NameRead {
        var read: NameRead = NameRead(by: "")
        read.source = "forgotten"
        read.isByModel = isByModel
        return read
    }
}

extension [NameRead] {
    mutating func addTagged(_ new: NameRead) {
        // Only the other calls of its answer rest on a read that was replaced.
        removeAll { old in
            old.replacedIn.map { $0 != new.answer } == true && (old.isForgotten || old.source == new.source)
                && (old.replacer == nil || new.branch == nil)
        }
        for index in indices where self[index].replacedIn == nil && self[index].answer != new.answer {
            let old: NameRead = self[index]
            if old.isForgotten ? !old.refusals.isEmpty : old.source == new.source && new.replaces(old) {
                self[index].markReplaced(by: new)
            }
        }
        append(new)
        keepWithinBounds()
    }

    mutating func keepWithinBounds() {
        let sizes: [Int] = compactMap { $0.replacedIn == nil ? $0.reported?.current.count : nil }
        if sizes.count > ReadSet.mostTaggedReads || sizes.reduce(0, +) > ReadSet.mostTags { forgetOldest() }
    }

    private mutating func forgetOldest() {
        var kept: [NameRead] = []
        var tags: Int = 0
        while let read = last, kept.count < ReadSet.mostTaggedReads / 2, tags < ReadSet.mostTags / 2 {
            tags += read.reported?.current.count ?? 0
            kept.append(removeLast())
        }
        var rest: NameRead = .forgotten(isByModel: contains(where: \.isByModel))
        rest.isStrict = contains(where: \.isStrict)
        rest.isInState = contains(where: \.isInState)
        // The copies of what branches have read mean nothing to the other branches.
        if allSatisfy({ $0.branch != nil }) { rest.branch = first?.branch }
        self = (allSatisfy { $0.replacedIn != nil } ? [] : [rest]) + kept.reversed()
    }
}

extension Conflict {
    /// The conflict of a write whose tool has found these tags stale.
    package init(staleTags names: [String], among reads: [NameRead]) {
        let stale: [NameRead] = reads.filter { read in names.contains { read.reported?.current[$0] != nil } }
        self.init(.changed, stale.map { (ReadSet.tagKey, $0) }, names: names.map(ReadTags.shown))
    }

    /// Nil if the author has forgotten none of its reads.
    package init?(forgottenAmong reads: [NameRead]) {
        guard let read = reads.first(where: \.isForgotten) else { return nil }
        self.init(.unknown, [(ReadSet.tagKey, read)], names: [])
    }
}
