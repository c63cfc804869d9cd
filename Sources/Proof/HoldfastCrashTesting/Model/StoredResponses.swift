import HoldfastAgents

/// What the Responses API remembers between requests, for programs that send only what is new.
struct StoredResponses: Sendable {
    private var histories: [String: [JSONValue]] = [:]
    private var items: [String: JSONValue] = [:]

    /// The request with its whole history in `input`.
    func completing(_ request: JSONValue) throws(Conversation.Refusal) -> JSONValue {
        if let conversation = request["conversation"], conversation != .null {
            throw Conversation.Refusal(reason: "the stand-in keeps no conversations; use previous_response_id")
        }
        var history: [JSONValue] = []
        if let id = request["previous_response_id"]?.string {
            guard let known = histories[id] else { throw Conversation.Refusal(reason: "there is no response \(id)") }
            history = known
        }
        if let text = request["input"]?.string { history.append(["role": "user", "content": .string(text)]) }
        for item in request["input"]?.array ?? [] {
            history.append(item["type"] == "item_reference" ? items[item["id"]?.string ?? ""] ?? item : item)
        }
        return request.with(["input": .array(history)])
    }

    /// - Parameter request: A result of ``completing(_:)``.
    mutating func store(_ reply: ModelReply, to request: JSONValue) {
        histories[reply.responseID] = (request["input"]?.array ?? []) + reply.outputItems
        for item in reply.outputItems { items[item["id"]?.string ?? ""] = item }
    }
}
