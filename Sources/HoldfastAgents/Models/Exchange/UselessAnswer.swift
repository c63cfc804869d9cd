import Foundation

/// Answers that end as if all were well, although the model has neither answered nor made its call.
enum UselessAnswer {
    /// Why the answer must not complete a run. Nil for a proper one.
    static func reason(_ response: ModelResponse, to request: ModelRequest) -> String? {
        guard response.calls.isEmpty, !response.finishReason.isIncomplete else { return nil }
        let text: String = response.text?.trimmingCharacters(in: .whitespacesAndNewlines) ?? ""
        // After the results of its calls, a model may have nothing more to say.
        if text.isEmpty, case .user? = request.messages.last {
            return "it has no text and no tool call. Check the server's context size and its parser for thoughts"
        }
        guard request.toolChoice != .none, text.hasSuffix("</tool_call>") || text.hasSuffix("</function>"),
            let tool = request.tools.first(where: {
                text.contains("<function=\($0.name)") || text.contains("\"\($0.name)\"")
                    || text.contains("<tool_call>\($0.name)")
            })
        else { return nil }
        return "it has a call of \(tool.name) as text. Check that the server's parser for tool calls fits the model"
    }
}
