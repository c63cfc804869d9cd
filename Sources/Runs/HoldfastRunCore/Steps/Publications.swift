/// What a run has told others: the values that it has published, and its replies. It follows from the journal.
///
/// The marks of the entries let the store note where readers find these; see `RunScripts.append`.
package struct Publications: Sendable {
    private static let mostNames: Int = 100

    /// The newest value of each name, also of the runs that this one continues or copies.
    package private(set) var values: [String: JSONValue] = [:]
    /// Whether each request that the run has received has its reply.
    private var requests: [String: Bool] = [:]

    init() {}

    package init(_ request: RunRequest) {
        values = request.published
        for call in (request.steps ?? []).joined() { add(call) }
    }

    /// For the end of a run that continues as a new one, where no code can reply to these any more.
    package var marksOfOpenRequests: [EntryMark] {
        requests.filter { !$0.value }.keys.sorted().map(EntryMark.repliesTo)
    }

    mutating func add(_ call: CallTable.Call) {
        guard case .succeeded(let result)? = call.outcome else { return }
        if let name = call.wanted.publishedName { values[name] = result }
        if let request = call.wanted.repliedRequest { requests[request] = true }
        if call.wanted.leavesReplyToCode, let request = result["request"]?.string { requests[request] = false }
    }

    /// Why a step that has not ended must fail; nil if it may be made.
    package func mistake(of call: ToolCall) -> String? {
        if let name = call.publishedName, values[name] == nil, values.count >= Self.mostNames {
            return "a run publishes at most \(Self.mostNames) names: put several values under one name"
        }
        guard let request = call.repliedRequest else { return nil }
        return requests[request].map { $0 ? "the request has a reply already" : nil }
            ?? "this run has not received the request"
    }

    /// The mark for the end of a step. Nil if it tells others nothing.
    package static func mark(of call: ToolCall, result: JSONValue) -> EntryMark? {
        if let name = call.publishedName { return .publishes(name) }
        let isAcknowledged: Bool = !call.awaitedEvents.isEmpty && !call.leavesReplyToCode
        return (isAcknowledged ? result["request"]?.string : call.repliedRequest).map(EntryMark.repliesTo)
    }
}
