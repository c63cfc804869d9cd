import Foundation

/// Answers that end as if all were well, although the model has neither answered nor made its call.
enum UselessAnswer {
    /// How the families of open models begin a call. A server that does not know the family leaves it in the text.
    private static let callMarks: [String] = [
        "<tool_call>", "<function=", "invoke name=", "to=functions.", "[TOOL_CALLS]", "<|tool_call", "<|python_tag|>",
        "<｜tool▁call",
    ]

    /// Why the answer must not complete a run. Nil for a proper one.
    ///
    /// - Parameter isStrict: Whether a text that announces a call and has none is refused. LocalAI and LMDeploy
    ///   announce one with every answer, so that is worth only one more try.
    static func reason(_ response: ModelResponse, to request: ModelRequest, isStrict: Bool = true) -> String? {
        guard response.calls.isEmpty, !response.finishReason.isIncomplete else { return nil }
        let text: String = response.text?.trimmingCharacters(in: .whitespacesAndNewlines) ?? ""
        if WrittenThoughts.areAll(of: text) { return "it has only thoughts. Check the server's parser for thoughts" }
        // After the results of its calls, a model may have nothing more to say.
        if text.isEmpty, case .user? = request.messages.last {
            return "it has no text and no tool call. Check the server's context size and its parser for thoughts"
        }
        if request.tools.isEmpty || request.toolChoice == .none { return nil }
        let advice: String = "Check that the server's parser for tool calls fits the model"
        if let tool = calledTool(in: text, among: request.tools.map(\.name), mayBeJSON: request.output != nil) {
            return "it has a call of \(tool) as text. \(advice)"
        }
        guard response.finishReason == .toolCalls, text.isEmpty || isStrict else { return nil }
        return "it announces a tool call, and has none. \(advice)"
    }

    /// A text that ends with a sentence only mentions a call.
    ///
    /// - Parameter mayBeJSON: Whether the answer itself was asked for as JSON.
    private static func calledTool(in text: String, among tools: [String], mayBeJSON: Bool) -> String? {
        let isClosed: Bool = "}]>".contains(text.last ?? " ")
        if isClosed, let mark = callMarks.lazy.compactMap({ text.firstRange(of: $0) }).first {
            return tools.first { text[mark.upperBound...].contains($0) }
        }
        if mayBeJSON { return nil }
        // The marks of other families, or none at all, around JSON.
        let start: Regex<(Substring, Substring)> = /"name"\s*:\s*"([^"]+)"\s*,\s*"(?:arguments|parameters)"/
        if isClosed, let tool = text.matches(of: start).map({ String($0.1) }).first(where: tools.contains) {
            return tool
        }
        let bare: Substring = text.hasPrefix("```") ? text.drop { !$0.isNewline }.dropLast(3) : text[...]
        guard let json = try? JSONValue(text: String(bare)) else { return nil }
        let call: JSONValue = json[0] ?? json
        return (call["arguments"] ?? call["parameters"]) == nil ? nil : tools.first { $0 == call["name"]?.string }
    }
}
