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
            refusal.contains(/reasoning(_content|_details|\b)|thinking_blocks|extra_content/)
            && refusal.contains(/unsupported|not permitted|unknown|unrecognized/.ignoresCase())
        guard isInvalid || isUnknown else { return false }
        let hadExtras = dropExtras()
        return changeCallEchoes { _ in .none } || hadExtras
    }

    /// Leaves out what no server insists on: the items after the last call of an answer, and all but the text of an
    /// answer without calls. Some servers refuse their own items there.
    ///
    /// - Returns: whether the request has changed.
    mutating func dropExtras() -> Bool {
        let hadEchoes = !echoes.places(in: messages).isEmpty
        echoes = TextEchoes()
        return changeCallEchoes { echo in
            echo.object.map { .object($0.filter { $0.key != AnswerItems.trailing }) }
        } || hadEchoes
    }

    /// - Returns: whether the request has changed.
    mutating func changeCallEchoes(_ change: (JSONValue) -> JSONValue?) -> Bool {
        let before = messages
        messages = before.map { message in
            guard case .assistant(let text, var calls) = message else { return message }
            for index in calls.indices { calls[index].echo = calls[index].echo.flatMap(change) }
            return .assistant(text: text, calls: calls)
        }
        return messages != before
    }
}
