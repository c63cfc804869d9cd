import HoldfastAgents

extension CrashFile.Model {
    /// Programs also ask for titles, routes and grades, which are no turns of the task.
    ///
    /// - Parameter needsTools: Whether the task begins with a call.
    /// - Returns: nil for a request about the task.
    func sideReply(to conversation: Conversation, needsTools: Bool, id: @autoclosure () -> String)
        throws(Conversation.Refusal) -> ModelReply?
    {
        // Frameworks may ask for structured output by offering its schema as the only tool.
        if conversation.tools.count == 1, let answer = answers[conversation.tools[0]] {
            let call: ModelReply.Call = .init(id: "call_\(id())", tool: conversation.tools[0], arguments: answer.text)
            return ModelReply(id: id(), calls: [call])
        }
        guard conversation.tools.isEmpty else { return nil }
        if let answer = conversation.schema.flatMap({ answers[$0] }) { return ModelReply(id: id(), text: answer.text) }
        guard conversation.calls.isEmpty, needsTools else { return nil }
        if let schema = conversation.schema {
            throw Conversation.Refusal(reason: "the program asks for JSON that fits \(schema); \(advice(for: schema))")
        }
        return ModelReply(id: id(), text: answers["text"]?.plain ?? "Done.")
    }
}

extension Conversation {
    func requireOffer(of tool: String) throws(Refusal) {
        if tools.contains(tool) { return }
        let offered: String = tools.isEmpty ? "none" : tools.joined(separator: ", ")
        let hint: String = tools.count == 1 ? ". If that is a schema, \(advice(for: offered))" : ""
        throw Refusal(reason: "the script calls \(tool), but the program offers \(offered)\(hint)")
    }
}

private func advice(for schema: String) -> String {
    "give the answer under 'model' in the crash file: answers: {\(schema): {FIELD: VALUE}}"
}
