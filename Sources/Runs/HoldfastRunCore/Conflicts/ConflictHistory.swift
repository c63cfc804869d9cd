/// The conflicts that calls have had with tagged reads, and what people have said about them. An identical later call
/// goes on from there. It follows from the journal.
struct ConflictHistory: Sendable {
    /// The facts about one call and the identical ones before it. Reads are known by their ``NameRead/source``.
    struct Record: Sendable, Hashable {
        var author = Author.root
        /// How often each read has stopped the call.
        var stops: [String: Int] = [:]
        var wasApproved = false
        /// The reads that have changed since the first approval, each with its new result in words.
        var changes: [String: String] = [:]
        /// While this is not empty, the call has an approval that outlasts the changes of these reads.
        var approvedDespite: Set<String> = []
        /// The reads without which an operator lets the call go on.
        var waived: Set<String> = []
        /// Those of them that count for no later call either, once this one has succeeded.
        var ended: Set<String> = []

        mutating func approve(_ question: RunQuestion, with arguments: JSONValue?) {
            if let waiver = question.control?.reads {
                waived.formUnion(waiver.sources)
                if waiver.endsReads { ended.formUnion(waiver.sources) }
            } else if question.isForUser {
                wasApproved = true
                approvedDespite = Set(question.standsDespite)
            }
            // The model would repeat its own arguments, which this person has not approved.
            if let arguments, arguments != question.arguments { approvedDespite = [] }
        }

        fileprivate mutating func add(_ conflict: Conflict) {
            let sources = Set(conflict.taggedSources)
            for source in sources { stops[source, default: 0] += 1 }
            if wasApproved { changes.merge(conflict.changes) { $1 } }
            if sources.isEmpty || !sources.isSubset(of: approvedDespite) { approvedDespite = [] }
        }
    }

    private var records: [JSONValue: Record] = [:]

    /// The record with which a new call begins. An approval or a waiver goes to one call, and only of the same author.
    mutating func take(for call: ToolCall, by author: Author) -> Record {
        guard !records.isEmpty, let record = records[Self.key(of: call)] else { return Record(author: author) }
        let counts = Record(author: author, stops: record.stops)
        // A supervisor can get the new results that its subagents could not, so it needs no operator yet.
        guard record.author == author else { return author.contains(record.author) ? Record(author: author) : counts }
        records[Self.key(of: call)] = counts
        return record
    }

    mutating func add(ended call: CallTable.Call) {
        if let conflict = call.refusal, var record = call.history {
            record.add(conflict)
            if !record.stops.isEmpty { records[Self.key(of: call.wanted)] = record }
        } else if !records.isEmpty, !call.hasFailedUndecided {
            records[Self.key(of: call.wanted)] = nil
        }
    }

    private static func key(of call: ToolCall) -> JSONValue {
        [.string(call.tool), (try? JSONValue(text: call.arguments)) ?? .string(call.arguments)]
    }
}
