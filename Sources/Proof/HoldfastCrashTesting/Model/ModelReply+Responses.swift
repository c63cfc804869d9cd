import HoldfastAgents

/// OpenAI's Responses API.
extension ModelReply {
    var responseID: String { "resp_\(id)" }

    var outputItems: [JSONValue] {
        let message: JSONValue? = text.map { text in
            let part: JSONValue = ["type": "output_text", "text": .string(text), "annotations": []]
            return ["type": "message", "id": .string("msg_\(id)"), "role": "assistant", "content": [part]]
        }
        let functions: [JSONValue] = calls.map { call in
            [
                "type": "function_call", "id": .string("fc_\(call.id)"), "call_id": .string(call.id),
                "name": .string(call.tool), "arguments": .string(call.arguments),
            ]
        }
        return ((message.map { [$0] } ?? []) + functions).map { $0.with(["status": "completed"]) }
    }

    func response(model: JSONValue) -> JSONValue {
        let usage: JSONValue = [
            "input_tokens": 10, "output_tokens": 10, "total_tokens": 20,
            "input_tokens_details": ["cached_tokens": 0, "cache_write_tokens": 0],
            "output_tokens_details": ["reasoning_tokens": 0],
        ]
        return [
            "id": .string(responseID), "object": "response", "created_at": 1, "model": model, "status": "completed",
            "output": .array(outputItems), "parallel_tool_calls": true, "tool_choice": "auto", "tools": [],
            "usage": usage,
        ]
    }

    func responseEvents(model: JSONValue) -> [JSONValue] {
        let whole: JSONValue = response(model: model)
        let begun: JSONValue = whole.with(["status": "in_progress", "output": [], "usage": .null])
        var events: [JSONValue] = [["type": "response.created", "response": begun]]
        for (index, item) in outputItems.enumerated() {
            events += Self.events(of: item).map { $0.with(["output_index": .integer(Int64(index))]) }
        }
        events.append(["type": "response.completed", "response": whole])
        return events.enumerated().map { $1.with(["sequence_number": .integer(Int64($0))]) }
    }

    private static func events(of item: JSONValue) -> [JSONValue] {
        var place: JSONValue = ["item_id": item["id"] ?? .null]
        var inner: [[String: JSONValue]]
        let empty: JSONValue
        if let part = item["content"]?[0], let text = part["text"]?.string {
            empty = item.with(["content": []])
            place = place.with(["content_index": 0])
            inner = [["type": "response.content_part.added", "part": part.with(["text": ""])]]
            for piece in pieces(text) {
                inner.append(["type": "response.output_text.delta", "delta": piece, "logprobs": []])
            }
            inner.append(["type": "response.output_text.done", "text": .string(text), "logprobs": []])
            inner.append(["type": "response.content_part.done", "part": part])
        } else {
            let arguments: String = item["arguments"]?.string ?? ""
            empty = item.with(["arguments": ""])
            inner = pieces(arguments).map { ["type": "response.function_call_arguments.delta", "delta": $0] }
            inner.append([
                "type": "response.function_call_arguments.done", "arguments": .string(arguments),
                "name": item["name"] ?? .null,
            ])
        }
        let added: JSONValue = ["type": "response.output_item.added", "item": empty.with(["status": "in_progress"])]
        let done: JSONValue = ["type": "response.output_item.done", "item": item]
        return [added] + inner.map(place.with) + [done]
    }
}
