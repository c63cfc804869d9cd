extension ModelRequest {
    /// Leaves out the signed and encrypted thoughts of earlier answers, if a server has refused them.
    ///
    /// Anthropic binds a thought to all that came before it, which changes when a thread forgets old runs. OpenAI and
    /// Azure bind it to the account or the region. Groq and Cerebras do not know the members that other servers want
    /// back, which matters behind a gateway and after a change of the model.
    ///
    /// - Returns: whether the request has changed.
    mutating func dropThoughts(after refusal: String) -> Bool {
        // Not Gemini's signatures: it refuses calls without them too.
        let isInvalid: Bool = refusal.contains(/thinking.? block|encrypted.content/.ignoresCase())
        let isUnknown: Bool =
            refusal.contains(/reasoning_content|reasoning_details|thinking_blocks|extra_content/)
            && refusal.contains(/unsupported|not permitted|unknown|unrecognized/.ignoresCase())
        guard isInvalid || isUnknown else { return false }
        let before: [Message] = messages
        messages = before.map { message in
            guard case .assistant(let text, let calls) = message else { return message }
            return .assistant(
                text: text, calls: calls.map { ToolCall(id: $0.id, tool: $0.tool, arguments: $0.arguments) })
        }
        return messages != before
    }
}
