import HoldfastRuntime
import HoldfastValues

// The stored forms of reads, writes and conflicts. Fields may be added, and none may be renamed.

extension NameRead {
    var json: JSONValue {
        var members: [String: JSONValue] = ["version": .string(version.text), "tool": .string(tool)]
        if !source.isEmpty { members["source"] = .string(source) }
        if !answer.isEmpty { members["answer"] = .string(answer) }
        if origin != .own { members["origin"] = .string(origin.rawValue) }
        members["at"] = time.map { .integer($0.microseconds / 1_000_000) }
        members["digest"] = digest.map(JSONValue.string)
        members["prefix"] = prefix.map(JSONValue.string)
        members["clock"] = clock.map { .string($0.text) }
        members["parents"] = parentsVersion.map { .string($0.text) }
        for (name, flag) in Self.flags where self[keyPath: flag] { members[name] = true }
        if !tags.isEmpty { members["tags"] = tags.json }
        members["reported"] = reported.map { JSONValue(texts: $0.current) }
        if let parents = reported?.parents, !parents.isEmpty { members["parents_tags"] = JSONValue(texts: parents) }
        guard let repetition else { return .object(members) }
        var repeated: [String: JSONValue] = ["tool": .string(repetition.tool)]
        repeated["arguments"] = repetition.arguments
        if repetition.hasFurtherArguments { repeated["further"] = true }
        members[isRechecked ? "recheck" : "repeat"] = .object(repeated)
        return .object(members)
    }

    /// A read that cannot be understood has a lost version, so it never lets a write pass.
    package init(_ json: JSONValue) {
        self.init(version: NameVersion(text: json["version"]?.string ?? ""), tool: json["tool"]?.string ?? "")
        source = json["source"]?.string ?? ""
        answer = json["answer"]?.string ?? ""
        origin = json["origin"]?.string.flatMap(Origin.init(rawValue:)) ?? .own
        time = json["at"]?.integer.map { WallTime(microseconds: min(max(0, $0), 1 << 40) * 1_000_000) }
        digest = (json["digest"] ?? json["recheck"]?["digest"])?.string.flatMap { $0.isEmpty ? nil : $0 }
        prefix = json["prefix"]?.string
        clock = json["clock"]?.string.map(ReadClock.init(text:))
        parentsVersion = json["parents"]?.string.map(NameVersion.init(text:))
        for (name, flag) in Self.flags { self[keyPath: flag] = json[name] == true }
        tags = [EntityTag](json["tags"])
        reported = json["reported"].map { ReadTags($0.texts) }
        reported?.parents = json["parents_tags"]?.texts ?? [:]
        isRechecked = json["recheck"] != nil
        repetition = (json["recheck"] ?? json["repeat"]).map {
            Repetition(
                tool: $0["tool"]?.string ?? "", arguments: $0["arguments"], hasFurtherArguments: $0["further"] == true)
        }
    }

    private static var flags: [(String, WritableKeyPath<NameRead, Bool>)] {
        [
            ("model", \.isByModel), ("error", \.isError), ("pinned", \.isPinned), ("late", \.isDigestLate),
            ("strict", \.isStrict), ("partial", \.isPartial), ("state", \.isInState), ("delegated", \.isDelegated),
            ("unasked", \.isUnasked),
        ]
    }
}

/// The reads of one name.
extension [NameRead] {
    package var json: JSONValue {
        count > 1 ? ["sources": .array(map(\.json))] : first?.json ?? .null
    }

    package init(reads json: JSONValue) { self = (json["sources"]?.array ?? [json]).map(NameRead.init) }

    /// - Parameter text: The form in which a thread keeps the reads.
    package init(text: String) { self.init(reads: (try? JSONValue(text: text)) ?? .null) }
}

extension ReadSet {
    /// The reads of each name are a text, which a script copies to the thread without changing it.
    var json: JSONValue { .object(detached.mapValues { .string($0.json.text) }) }

    package init(stored json: JSONValue?) { self.init((json?.texts ?? [:]).mapValues([NameRead].init(text:))) }
}

