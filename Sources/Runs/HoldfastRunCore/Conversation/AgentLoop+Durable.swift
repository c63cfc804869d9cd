/// What only durable runs need of the loop.
extension AgentLoop {
    /// Begins with these messages.
    mutating func open(with messages: [Message]) -> Action {
        self.messages = messages
        return start()
    }

    /// Adds what people said since the last answer.
    mutating func hear(_ texts: [String]) { messages += texts.map { .user($0) } }

    /// Removes messages from the conversation.
    mutating func forget(_ first: Int, _ count: Int) { messages.removeSubrange(first..<first + count) }

    /// Continues after an answer that had ended the loop.
    mutating func resume() { phase = .asking }

    /// Allows an ended run this many more turns.
    mutating func extend(turns: Int) {
        limits.turns = steps.count + max(1, turns)
        limits.toolCalls = max(limits.toolCalls, callCount + AgentLimits().toolCalls)
        failedTurns = 0
    }

    /// Gives every call a result that has none: models refuse a conversation in which one is missing.
    /// - Parameter reason: Makes it from the index of the call.
    mutating func close(_ reason: (Int) -> String) {
        // Not all servers give the calls of different answers different ids.
        let results = messages[(messages.lastIndex(where: \.isAssistant) ?? 0)...]
        let answered = Set(results.compactMap { if case .tool(let id, _) = $0 { id } else { nil } })
        for (index, call) in (steps.last?.response.calls ?? []).enumerated() where !answered.contains(call.id) {
            messages.append(.tool(callID: call.id, content: reason(index)))
        }
    }
}
