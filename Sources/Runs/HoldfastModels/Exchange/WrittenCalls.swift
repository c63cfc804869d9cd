import Foundation

/// Calls that a server hands on as the model wrote them, as text: `<tool_call>{"name": …, "arguments": …}</tool_call>`.
///
/// Many open models write so. A server that does not know its model's form leaves it in the answer, and a run would end
/// there.
enum WrittenCalls {
    private static let (opening, closing) = ("<tool_call>", "</tool_call>")

    /// Qwen and Gemma sometimes write a call into their thoughts, where servers do not look for one.
    static func isInThoughts(_ thoughts: String, text: String?) -> Bool {
        (text ?? "").allSatisfy(\.isWhitespace)
            && [closing, "<tool_call|>"].contains { thoughts.suffix(40).contains($0) }
    }

    /// The answer with these calls. Only offered tools count, and only if nothing follows the calls: a model may write
    /// about this form.
    static func found(in response: ModelResponse, _ request: ModelRequest) -> ModelResponse {
        guard response.calls.isEmpty, !response.finishReason.isIncomplete, request.toolChoice != .none,
            let text = response.text, let start = text.firstRange(of: opening)?.lowerBound
        else { return response }
        var calls: [ToolCall] = []
        var rest = text[start...]
        while !rest.isEmpty {
            guard rest.hasPrefix(opening), let end = rest.firstRange(of: closing),
                let json = try? JSONValue(text: String(rest[..<end.lowerBound].dropFirst(opening.count))),
                let name = json["name"]?.string, request.tools.contains(where: { $0.name == name })
            else { return response }
            // Other members may be arguments that the model has put beside the name.
            guard
                let given = json["arguments"] ?? json["parameters"] ?? (json.object?.count == 1 ? .object([:]) : .none)
            else { return response }
            calls.append(ToolCall(id: "call_\(calls.count)", tool: name, arguments: given.string ?? given.text))
            rest = rest[end.upperBound...].drop(while: \.isWhitespace)
        }
        var response = response
        let before = text[..<start].trimmingCharacters(in: .whitespacesAndNewlines)
        response.text = before.isEmpty ? nil : before
        response.calls = calls
        response.finishReason = .toolCalls
        return response
    }
}
