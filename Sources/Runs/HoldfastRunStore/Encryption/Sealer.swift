package import HoldfastCrypto
package import HoldfastRedis

/// Gives users' data the form in which they are stored. Without keys, that is the clear form.
///
/// An encrypted entry of a journal is a JSON object that begins with the member `sealed`. Its other members are the
/// few that scripts must read.
package struct Sealer: Sendable {
    /// The bytes of an input or of a reason that lists show.
    private static let previewBytes: Int = 500
    private static let entryStart: [UInt8] = Array(#"{"sealed":""#.utf8)

    package let ring: KeyRing?

    /// For ``StoreCipher/guardLua(key:)``.
    package var keyIDs: RedisArgument { RedisArgument(ring?.ids.joined(separator: " ") ?? "") }

    package func seal(_ bytes: [UInt8], for context: EncryptionContext, as form: SealedForm) -> RedisArgument {
        RedisArgument(ring?.seal(bytes, for: context, as: form) ?? bytes)
    }

    /// An empty text stays empty, because scripts take it for none.
    func seal(text: String, for context: EncryptionContext, as form: SealedForm) -> RedisArgument {
        text.isEmpty ? "" : seal(Array(text.utf8), for: context, as: form)
    }

    /// - Parameter local: What ``StoreCipher/localKey(for:)`` has returned for these secrets.
    func secrets(_ secrets: [String: String], local: KeyRing?) -> RedisArgument {
        guard !secrets.isEmpty, let ring = ring ?? local else { return "" }
        return RedisArgument(ring.seal(JSONValue(texts: secrets).bytes, for: .secrets, as: .text))
    }

    /// The pairs of a digest and a file for ``RunStore/attachmentLua``.
    func attachments(_ files: [ModelAttachment], of run: String) -> [RedisArgument] {
        files.flatMap { [RedisArgument($0.id), seal($0.bytes, for: .file(of: run), as: .binary)] }
    }

    package func entry(_ event: RunEvent, details: CallDetails? = nil, of run: String) -> RedisArgument {
        let json: JSONValue = JournalEvent(event, details: details).json
        return RedisArgument(entry(json.text, event.kind, of: run, json))
    }

    /// - Parameter json: The same data as `text`. Only a few kinds need it.
    func entry(_ text: String, _ kind: String, of run: String, _ json: @autoclosure () -> JSONValue) -> String {
        guard let ring else { return text }
        let sealed: String = ring.sealedText(Array(text.utf8), for: .entry(kind, of: run))
        let members: [String: JSONValue] =
            switch kind {
            case "created": membersOfRequest(json(), run, ring)
            case "finished": membersOfEnd(json(), run, ring)
            case "asked": ["expires": json()["expires"] ?? .null]
            case "carried": ["reads": .object(reads(json()["reads"]?.texts ?? [:]))]
            default: [:]
            }
        let rest: String = members.isEmpty ? "}" : "," + JSONValue.object(members).text.dropFirst()
        return "{\"sealed\":\"\(sealed)\"\(rest)"
    }

    /// The request of a schedule, as its job has it.
    func schedule(_ request: JSONValue) -> JSONValue {
        ring.map { ["sealed": .string($0.sealedText(request.bytes, for: .schedule))] } ?? request
    }

    /// The form that ``RunChain/startLua`` reads.
    func successor(_ successor: Successor) -> JSONValue {
        let json: JSONValue = successor.json
        guard ring != nil, var members = json.object else { return json }
        members["entries"] = .array(
            (json["entries"]?.array ?? []).map { pair in
                let kind: String = pair[0]?.string ?? ""
                let text: String = pair[1]?.string ?? ""
                return .texts([kind, entry(text, kind, of: successor.id, (try? JSONValue(text: text)) ?? .null)])
            })
        return .object(members)
    }

    /// - Returns: nil if the entry is in clear.
    static func sealedPart(of data: [UInt8]) -> [UInt8]? {
        guard data.starts(with: entryStart) else { return nil }
        let rest: ArraySlice<UInt8> = data[entryStart.count...]
        return Array(rest.prefix(rest.length(before: "\"")))
    }

    func mark(_ mark: EntryMark) -> JSONValue {
        guard case .carriesReads(let replacing, let tagged?) = mark else { return mark.json }
        return EntryMark.carriesReads(replacing: replacing, tagged: read(tagged, key: ReadSet.tagKey)).json
    }

    /// What a thread keeps of a name that its runs have read. The store sorts these by their time.
    func read(_ text: String, key: String) -> String {
        guard let ring else { return text }
        let time: Int64 = (try? JSONValue(text: text))?["at"]?.integer ?? 0
        return "{\"sealed\":\"\(ring.sealedText(Array(text.utf8), for: .read(key)))\",\"at\":\(time)}"
    }

    private func reads(_ texts: [String: String]) -> [String: JSONValue] {
        Dictionary(uniqueKeysWithValues: texts.map { ($0.key, .string(read($0.value, key: $0.key))) })
    }

    /// See `describe` of ``RunIndexScript``.
    private func membersOfRequest(_ request: JSONValue, _ run: String, _ ring: KeyRing) -> [String: JSONValue] {
        var members: [String: JSONValue] = ["preview": Self.preview(task: request["input"]?.string ?? "", run, ring)]
        for name in ["startedBy", "startedIn", "labels", "context"] { members[name] = request[name] }
        members["settings"] = request["settings"]?["agent_file"]?["price"].map { ["agent_file": ["price": $0]] }
        return members
    }

    /// See `sync` of ``RunIndexScript``, which computes the key of a failure in the same way from clear data.
    private func membersOfEnd(_ end: JSONValue, _ run: String, _ ring: KeyRing) -> [String: JSONValue] {
        guard end["status"]?.string != RunStatus.completed.rawValue else { return [:] }
        let reason: String = Self.beginning(end["reason"]?.string ?? "")
        let place: String? = end["raised"]?["places"]?[0]?.string
        let words: String =
            place.map { "\(end["raised"]?["name"]?.string ?? "") \($0)" }
            ?? reason.split { !$0.isLetter && !$0.isNumber }.map { $0.contains(where: \.isNumber) ? "#" : $0 }
            .joined(separator: " ")
        return [
            "preview": Self.preview(reason: reason, place: place, run, ring),
            "failure": .string(String(RunNames.digest(words).prefix(16))), "decided": .bool(end["decided"] == true),
        ]
    }

    private static func preview(task: String, _ run: String, _ ring: KeyRing) -> JSONValue {
        .string(ring.sealedText(JSONValue.texts([beginning(task)]).bytes, for: .preview(of: run)))
    }

    private static func preview(reason: String, place: String?, _ run: String, _ ring: KeyRing) -> JSONValue {
        .string(ring.sealedText(JSONValue.texts([reason, place].compactMap(\.self)).bytes, for: .preview(of: run)))
    }

    private static func beginning(_ text: String) -> String {
        String(decoding: text.utf8.prefix(previewBytes), as: UTF8.self)
    }
}
