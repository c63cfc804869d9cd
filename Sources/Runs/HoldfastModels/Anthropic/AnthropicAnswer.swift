/// Reads answers of Anthropic's Messages API.
struct AnthropicAnswer: AnswerAssembler {
    static let api = "anthropic"

    /// The model that is asked.
    let model: String
    /// The blocks of a streamed answer, by their index.
    private var blocks: [Int64: Block] = [:]
    /// Some gateways give an index to several blocks. These are all but the last.
    private var earlier: [Int64: [JSONValue]] = [:]
    /// Text that a gateway has sent under the index of another kind of block.
    private var strayText: String = ""
    private var start: AnswerStart = AnswerStart()
    private var stop: [String: JSONValue] = [:]
    private var usage: [String: JSONValue] = [:]
    private var isDone = false
    private var fresh = ""

    private struct Block {
        var members: StreamedMembers
        /// The arguments of a call arrive in pieces of JSON.
        var input = ""
        let isText: Bool

        init(_ start: [String: JSONValue]) { (members, isText) = (StreamedMembers(start), start["type"] == "text") }

        var json: JSONValue {
            guard !input.isEmpty else { return .object(members.joined) }
            let block = JSONValue.object(members.joined)
            guard let value = try? JSONValue(exactly: input) else { return block.adding(["input": .string(input)]) }
            return AnthropicAnswer.spelled(block.adding(["input": value]), as: JSONSource(input))
        }
    }

    init(model: String) { self.model = model }

    mutating func takeText() -> String? {
        defer { fresh = "" }
        return fresh.isEmpty ? nil : fresh
    }

    mutating func feed(_ data: String) throws(ModelError) -> Bool {
        // Gateways close the stream as that of chat completions, or without its last event.
        if data == "[DONE]" { return true }
        let event = try AnswerText.json(data)
        switch event["type"]?.string {
        case "message_start":
            try start.note(event["message"]?["id"], hasContent: !blocks.isEmpty)
            count(event["message"]?["usage"])
            // An answer that a tool of the server has written is complete from its start.
            for (index, block) in (event["message"]?["content"]?.array ?? []).enumerated()
            where event["message"]?["stop_reason"]?.string != nil {
                blocks[Int64(index)] = Block(block.object ?? [:])
                stop["stop_reason"] = event["message"]?["stop_reason"]
            }
        case "content_block_start":
            guard let index = event["index"]?.integer, let block = event["content_block"]?.object else {
                throw .malformedAnswer("a block has no index or no content")
            }
            if let old = blocks[index]?.json, (old["id"]?.string ?? "").isEmpty || old["id"] != block["id"] {
                earlier[index, default: []].append(old)
            }
            blocks[index] = Block(block)
        case "content_block_delta": try add(event["delta"], to: event["index"]?.integer)
        case "message_delta":
            stop.merge((event["delta"]?.object ?? [:]).filter { $0.value != .null }) { _, new in new }
            count(event["usage"])
        case "message_stop":
            isDone = true
            return true
        case "error": throw Self.failure(event["error"])
        default: if ReportedError(event["error"]) != nil { throw Self.failure(event["error"]) }
        }
        return false
    }

    private mutating func add(_ delta: JSONValue?, to index: Int64?) throws(ModelError) {
        // Ollama sometimes leaves out the start of a text.
        if let index, blocks[index] == nil, delta?["type"] == "text_delta" {
            blocks[index] = Block(["type": "text"])
        }
        // The block is taken out, so that it grows without being copied.
        guard let index, var block = blocks.removeValue(forKey: index) else {
            throw .malformedAnswer("a piece belongs to no block")
        }
        switch delta?["type"]?.string {
        case "text_delta":
            if block.isText {
                block.members.append(delta?["text"], to: "text")
            } else {
                strayText += delta?["text"]?.string ?? ""
            }
            fresh += delta?["text"]?.string ?? ""
        case "thinking_delta": block.members.append(delta?["thinking"], to: "thinking")
        case "signature_delta": block.members.replace("signature", with: delta?["signature"])
        case "citations_delta": block.members.append(delta?["citation"].map { [$0] }, to: "citations")
        case "compaction_delta":
            for (name, piece) in delta?.object ?? [:] where name != "type" { block.members.append(piece, to: name) }
        case "input_json_delta": block.input += delta?["partial_json"]?.string ?? ""
        default: break
        }
        blocks[index] = block
    }

    /// The counts of an event are totals. Gateways repeat those of the input as zeros.
    private mutating func count(_ counts: JSONValue?) {
        let given: [String: JSONValue] = (counts?.object ?? [:]).filter { $0.value != .null }
        let hasInput: Bool = given.contains { $0.key.hasSuffix("input_tokens") && $0.value != 0 }
        usage.merge(given.filter { hasInput || $0.value != 0 }) { _, new in new }
    }

