import HoldfastAgents

/// Reads the answers of a real model, to record a script.
extension ModelReply {
    init(reading answer: Answer, api: ModelAPI) {
        self.init(id: "")
        // A stream names its calls by their index.
        var parts: [Int64: Call] = [:]
        for value in answer.values {
            switch api {
            case .chatCompletions: read(chat: value, &parts)
            case .responses: read(response: value["type"] == "response.completed" ? value["response"] : value)
            case .messages: read(message: value, &parts)
            }
        }
        calls += parts.sorted { $0.key < $1.key }.map(\.value)
        isFinal = calls.isEmpty
    }

    var turn: ScriptedModel.Turn {
        ScriptedModel.Turn(
            say: text ?? (calls.isEmpty ? "" : nil),
            calls: calls.map { .init($0.tool, (try? JSONValue(text: $0.arguments)) ?? [:]) })
    }

    private mutating func add(_ piece: JSONValue?) {
        if let piece = piece?.string, !piece.isEmpty { text = (text ?? "") + piece }
    }

    private mutating func read(chat value: JSONValue, _ parts: inout [Int64: Call]) {
        let choice: JSONValue? = value["choices"]?[0]
        let message: JSONValue? = choice?["message"] ?? choice?["delta"]
        add(message?["content"])
        for (place, part) in (message?["tool_calls"]?.array ?? []).enumerated() {
            let index: Int64 = part["index"]?.integer ?? Int64(place)
            var call: Call = parts[index] ?? Call(id: part["id"]?.string ?? "", tool: "", arguments: "")
            if call.tool.isEmpty { call.tool = part["function"]?["name"]?.string ?? "" }
            call.arguments += part["function"]?["arguments"]?.string ?? ""
            parts[index] = call
        }
    }

    private mutating func read(response: JSONValue?) {
        for item in response?["output"]?.array ?? [] {
            if item["type"] == "message" { for part in item["content"]?.array ?? [] { add(part["text"]) } }
            guard item["type"] == "function_call", let tool = item["name"]?.string else { continue }
            calls.append(
                Call(id: item["call_id"]?.string ?? "", tool: tool, arguments: item["arguments"]?.string ?? ""))
        }
    }

    private mutating func read(message value: JSONValue, _ parts: inout [Int64: Call]) {
        for block in value["content"]?.array ?? [] {
            add(block["text"])
            guard block["type"] == "tool_use", let tool = block["name"]?.string else { continue }
            calls.append(Call(id: block["id"]?.string ?? "", tool: tool, arguments: block["input"]?.text ?? ""))
        }
        guard let index = value["index"]?.integer else { return }
        if let block = value["content_block"], block["type"] == "tool_use" {
            parts[index] = Call(id: block["id"]?.string ?? "", tool: block["name"]?.string ?? "", arguments: "")
        }
        add(value["delta"]?["text"])
        parts[index]?.arguments += value["delta"]?["partial_json"]?.string ?? ""
    }
}
