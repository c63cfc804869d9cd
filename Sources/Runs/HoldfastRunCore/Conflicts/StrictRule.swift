/// Decides whether every strict read of an author would still give the same result. It has no effects.
///
/// A decision passes through a model or through code, so a write does not show which reads it rests on, and all of
/// them count. A strict read is a tag whose name begins with ``prefix``. The tag has the digest of the result, a space,
/// and whatever the tool needs to repeat the read.
package struct StrictRule: Sendable {
    package enum Verdict: Sendable, Equatable {
        case passes
        /// The conflict shows a model the new results of `refreshed`, so they count as read from its next answer on.
        case refused(Conflict, refreshed: [NameRead])
        /// No write could ever pass, until the programmer has changed a read.
        case uncheckable(Obstacle)

        /// The sources of the reads that stop the call.
        package var sources: [String] {
            switch self {
            case .passes: []
            case .refused(let conflict, _): conflict.taggedSources
            case .uncheckable(let obstacle): obstacle.sources
            }
        }
    }

    package struct Obstacle: Sendable, Equatable {
        /// See ``NameRead/source``.
        let sources: [String]
        let reason: String
        let remedy: String

        package var message: String { "Not done: the read \(reason). \(remedy)" }
    }

    static let prefix: String = "strict\t"
    /// A read with this prefix counts only for the writes that must have made it.
    package static let browsingPrefix: String = prefix + "browsing\t"
    static let browsingAdvice: String = "declare that read with browsing=True, or browsing: true in Swift"
    /// A conflict shows at most so many bytes of new results. The model must repeat the other reads itself.
    static let mostShownBytes: Int = 32 << 10

    package let reads: [NameRead]

    /// - Parameter tagged: The reads under ``ReadSet/tagKey`` on which the call rests.
    package init(_ tagged: [NameRead]) { reads = tagged.filter(\.isStrict) }

    /// The reads to repeat.
    package var tags: [String: String] { Dictionary(reads.flatMap(\.strictTags)) { $1 } }

    /// The names of the reads that have given another result.
    package func changed(_ results: [String: RepeatedRead]) -> Set<String> {
        let differing = reads.flatMap(\.strictTags).filter { name, tag in
            guard case .result(let digest, _)? = results[name] else { return false }
            return !tag.hasPrefix(digest + " ")
        }
        return Set(differing.map(\.name))
    }

    /// The reads that nobody has repeated.
    package func missing(_ results: [String: RepeatedRead]) -> [NameRead] {
        reads.filter { read in read.strictTags.contains { results[$0.name] ?? .elsewhere == .elsewhere } }
    }

    /// Whether a transaction that has got these results may go on.
    /// - Parameter isVerified: Whether all reads have passed just before the transaction. That must do for those of
    ///   other databases.
    package func allowsCommit(_ results: [String: RepeatedRead], isVerified: Bool) -> Bool {
        if reads.contains(where: \.isForgotten) { return false }
        return reads.flatMap(\.strictTags).allSatisfy { name, tag in
            switch results[name] {
            case .result(let digest, _)?: tag.hasPrefix(digest + " ")
            case .elsewhere?: isVerified
            case .unstable?, .slow?, nil: false
            }
        }
    }

    /// - Parameters:
    ///   - remembered: The sources of the reads that are in the conversation of the model that asks. None for code.
    ///   - answer: The answer that has asked for the call. Its other calls still rest on the old results.
    ///   - readers: The tools with which the model can read again. Nil for code.
    package func verdict(
        _ results: [String: RepeatedRead], remembered: Set<String>, answer: String, readers: Set<String>? = nil
    ) -> Verdict {
        if let conflict = Conflict(forgottenAmong: reads) { return .refused(conflict, refreshed: []) }
        let lost = missing(results)
        var outdated = lost.filter { $0.isByModel && $0.origin != .parent && readers?.contains($0.tool) == false }
        for read in reads {
            guard let obstacle = Self.obstacle(of: read, results) else { continue }
            guard readers != nil, read.isByModel, read.origin == .thread else { return .uncheckable(obstacle) }
            outdated.append(read)
        }
        let names = changed(results)
        guard names.isEmpty else { return conflict(over: names, results, remembered: remembered, answer: answer) }
        let unknown = outdated.isEmpty ? lost : outdated
        guard !unknown.isEmpty else { return .passes }
        let shown = unknown.flatMap(\.strictTags).map { ReadTags.shown($0.name) }
        var conflict = Conflict(.unknown, unknown.map { (ReadSet.tagKey, $0) }, names: shown)
        if !outdated.isEmpty {
            conflict.calls = []
            conflict.results = conflict.names.map { "The result of \($0) is outdated. Do not rely on it." }
        }
        return .refused(conflict, refreshed: outdated.map { $0.ended.seen(in: answer) })
    }

    private static func obstacle(of read: NameRead, _ results: [String: RepeatedRead]) -> Obstacle? {
        for name in read.strictTags.map(\.name).sorted() {
            let cause: String
            let remedy: String
            switch results[name] {
            case .unstable(let field)?:
                let part = field.isEmpty ? "its result" : "its field \(field.excerpt)"
                cause = "\(part) differs each time although the data is the same"
                remedy = "name the fields that count with compare"
            case .slow?:
                cause = "it is too slow to repeat inside a write"
                remedy = "make it faster"
            case .result?, .elsewhere?, nil: continue
            }
            return Obstacle(
                sources: [read.source], reason: "\(ReadTags.shown(name)) cannot be checked, because \(cause)",
                remedy: "Its programmer must \(remedy), or \(browsingAdvice)")
        }
        return nil
    }

    private func conflict(
        over names: Set<String>, _ results: [String: RepeatedRead], remembered: Set<String>, answer: String
    ) -> Verdict {
        var conflict = Conflict(staleTags: Array(names), among: reads)
        var refreshed: [NameRead] = []
        var calls: Set<String> = []
        var room = Self.mostShownBytes
        for read in reads {
            guard let (name, tag) = read.strictTags.first(where: { names.contains($0.name) }),
                !refreshed.contains(where: { $0.source == read.source })
            else { continue }
            conflict.changes[read.source] = "\(ReadTags.shown(name)) has changed"
            if case .result(_, let text?)? = results[name] {
                conflict.changes[read.source] = "\(ReadTags.shown(name)) now gives: \(Conflict.shortened(text))"
            }
            guard remembered.contains(read.source), read.reported?.current.count == 1,
                case .result(let digest, let text?)? = results[name], text.utf8.count <= room
            else {
                calls.insert(read.call)
                continue
            }
            room -= text.utf8.count
            conflict.results.append("\(ReadTags.shown(name)) now gives: \(text)")
            var newer = read.seen(in: answer)
            newer.reported = ReadTags([name: digest + tag.drop { $0 != " " }])
            newer.digest = digest
            newer.isError = false
            refreshed.append(newer)
        }
        conflict.calls = calls.subtracting([""]).sorted()
        return .refused(conflict, refreshed: refreshed)
    }
}

