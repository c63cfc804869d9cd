package import HoldfastCrypto
import HoldfastJobs
import HoldfastRedis
import Synchronization

/// One pass over stored values. It counts them by their keys, and gives those that need it their form under the
/// newest key. Each function returns nil for a value that stays as it is.
package final class Resealer: Sendable {
    package struct Counts: Sendable, Hashable {
        /// The values that the pass has found, by the ids of their keys. Those in clear have the empty id.
        package var found: [String: Int] = [:]
        package var rewritten: Int = 0
        /// The values whose key is missing, or that were changed.
        package var unreadable: Int = 0
    }

    private let cipher: StoreCipher
    package let sealer: Sealer
    private let onlyCounts: Bool
    private let progress: @Sendable (Int) -> Void
    private let state: Mutex<(counts: Counts, all: Int)> = Mutex((Counts(), 0))

    /// - Parameter progress: Gets the number of the values so far, now and then.
    package init(_ cipher: StoreCipher, _ sealer: Sealer, onlyCounts: Bool, progress: @escaping @Sendable (Int) -> Void)
    {
        self.cipher = cipher
        self.sealer = sealer
        self.onlyCounts = onlyCounts
        self.progress = progress
    }

    package var counts: Counts { state.withLock { $0.counts } }

    /// Counts a value.
    /// - Returns: the value in clear, if it must be encrypted anew.
    package func outdated(_ value: [UInt8], for context: EncryptionContext, as form: SealedForm) -> [UInt8]? {
        guard !value.isEmpty else { return nil }
        let id: String = form.keyID(of: value) ?? ""
        let isDue: Bool = !onlyCounts && sealer.ring.map { $0.newestID != id } == true
        let clear: [UInt8]? = isDue ? try? cipher.open(value, for: context, as: form) : nil
        let all: Int = state.withLock { state in
            state.counts.found[id, default: 0] += 1
            if clear != nil { state.counts.rewritten += 1 } else if isDue { state.counts.unreadable += 1 }
            state.all += 1
            return state.all
        }
        if all.isMultiple(of: 100_000) { progress(all) }
        return clear
    }

    func value(_ value: [UInt8], for context: EncryptionContext, as form: SealedForm) -> [UInt8]? {
        outdated(value, for: context, as: form).map { sealer.seal($0, for: context, as: form).bytes }
    }

    func entry(_ data: [UInt8], _ kind: String, of run: String) -> String? {
        guard let clear = outdated(Sealer.sealedPart(of: data) ?? data, for: .entry(kind, of: run), as: .text) else {
            return nil
        }
        return sealer.entry(Self.text(clear), kind, of: run, (try? JSONValue(bytes: clear)) ?? .null)
    }

    /// The last value of an entry of a journal or a stream, in a reply of XRANGE.
    func data(ofEntry entry: RedisReply, in part: ArchivedItem.Part, of run: String) -> [UInt8]? {
        guard let fields = entry.array?.last?.array, fields.count >= 4, let data = fields.last?.bytes else {
            return nil
        }
        if part == .journal { return self.entry(data, fields[1].text ?? "", of: run).map { Array($0.utf8) } }
        let isOutput: Bool = !data.starts(with: #"["v""#.utf8) && !data.starts(with: #"["g""#.utf8)
        return isOutput ? value(data, for: .stream(of: run), as: .text) : nil
    }

    func field(_ field: String, _ stored: [UInt8], ofRun run: String) -> [UInt8]? {
        if field == RunField.secrets.rawValue { return value(stored, for: .secrets, as: .text) }
        guard field.hasPrefix("\(RunField.Family.votes):"), let votes = (try? JSONValue(bytes: stored))?.texts else {
            return nil
        }
        let changed: [String: String] = votes.compactMapValues { entry(Array($0.utf8), "decided", of: run) }
        return changed.isEmpty ? nil : JSONValue(texts: votes.merging(changed) { $1 }).bytes
    }

    func field(_ field: String, _ stored: [UInt8], ofThread thread: String) -> [UInt8]? {
        if field == "memory" { return value(stored, for: .memory(ofThread: thread), as: .text) }
        guard field.utf8.starts(with: RunStore.readField.utf8) else { return nil }
        let key: String = Self.text(Array(field.utf8.dropFirst(RunStore.readField.utf8.count)))
        return outdated(Sealer.sealedPart(of: stored) ?? stored, for: .read(key), as: .text).map {
            Array(sealer.read(Self.text($0), key: key).utf8)
        }
    }

    /// See ``RunIndexScript``.
    func indexEntry(_ stored: [UInt8], of run: String) -> [UInt8]? {
        // The index cuts texts after some bytes, perhaps within a character.
        guard let before = (try? JSONValue(text: Self.text(stored)))?.object else { return nil }
        var entry: [String: JSONValue] = before
        for (sealed, names) in [("sealedTask", ["task"]), ("sealedFailure", ["reason", "place"])] {
            let texts: [String] = names.compactMap { before[$0]?.string }
            let old: [UInt8] = before[sealed]?.string.map { Array($0.utf8) } ?? JSONValue.texts(texts).bytes
            guard !texts.isEmpty, let new = value(old, for: .preview(of: run), as: .text) else { continue }
            entry[sealed] = .string(Self.text(new))
            for name in names { entry[name] = name == "place" ? nil : "" }
        }
        return entry == before ? nil : JSONValue.object(entry).bytes
    }

    /// The call of a job that starts a scheduled run, or reports a run to a webhook.
    func payload(_ stored: [UInt8]) -> [UInt8]? {
        guard var call = (try? JSONValue(bytes: stored))?.array, call.count == 4, var keywords = call[3].object else {
            return nil
        }
        if call[0].string == AgentRuns.startFunction, let request = keywords["request"] {
            let old: [UInt8] = request["sealed"]?.string.map { Array($0.utf8) } ?? request.bytes
            guard let new = value(old, for: .schedule, as: .text) else { return nil }
            keywords["request"] = ["sealed": .string(Self.text(new))]
        } else if call[0].string == WebhookDelivery.eventFunction,
            let data = (try? JSONValue(text: keywords["data"]?.string ?? ""))?.object, let run = data["run"]?.string
        {
            let kind: String = keywords["type"] == "run.asked" ? "asked" : "finished"
            let old: [UInt8] = data["sealed"]?.string.map { Array($0.utf8) } ?? JSONValue.object(data).bytes
            guard let new = value(old, for: .entry(kind, of: run), as: .text) else { return nil }
            var members: [String: JSONValue] = data.filter { ["run", "agent", "number", "approval"].contains($0.key) }
            members["sealed"] = .string(Self.text(new))
            keywords["data"] = .string(JSONValue.object(members).text)
        } else {
            return nil
        }
        call[3] = .object(keywords)
        return JSONValue.array(call).bytes
    }

    /// An entry of the cron table, whose member `fields` has the job's call as `data`.
    func cronEntry(_ stored: [UInt8]) -> [UInt8]? {
        guard var entry = (try? JSONValue(bytes: stored))?.object, var fields = entry["fields"]?.array,
            let place = fields.firstIndex(where: { $0[0] == "data" }),
            let new = payload(Array((fields[place][1]?.string ?? "").utf8))
        else { return nil }
        fields[place] = .texts(["data", Self.text(new)])
        entry["fields"] = .array(fields)
        return JSONValue.object(entry).bytes
    }

    private static func text(_ bytes: [UInt8]) -> String { String(decoding: bytes, as: UTF8.self) }
}

/// The same for the rows of the archive; see ``ArchivedItem``.
extension Resealer {
    package func head(_ packed: [UInt8], of kind: ArchiveKind) -> [UInt8]? {
        guard kind != .map, let before = (try? RedisReply(messagePack: packed))?.array, before.count >= 2,
            let name = before[0].text
        else { return nil }
        var head: [RedisReply] = before
        head[1] = Self.replacingValues(in: before[1]) {
            kind == .run ? field($0, $1, ofRun: name) : field($0, $1, ofThread: name)
        }
        if head.count == 4, let entry = indexEntry(head[2].bytes ?? [], of: name) { head[2] = .bytes(entry) }
        return head == before ? nil : RedisReply.array(head).messagePack
    }

    package func chunk(_ packed: [UInt8], _ part: ArchivedItem.Part, of name: String) -> [UInt8]? {
        guard let before = try? RedisReply(messagePack: packed) else { return nil }
        let after: RedisReply =
            switch part {
            case .sent: before
            case .files: Self.replacingValues(in: before) { value($1, for: .file(of: name), as: .binary) }
            case .values: Self.replacingValues(in: before) { value($1, for: .value($0, ofMap: name), as: .binary) }
            case .journal, .stream:
                .array(
                    (before.array ?? []).map { entry in
                        guard let new = data(ofEntry: entry, in: part, of: name), let both = entry.array,
                            let fields = both.last?.array
                        else { return entry }
                        return .array([both[0], .array(fields.dropLast() + [.bytes(new)])])
                    })
            }
        return after == before ? nil : after.messagePack
    }

    /// - Parameter list: Fields and values in turn.
    private static func replacingValues(in list: RedisReply, _ change: (String, [UInt8]) -> [UInt8]?) -> RedisReply {
        var pairs: [RedisReply] = list.array ?? []
        for place in stride(from: 0, to: pairs.count - 1, by: 2) {
            if let new = change(pairs[place].text ?? "", pairs[place + 1].bytes ?? []) {
                pairs[place + 1] = .bytes(new)
            }
        }
        return .array(pairs)
    }
}