extension CallObservation {
    var members: [String: JSONValue] {
        var members: [String: JSONValue] = [:]
        if !reads.isEmpty { members["reads"] = .object(reads.mapValues(\.json)) }
        if countsAfterFailure { members["absent"] = true }
        if !inherited.isEmpty { members["inherited"] = .object(inherited.mapValues(\.json)) }
        if !recalled.isEmpty { members["recalled"] = recalled.json }
        if !confirmed.isEmpty { members["confirmed"] = .object(confirmed.mapValues(\.json)) }
        if !writtenTags.isEmpty { members["written_tags"] = JSONValue(texts: writtenTags) }
        members["name_values"] = nameValues.map(JSONValue.object)
        guard let write else { return members }
        (members["claims"], members["after"]) = (.texts(write.claims), .string(write.after.text))
        members["writes"] = JSONValue(texts: write.before.mapValues(\.text))
        if !write.needs.isEmpty { members["needs"] = .texts(write.needs) }
        if !write.tags.isEmpty { members["tags"] = write.tags.json }
        if !write.digests.isEmpty { members["digests"] = JSONValue(texts: write.digests) }
        if !write.unread.isEmpty { members["unread"] = JSONValue(texts: write.unread) }
        if write.hasReads { members["checked"] = true }
        members["at"] = write.time.map { .integer($0.microseconds) }
        return members
    }

    package init(_ json: JSONValue) {
        func list(_ name: String) -> ReadSet.Reads { (json[name]?.object ?? [:]).mapValues([NameRead].init(reads:)) }
        reads = list("reads")
        countsAfterFailure = json["absent"]?.bool ?? false
        confirmed = list("confirmed")
        recalled = json["recalled"].map([NameRead].init(reads:)) ?? []
        writtenTags = json["written_tags"]?.texts ?? [:]
        nameValues = json["name_values"]?.object
        // Earlier releases did not record the origin.
        inherited = list("inherited").mapValues { $0.map { $0.origin.isInherited ? $0 : $0.inherited(from: .thread) } }
        write = json["writes"].map { before in
            Write(
                claims: json.texts("claims"), before: before.texts.mapValues(NameVersion.init(text:)),
                needs: json.texts("needs"), after: NameVersion(text: json["after"]?.string ?? ""),
                time: json["at"]?.integer.map(WallTime.init(microseconds:)), tags: [EntityTag](json["tags"]),
                digests: json["digests"]?.texts ?? [:], unread: json["unread"]?.texts ?? [:],
                hasReads: json["checked"] == true)
        }
    }
}

extension Conflict {
    var members: [String: JSONValue] {
        var members: [String: JSONValue] = [
            "cause": .string(cause.rawValue), "names": .texts(names), "readers": .texts(readers),
        ]
        members["writer"] = writer.map { .string($0) }
        return members
    }

    /// The ``members``, and what only the run itself needs.
    var storedMembers: [String: JSONValue] {
        var members: [String: JSONValue] = members
        if !sources.isEmpty { members["sources"] = .object(sources.mapValues(JSONValue.texts)) }
        if !changes.isEmpty { members["changes"] = JSONValue(texts: changes) }
        if calls != readers { members["calls"] = .texts(calls) }
        if subjects != names { members["subjects"] = .texts(subjects) }
        if isOfModel { members["model"] = true }
        return members
    }

    /// The conflict with its `cause`, `names`, `readers`, and its `writer` if that is known.
    public var json: JSONValue { .object(members) }

    package init(_ json: JSONValue) {
        self.init(
            json["cause"]?.string.flatMap(Cause.init(rawValue:)) ?? .changed, names: json.texts("names"),
            readers: json.texts("readers"), writer: json["writer"]?.string)
        sources = (json["sources"]?.object ?? [:]).mapValues { ($0.array ?? []).compactMap(\.string) }
        changes = json["changes"]?.texts ?? [:]
        if json["calls"] != nil { calls = json.texts("calls") }
        if json["subjects"] != nil { subjects = json.texts("subjects") }
        isOfModel = json["model"] == true
    }
}

extension Blockage {
    var members: [String: JSONValue] {
        var members: [String: JSONValue] = ["reason": .string(reason), "until": .integer(until.microseconds)]
        members["run"] = run.map { .string($0) }
        if isHeld { members["held"] = true }
        if obstacle == .outage { members["outage"] = true }
        return members
    }

    package init(_ reader: RunReader) throws(RunError) {
        self.init(
            reason: try reader.string("reason"), run: reader.json["run"]?.string,
            until: WallTime(microseconds: Int64(try reader.int("until"))))
        obstacle = reader.json["held"] == true ? .hold : reader.json["outage"] == true ? .outage : nil
    }
}

extension [EntityTag] {
    fileprivate var json: JSONValue { .array(map { .texts([$0.origin, $0.resource, $0.value]) }) }

    fileprivate init(_ json: JSONValue?) {
        self = (json?.array ?? []).compactMap { tag in
            guard let parts = tag.array?.compactMap(\.string), parts.count == 3 else { return nil }
            return EntityTag(parts[2], originDigest: parts[0], resourceDigest: parts[1])
        }
    }
}
