/// The rules of a server of the Responses API, learned from its refusals.
struct ResponsesDialect: Sendable {
    /// Members that the server has refused. An answer can do without them.
    private(set) var unknown: Set<String> = []
    /// See ``OpenAIDialect/needsThoughts``.
    private(set) var needsThoughts: Bool = false

    /// Models without encrypted thoughts refuse to include them, and models that think any temperature but their own.
    ///
    /// - Returns: whether another request may be accepted.
    mutating func learn(status: Int, refusal: String) -> Bool {
        guard [400, 422].contains(status) else { return false }
        if !needsThoughts, OpenAIDialect.wantsThoughts(refusal) {
            needsThoughts = true
            return true
        }
        if refusal.contains("include") || refusal.lowercased().contains("encrypted content") {
            return unknown.insert("include").inserted
        }
        guard let name = ["parallel_tool_calls", "temperature"].first(where: refusal.contains) else { return false }
        return unknown.insert(name).inserted
    }
}
