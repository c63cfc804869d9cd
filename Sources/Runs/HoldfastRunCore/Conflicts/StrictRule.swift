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
        case failed(String)
    }

    static let prefix: String = "strict\t"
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
            case .unstable?, nil: false
            }
        }
    }

    /// - Parameters:
    ///   - remembered: The sources of the reads that are in the conversation of the model that asks. None for code.
    ///   - answer: The answer that has asked for the call. Its other calls still rest on the old results.
    package func verdict(_ results: [String: RepeatedRead], remembered: Set<String>, answer: String) -> Verdict {
        if let conflict = Conflict(forgottenAmong: reads) { return .refused(conflict, refreshed: []) }
        for case (let name, .unstable(let field)) in results.sorted(by: { $0.key < $1.key }) {
            let part = field.isEmpty ? "its result" : "its field \(field.excerpt)"
            return .failed(
                "Not done: the read \(ReadTags.shown(name)) cannot be checked, because \(part) differs each time "
                    + "although the data is the same. Its programmer must name the fields that count with compare")
        }
        let names = changed(results)
        guard names.isEmpty else { return conflict(over: names, results, remembered: remembered, answer: answer) }
        let lost = missing(results)
        guard !lost.isEmpty else { return .passes }
        let shown = lost.flatMap(\.strictTags).map { ReadTags.shown($0.name) }
        return .refused(Conflict(.unknown, lost.map { (ReadSet.tagKey, $0) }, names: shown), refreshed: [])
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
            guard remembered.contains(read.source), read.reported?.current.count == 1,
                case .result(let digest, let text?)? = results[name], text.utf8.count <= room
            else {
                calls.insert(read.call)
                continue
            }
            room -= text.utf8.count
            conflict.results.append("\(ReadTags.shown(name)) now gives: \(text)")
            var newer = read.detached
            newer.reported = ReadTags([name: digest + tag.drop { $0 != " " }])
            newer.origin = .own
            newer.answer = answer
            newer.replacedIn = nil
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

    /// Takes the tags that the call has reported.
    package mutating func report(_ tags: [String: String]) {
        reported = ReadTags(tags)
        isStrict = !strictTags.isEmpty
    }
}
