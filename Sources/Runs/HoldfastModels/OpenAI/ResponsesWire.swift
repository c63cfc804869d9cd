/// Writes requests of OpenAI's Responses API.
struct ResponsesWire {
    let model: String
    let streams: Bool
    var dialect: ResponsesDialect = ResponsesDialect()
    /// See ``OpenAIDialect/formatsLastAnswerOnly``.
    var formatsLastAnswerOnly: Bool = true

    /// The server keeps nothing: the journal has the whole conversation. So it must hand out its thoughts, encrypted.
    func body(_ request: ModelRequest) -> JSONValue {
        let isFormatted: Bool = request.tools.isEmpty || formatsLastAnswerOnly
        // Other servers put the input into the templates of their chat completions.
        let messages: [Message] =
            formatsLastAnswerOnly
            ? request.messages : OpenAIWire.conversation(request.messages, isFormatted ? nil : request.output?.order)
        let echoes = request.echoes.places(in: messages)
        let input = messages.enumerated().flatMap { place, message in
            echoes[place]?[ResponsesAnswer.api]?.array ?? items(message, request.attachments)
        }
        var body: [String: JSONValue] = [
            "model": .string(model), "input": .array(input),
            "store": false,
            "include": ["reasoning.encrypted_content"],
        ]
        if !request.tools.isEmpty {
            body["tools"] = .array(request.tools.map(Self.tool))
            body["tool_choice"] = Self.choice(request.toolChoice)
            if !request.allowsParallelCalls { body["parallel_tool_calls"] = false }
        }
        if let temperature = request.temperature { body["temperature"] = .number(temperature) }
        if let limit = request.maxOutputTokens { body["max_output_tokens"] = .integer(Int64(limit)) }
        if isFormatted, let output = request.output {
            // A strict schema may have no optional member.
            let format: JSONValue = ["type": "json_schema", "strict": false, "name": "answer", "schema": output.json]
            body["text"] = ["format": format]
        }
        if streams { body["stream"] = true }
        for name in dialect.unknown { body[name] = nil }
        return .object(body)
    }

    private static func content(_ text: String, _ attachments: [ModelAttachment]) -> JSONValue {
        let files: [JSONValue] = attachments.marked(in: text).map { file in
            guard file.isPDF else {
                return ["type": "input_image", "image_url": .string(file.dataURL), "detail": "auto"]
            }
            return ["type": "input_file", "filename": .string(file.fileName), "file_data": .string(file.dataURL)]
        }
        return files.isEmpty ? .string(text) : .array([["type": "input_text", "text": .string(text)]] + files)
    }

    private func items(_ message: Message, _ attachments: [ModelAttachment]) -> [JSONValue] {
        switch message {
        case .system(let text): return [["role": "system", "content": .string(text)]]
        case .user(let text): return [["role": "user", "content": Self.content(text, attachments)]]
        case .tool(let id, let content):
            return [
                ["type": "function_call_output", "call_id": .string(id), "output": Self.content(content, attachments)]
            ]
        case .assistant(let text, let calls):
            var said: JSONValue?
            // llama.cpp needs the type.
            if let text, !text.isEmpty { said = ["type": "message", "role": "assistant", "content": .string(text)] }
            let items: [JSONValue] = AnswerItems(api: ResponsesAnswer.api, model: model).items(said, calls) {
                call, original in
                (original ?? [:]).adding([
                    "type": "function_call", "call_id": .string(call.id), "name": .string(call.sentName),
                    "arguments": .string(call.sentArguments),
                ])
            }
            guard dialect.needsThoughts, !items.isEmpty, !items.contains(where: { $0["type"] == "reasoning" }) else {
                return items
            }
            // Empty thoughts count as none.
            return [["type": "reasoning", "summary": [], "content": [["type": "reasoning_text", "text": "None."]]]]
                + items
        }
    }

    /// Without `strict`, the server requires every property.
    private static func tool(_ tool: AnyTool) -> JSONValue {
        [
            "type": "function", "name": .string(tool.name), "description": .string(tool.description),
            "parameters": tool.parameters.json, "strict": false,
        ]
    }

    private static func choice(_ choice: ModelRequest.ToolChoice) -> JSONValue {
        switch choice {
        case .auto: "auto"
        case .none: "none"
        case .required: "required"
        case .tool(let name): ["type": "function", "name": .string(name)]
        }
    }
}
