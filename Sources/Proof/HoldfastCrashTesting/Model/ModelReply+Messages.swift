import HoldfastAgents

/// Anthropic's Messages.
extension ModelReply {
    private var stopReason: JSONValue { calls.isEmpty ? "end_turn" : "tool_use" }

    func message(model: JSONValue) -> JSONValue {
        var blocks: [JSONValue] = []
        if let text { blocks.append(["type": "text", "text": .string(text)]) }
        blocks += calls.map { Self.toolUse($0, input: (try? JSONValue(text: $0.arguments)) ?? [:]) }
        return [
            "id": .string("msg_\(id)"), "type": "message", "role": "assistant", "model": model,
            "content": .array(blocks), "stop_reason": stopReason, "stop_sequence": .null,
            "usage": ["input_tokens": 10, "output_tokens": 10],
        ]
    }

    func messageEvents(model: JSONValue) -> [JSONValue] {
        var blocks: [(start: JSONValue, deltas: [JSONValue])] = []
        if let text {
            let deltas: [JSONValue] = Self.pieces(text).map { ["type": "text_delta", "text": $0] }
            blocks.append((["type": "text", "text": ""], deltas))
        }
        for call in calls {
            let pieces: [JSONValue] = Self.pieces(call.arguments)
            blocks.append(
                (Self.toolUse(call, input: [:]), pieces.map { ["type": "input_json_delta", "partial_json": $0] }))
        }
        let begun: JSONValue = message(model: model).with(["content": [], "stop_reason": .null])
        var events: [JSONValue] = [["type": "message_start", "message": begun]]
        for (index, block) in blocks.enumerated() {
            let place: JSONValue = .integer(Int64(index))
            events.append(["type": "content_block_start", "index": place, "content_block": block.start])
            for delta in block.deltas {
                events.append(["type": "content_block_delta", "index": place, "delta": delta])
            }
            events.append(["type": "content_block_stop", "index": place])
        }
        let end: JSONValue = ["stop_reason": stopReason, "stop_sequence": .null]
        events.append(["type": "message_delta", "delta": end, "usage": ["output_tokens": 10]])
        events.append(["type": "message_stop"])
        return events
    }

    private static func toolUse(_ call: Call, input: JSONValue) -> JSONValue {
        ["type": "tool_use", "id": .string(call.id), "name": .string(call.tool), "input": input]
    }
}
