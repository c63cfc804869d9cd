/// The journal has only the beginning of a large result, so that pages and watchers stay quick. The whole entry is
/// stored beside the attachments, in the field `entry:NUMBER`.
extension RunStore {
    static let wholeEntryField: String = "entry:"

    /// The same entries with their whole results.
    package func completed(_ entries: [RunEntry], of run: String) async throws(RunError) -> [RunEntry] {
        var entries: [RunEntry] = entries
        for (index, entry) in entries.enumerated() where entry.omittedBytes != nil {
            let bytes: [UInt8]? = try await file("\(Self.wholeEntryField)\(entry.number)", of: run)
            guard let bytes, let json = try? JSONValue(bytes: bytes) else {
                throw .damaged("the result of the entry \(entry.number) is missing")
            }
            entries[index] = try RunEntry(number: entry.number, at: entry.at, kind: entry.event.kind, json: json)
        }
        return entries
    }
}

extension AgentRuns {
    /// A run's journal with the whole result of each step.
    package func wholeEntries(of run: String) async throws(RunError) -> [RunEntry] {
        let entries: [RunEntry] = try await entries(of: run)
        return try await store.holding(run).completed(entries, of: run)
    }
}

extension JournalEvent {
    /// The entry for the journal, and the whole entry if that is too large for it.
    var stored: (entry: String, whole: String) {
        let json: JSONValue = json
        let text: String = json.text
        guard text.utf8.count > RunJournal.largestResult, case .ended(_, .succeeded(let result), _) = event,
            var members = json.object
        else { return (text, "") }
        // A worker that knows no `begins` must stop, and not take a part for the result.
        (members["result"], members["type"]) = (nil, nil)
        (members["begins"], members["omitted"]) = (result.beginning, .integer(Int64(text.utf8.count)))
        return (JSONValue.object(members).text, text)
    }
}

extension JSONValue {
    /// A small object keeps its names, so that readers still find its parts.
    fileprivate var beginning: JSONValue {
        guard let members = object, members.count <= 16, members.keys.allSatisfy({ $0.utf8.count <= 200 }) else {
            return shortened
        }
        return .object(members.mapValues(\.shortened))
    }

    private var shortened: JSONValue {
        // So many elements are too long already, and begin in the same way.
        let whole: String = string ?? array.map { JSONValue.array(Array($0.prefix(2001))).text } ?? text
        return whole.utf8.count <= 4000 ? self : .string(String(whole.unicodeScalars.prefix(2000)) + "…")
    }
}