    func response() throws(ModelError) -> ModelResponse {
        guard isDone || stop["stop_reason"] != nil else { throw .endedEarly }
        let content = blocks.sorted { $0.key < $1.key }.flatMap { (earlier[$0.key] ?? []) + [$0.value.json] }
        let stray: [JSONValue] = strayText.isEmpty ? [] : [["type": "text", "text": .string(strayText)]]
        return try response(content + stray, stop, usage)
    }

    func response(_ whole: [UInt8]) throws(ModelError) -> ModelResponse {
        let root = try AnswerText.json(whole)
        if ReportedError(root["error"]) != nil { throw Self.failure(root["error"]) }
        guard let content = root["content"]?.array else {
            throw .malformedAnswer("it has no content array: \(AnswerText.errorMessage(whole))")
        }
        var sources = (JSONSource(whole)["content"]?.elements ?? [])[...]
        let blocks = content.map { Self.spelled($0, as: sources.popFirst()?["input"]) }
        return try response(blocks, root.object ?? [:], root["usage"]?.object ?? [:])
    }

    private func response(
        _ content: [JSONValue], _ stop: [String: JSONValue], _ usage: [String: JSONValue]
    ) throws(ModelError) -> ModelResponse {
        // A compaction and an advisor are billed too, but counted only among the iterations.
        func tokens(_ name: String) -> Int {
            let parts = (usage["iterations"]?.array ?? []).map { TokenUsage.count($0[name]) }
            return max(TokenUsage.count(usage[name]), parts.reduce(0, +))
        }
        let texts = content.filter { $0["type"] == "text" }.compactMap { $0["text"]?.string }
        // The API sends empty texts, and refuses to get them back. White space between signed thoughts must stay.
        let kept = content.filter { $0["type"] != "text" || $0["text"]?.string?.isEmpty == false }
        let items = AnswerItems(api: Self.api, model: model)
        let calls = try items.calls(in: kept, Self.call)
        let thoughts: String = content.compactMap { $0["thinking"]?.string }.joined()
        let hasCalls: Bool = !calls.isEmpty || WrittenCalls.isInThoughts(thoughts, text: texts.joined())
        let reason = try Self.reason(stop["stop_reason"]?.string, hasCalls: hasCalls)
        var text = texts.isEmpty ? nil : texts.joined()
        if reason == .contentFilter, text?.isEmpty != false { text = stop["stop_details"]?["explanation"]?.string }
        var response = ModelResponse(
            text: text, calls: calls, finishReason: reason,
            usage: TokenUsage(
                input: tokens("input_tokens") + tokens("cache_creation_input_tokens")
                    + tokens("cache_read_input_tokens"),
                output: tokens("output_tokens"), cacheRead: tokens("cache_read_input_tokens"),
                cacheWrite: tokens("cache_creation_input_tokens")))
        if calls.isEmpty { response.echo = items.echo(of: kept) }
        return response
    }

    /// Keeps the arguments of a call as a text, which has the model's order.
    private static func spelled(_ block: JSONValue, as input: JSONSource?) -> JSONValue {
        guard block["type"] == "tool_use", block["input"]?.object != nil, let input else { return block }
        return block.adding(["input": .string(input.text)])
    }

    private static func call(_ block: JSONValue) throws(ModelError) -> ToolCall? {
        guard block["type"] == "tool_use" else { return nil }
        guard let name = block["name"]?.string, !name.isEmpty else {
            throw .malformedAnswer("a tool_use block has no name")
        }
        let input = block["input"] ?? [:]
        return ToolCall(id: block["id"]?.string ?? "", tool: name, arguments: input.string ?? input.text)
    }

    private static func reason(
        _ text: String?, hasCalls: Bool
    ) throws(ModelError) -> ModelResponse.FinishReason {
        switch text {
        case "tool_use": return .toolCalls
        case nil, "": return .missing
        case "end_turn", "stop_sequence": return hasCalls ? .toolCalls : .stop
        case "max_tokens", "model_context_window_exceeded": return .length
        case "refusal": return .contentFilter
        default:
            // Gateways pass on the reasons of chat completions. Anthropic's own new ones are no normal end.
            let reason: ModelResponse.FinishReason = try OpenAIAnswer.reason(text, hasCalls: hasCalls)
            guard case .other(let name) = reason else { return reason }
            throw .malformedAnswer("the model stopped before the end of its answer (\(name))")
        }
    }

    private static func failure(_ json: JSONValue?) -> ModelError {
        let error = ReportedError(json)
        return .refused(status: error?.status ?? 502, message: error?.message ?? "no reason given", attempts: 1)
    }
}
