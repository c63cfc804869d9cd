extension ModelRequest {
    /// Leaves out the signed and encrypted thoughts of earlier answers, if a server has refused them.
    ///
    /// Anthropic binds a thought to all that came before it, which changes when a thread forgets old runs. OpenAI and
    /// Azure bind it to the account or the region.
    ///
    /// - Returns: whether the request has changed.
    mutating func dropThoughts(after refusal: String) -> Bool {
        guard refusal.contains(/invalid .?signature.? in .?thinking|encrypted content.* could not be/.ignoresCase())
        else { return false }
        let before: [Message] = messages
        messages = before.map { message in
            guard case .assistant(let text, let calls) = message else { return message }
            return .assistant(
                text: text, calls: calls.map { ToolCall(id: $0.id, tool: $0.tool, arguments: $0.arguments) })
        }
        return messages != before
    }
}
