import HoldfastAgents

/// What the stand-in model reads in a request: the calls so far with their results, and the tools on offer.
struct Conversation: Sendable {
    struct Call: Sendable {
        let id: String
        let tool: String
        let arguments: JSONValue
        var result: String?
        /// Whether the request marks the result as an error. Only Anthropic's Messages can.
        var isError: Bool = false
    }

    /// Why a real model's server would refuse the request.
    struct Refusal: Error, Sendable {
        let reason: String
    }

    private(set) var calls: [Call] = []
    /// The texts of the user's messages.
    private(set) var prompts: [String] = []
    private(set) var tools: [String] = []
    /// The name of the schema that the answer must fit; nil if any text will do.
    private(set) var schema: String?

    /// - Parameter request: For the Responses API, with all stored items in its `input`.
    init(_ request: JSONValue, api: ModelAPI) throws(Refusal) {
        tools = (request["tools"]?.array ?? []).compactMap { ($0["function"] ?? $0)["name"]?.string }
        let format: JSONValue? =
            request["response_format"] ?? (request["text"] ?? request["output_config"])?["format"]
        if let format, format["type"] == "json_schema" || format["type"] == "json_object" {
            schema = ((format["json_schema"] ?? format)["name"] ?? format["schema"]?["title"])?.string ?? "json"
        }
        let field: String = api == .responses ? "input" : "messages"
        guard let items = request[field]?.array else { throw Refusal(reason: "the request has no \(field)") }
        for item in items {
            if item["role"] == "user", let content = item["content"] {
                prompts += (content.array ?? [content]).compactMap { ($0["text"] ?? $0).string }
            }
            switch api {
            case .chatCompletions: try read(chat: item)
            case .responses: try read(item: item)
            case .messages: try read(message: item)
            }
        }
        try requireResults()
    }

    private mutating func read(chat message: JSONValue) throws(Refusal) {
        if message["role"] == "tool" { return try addResult(message["content"], to: message["tool_call_id"]) }
        try requireResults()
        for call in message["tool_calls"]?.array ?? [] {
            addCall(call["id"], call["function"]?["name"], call["function"]?["arguments"])
        }
    }

    private mutating func read(item: JSONValue) throws(Refusal) {
        if item["type"] == "function_call" { addCall(item["call_id"], item["name"], item["arguments"]) }
        if item["type"] == "function_call_output" { try addResult(item["output"], to: item["call_id"]) }
    }

    private mutating func read(message: JSONValue) throws(Refusal) {
        for block in message["content"]?.array ?? [] {
            if block["type"] == "tool_use" { addCall(block["id"], block["name"], block["input"]) }
            if block["type"] == "tool_result" {
                try addResult(block["content"], to: block["tool_use_id"], isError: block["is_error"] == true)
            }
        }
    }

    private mutating func addCall(_ id: JSONValue?, _ tool: JSONValue?, _ arguments: JSONValue?) {
        let value: JSONValue? = arguments?.string.flatMap { try? JSONValue(text: $0) } ?? arguments
        calls.append(Call(id: id?.string ?? "", tool: tool?.string ?? "", arguments: value ?? [:]))
    }

    private mutating func addResult(_ content: JSONValue?, to id: JSONValue?, isError: Bool = false) throws(Refusal) {
        let id: String = id?.string ?? ""
        guard let index = calls.lastIndex(where: { $0.id == id }) else {
            throw Refusal(reason: "the history has a result for \(id), but no such call")
        }
        let parts: [String]? = content?.array?.map { $0["text"]?.string ?? $0.text }
        calls[index].result = content?.string ?? parts?.joined(separator: "\n") ?? content?.text ?? ""
        calls[index].isError = isError
    }

    private func requireResults() throws(Refusal) {
        guard let open = calls.first(where: { $0.result == nil }) else { return }
        throw Refusal(reason: "the history has the call \(open.id) of \(open.tool), but no result for it")
    }
}
