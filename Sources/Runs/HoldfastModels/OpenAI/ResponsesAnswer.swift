/// Reads answers of OpenAI's Responses API. A stream ends with the whole answer.
struct ResponsesAnswer: AnswerAssembler {
    static let api = "openai-responses"

    /// The model that is asked.
    let model: String
    private var items: StreamedItems = StreamedItems()
    /// The text in the deltas, for servers whose items lack it.
    private var said: String = ""
    private var start: AnswerStart = AnswerStart()
    private var last: JSONValue?
    private var fresh = ""

    init(model: String) { self.model = model }

    mutating func takeText() -> String? {
        defer { fresh = "" }
        return fresh.isEmpty ? nil : fresh
    }

    mutating func feed(_ data: String) throws(ModelError) -> Bool {
        // Some servers close the stream as that of chat completions.
        if data == "[DONE]" { return true }
        let event = try AnswerText.json(data)
        let index: Int64? = event["output_index"]?.integer
        let delta: String = event["delta"]?.string ?? ""
        switch event["type"]?.string {
        case "response.created": try start.note(event["response"]?["id"], hasContent: !said.isEmpty || !items.isEmpty)
        case "response.output_text.delta":
            said += delta
            fresh += delta
        case "response.refusal.delta": fresh += delta
        case "response.function_call_arguments.delta": if let index { items.add(arguments: delta, at: index) }
        case "response.function_call_arguments.done":
            if let index { items.set(arguments: event["arguments"]?.string ?? "", at: index) }
        case "response.output_item.added": if let index, let item = event["item"] { items.begin(item, at: index) }
        case "response.output_item.done": if let index, let item = event["item"] { items.finish(item, at: index) }
        // The last name is OpenRouter's.
        case "response.completed", "response.incomplete", "response.failed", "response.done":
            last = event["response"]
            // Azure sends the cause of a failure in the next event.
            return event["type"] != "response.failed" || ReportedError(last?["error"]) != nil
        case "error":
            // The fields are in the event itself, or in an object as everywhere else.
            try ReportedError.check(event["error"]?.object == nil ? event : event["error"])
        default: try ReportedError.check(event["error"])
        }
        return false
    }

    func response() throws(ModelError) -> ModelResponse {
        guard let last else { throw .endedEarly }
        var response: ModelResponse = try response(last, items: items.completed(by: last["output"]?.array))
        if response.text?.isEmpty != false, !said.isEmpty { response.text = said }
        return response
    }

    func response(_ whole: [UInt8]) throws(ModelError) -> ModelResponse {
        try response(try AnswerText.json(whole), items: nil)
    }

    private func response(_ root: JSONValue, items: [JSONValue]?) throws(ModelError) -> ModelResponse {
        try ReportedError.check(root["error"])
        if root["status"] == "failed" {
            throw .refused(status: 502, message: "the answer failed without a cause", attempts: 1)
        }
        guard let items = (items ?? root["output"]?.array)?.map(Self.corrected) else {
            throw .malformedAnswer("it has no output array")
        }
        let usage = OpenAIAnswer.usage(root["usage"], input: "input_tokens", output: "output_tokens")
        let parts = Self.parts(ofMessagesIn: items)
        let refusals = parts.compactMap { $0["refusal"]?.string }
        if !refusals.isEmpty {
            return ModelResponse(text: refusals.joined(), finishReason: .contentFilter, usage: usage)
        }
        let texts = parts.compactMap { $0["text"]?.string }
        // The server refuses thoughts that it neither kept nor handed out.
        let kept = items.filter {
            $0["type"] != "reasoning" || $0["encrypted_content"]?.string != nil
                || $0["content"]?.array?.isEmpty == false
        }
        try Self.refuseOtherCalls(in: items)
        let answer = AnswerItems(api: Self.api, model: model)
        let calls = try answer.calls(in: kept, Self.call)
        let thoughts: [JSONValue] = items.filter { $0["type"] == "reasoning" }.flatMap { $0["content"]?.array ?? [] }
        let hasCalls: Bool =
            !calls.isEmpty
            || WrittenCalls.isInThoughts(thoughts.compactMap { $0["text"]?.string }.joined(), text: texts.joined())
        var response = ModelResponse(
            text: texts.isEmpty ? nil : texts.joined(), calls: calls,
            finishReason: try Self.reason(root, hasCalls: hasCalls), usage: usage)
        if calls.isEmpty, !texts.joined().isEmpty { response.echo = answer.echo(of: kept) }
        return response
    }

    /// The model waits for the results of these items. A run must not complete as if it had answered.
    private static func refuseOtherCalls(in items: [JSONValue]) throws(ModelError) {
        let kinds = ["custom_tool_call", "local_shell_call", "shell_call", "apply_patch_call", "computer_call"]
        for (place, item) in items.enumerated() {
            let type = item["type"]?.string ?? ""
            guard kinds.contains(type) || type == "mcp_approval_request" || item["execution"] == "client",
                // A server that has made the call itself goes on with a message.
                !items[place...].contains(where: { $0["type"] == "message" })
            else { continue }
            throw .malformedAnswer("it has a \(type), which Holdfast cannot answer: take that tool out of the options")
        }
    }

    /// vLLM takes a call for one of an MCP server if the model has left out `functions.`. Nobody has made that call.
    private static func corrected(_ item: JSONValue) -> JSONValue {
        guard item["type"] == "mcp_call", ["output", "error"].allSatisfy({ (item[$0] ?? .null) == .null }) else {
            return item
        }
        return [
            "type": "function_call", "call_id": item["id"] ?? "", "name": item["name"] ?? "",
            "arguments": item["arguments"] ?? "",
        ]
    }

    /// Models may say the same twice, or as commentary and then as the final answer, which may also be blank.
    private static func parts(ofMessagesIn items: [JSONValue]) -> [JSONValue] {
        let messages: [JSONValue] = items.filter { $0["type"] == "message" }
        let final: [JSONValue] = messages.filter { message in
            let texts: [String] =
                message["content"]?.array?.compactMap { $0["text"]?.string ?? $0["refusal"]?.string } ?? []
            return message["phase"] == "final_answer" && !texts.joined().allSatisfy(\.isWhitespace)
        }
        let contents: [[JSONValue]] = (final.isEmpty ? messages : final).map { $0["content"]?.array ?? [] }
        return AnswerText.withoutRepeats(contents) {
            $0.compactMap { $0["text"]?.string ?? $0["refusal"]?.string }.joined()
        }
        .flatMap(\.self)
    }

    private static func call(_ item: JSONValue) throws(ModelError) -> ToolCall? {
        guard item["type"] == "function_call" else { return nil }
        guard let name = item["name"]?.string, !name.isEmpty else {
            throw .malformedAnswer("a function call has no name")
        }
        let given: JSONValue = item["arguments"] ?? .null
        let arguments: JSONValue = given == .null || given == "" ? [:] : given
        return ToolCall(id: item["call_id"]?.string ?? "", tool: name, arguments: arguments.string ?? arguments.text)
    }

    private static func reason(
        _ root: JSONValue, hasCalls: Bool
    ) throws(ModelError) -> ModelResponse.FinishReason {
        let status = root["status"]?.string ?? "completed"
        let reason = root["incomplete_details"]?["reason"]?.string ?? status
        switch reason {
        case "max_output_tokens": return .length
        case "content_filter": return .contentFilter
        case _ where status == "completed": return hasCalls ? .toolCalls : .stop
        default: throw .malformedAnswer("the model stopped before the end of its answer (\(reason))")
        }
    }
}
