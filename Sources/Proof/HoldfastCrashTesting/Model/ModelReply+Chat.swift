import HoldfastAgents

/// OpenAI's chat completions.
extension ModelReply {
    private static let chatUsage: JSONValue = ["prompt_tokens": 10, "completion_tokens": 10, "total_tokens": 20]

    private var finishReason: JSONValue { calls.isEmpty ? "stop" : "tool_calls" }

    func chatCompletion(model: JSONValue) -> JSONValue {
        var message: JSONValue = ["role": "assistant", "content": text.map(JSONValue.string) ?? .null]
        if !calls.isEmpty {
            message = message.with(["tool_calls": .array(calls.map { Self.toolCall($0, arguments: $0.arguments) })])
        }
        let choice: JSONValue = ["index": 0, "message": message, "finish_reason": finishReason]
        return envelope("chat.completion", model, choices: [choice]).with(["usage": Self.chatUsage])
    }

    func chatChunks(model: JSONValue, hasUsage: Bool) -> [JSONValue] {
        var deltas: [JSONValue] = [["role": "assistant"]]
        for piece in text.map(Self.pieces) ?? [] { deltas.append(["content": piece]) }
        for (index, call) in calls.enumerated() {
            let place: JSONValue = .integer(Int64(index))
            deltas.append(["tool_calls": [Self.toolCall(call, arguments: "").with(["index": place])]])
            for piece in Self.pieces(call.arguments) {
                let part: JSONValue = ["index": place, "function": ["arguments": piece]]
                deltas.append(["tool_calls": [part]])
            }
        }
        var choices: [JSONValue] = deltas.map { ["index": 0, "delta": $0, "finish_reason": .null] }
        choices.append(["index": 0, "delta": [:], "finish_reason": finishReason])
        let usage: JSONValue = envelope("chat.completion.chunk", model, choices: []).with(["usage": Self.chatUsage])
        return choices.map { envelope("chat.completion.chunk", model, choices: [$0]) } + (hasUsage ? [usage] : [])
    }

    private func envelope(_ kind: JSONValue, _ model: JSONValue, choices: [JSONValue]) -> JSONValue {
        ["id": .string("chatcmpl-\(id)"), "object": kind, "created": 1, "model": model, "choices": .array(choices)]
    }

    private static func toolCall(_ call: Call, arguments: String) -> JSONValue {
        let function: JSONValue = ["name": .string(call.tool), "arguments": .string(arguments)]
        return ["id": .string(call.id), "type": "function", "function": function]
    }
}