extension NameRead {
    fileprivate var strictTags: [(name: String, tag: String)] {
        (reported?.current ?? [:]).filter { $0.key.hasPrefix(StrictRule.prefix) }.map { ($0.key, $0.value) }
    }

    var isBrowsing: Bool {
        isStrict && reported?.current.keys.allSatisfy { $0.hasPrefix(StrictRule.browsingPrefix) } == true
    }

    /// A read without tags that keeps this one's place, so that no older copy of it counts.
    var ended: NameRead {
        var read = self
        read.report([:])
        read.repetition = nil
        read.isError = false
        return read
    }

    /// The read as its author gets it from the conflict of a call in this answer.
    fileprivate func seen(in answer: String) -> NameRead {
        var read = detached
        read.origin = .own
        read.isUnasked = true
        read.answer = answer
        read.replacedIn = nil
        return read
    }

    /// The part of the read that counts for a call with these rules. Nil if none does.
    /// - Parameter waived: See ``CallTable/waivedReads(of:)``.
    package func counting(for rules: SharedNames, waived: Set<String>) -> NameRead? {
        if repetition == nil, reported?.current.isEmpty == true { return nil }
        var read = self
        if waived.contains(source) {
            read.report([:])
        } else if isStrict, !rules.requires(self), let tags = reported?.current {
            if isBrowsing { return nil }
            read.report(tags.filter { !$0.key.hasPrefix(StrictRule.browsingPrefix) })
        }
        return read
    }

    /// Takes the tags that the call has reported.
    package mutating func report(_ tags: [String: String]) {
        reported = ReadTags(tags)
        isStrict = !strictTags.isEmpty
    }
}
