/// Writes requests of Anthropic's Messages API.
struct AnthropicWire {
    let model: String
    let streams: Bool
    /// The API wants a limit with every request.
    let outputLimit: Int
    let dialect: AnthropicDialect

    func body(_ request: ModelRequest) -> JSONValue {
        let limit = min(request.maxOutputTokens ?? outputLimit, dialect.outputLimit ?? .max)
        var body: [String: JSONValue] = [
            "model": .string(model), "messages": .array(turns(request)),
            "max_tokens": .integer(Int64(limit)),
        ]
        var system = request.messages.compactMap { if case .system(let text) = $0 { text } else { nil } }
        if !request.tools.isEmpty {
            body["tools"] = .array(request.tools.map(Self.tool))
            body["tool_choice"] = Self.choice(request.toolChoice, isParallel: request.allowsParallelCalls)
            // An agent sends its whole conversation with every request. Most of it is read from the server's cache.
            if !dialect.unknown.contains("cache_control") { body["cache_control"] = ["type": "ephemeral"] }
        }
        if let output = request.output {
            if dialect.unknown.contains("output_config") || !(request.tools.isEmpty || dialect.formatsLastAnswerOnly) {
                system.append(output.order)
            } else {
                body["output_config"] = ["format": ["type": "json_schema", "schema": output.json]]
            }
        }
        let blocks = system.compactMap(Self.text)
        if !blocks.isEmpty { body["system"] = .array(blocks) }
        if let temperature = request.temperature, !dialect.unknown.contains("temperature") {
            body["temperature"] = .number(temperature)
        }
        if streams { body["stream"] = true }
        return .object(body)
    }

    /// This API takes the arguments of earlier calls as objects. The model must read them as it has written them.
    static func writer(for request: ModelRequest) -> JSONWriter {
        var writer = request.writer
        for case .assistant(_, let calls) in request.messages {
            for text in calls.map(\.sentArguments) {
                guard let input = try? JSONValue(text: text) else { continue }
                writer.spellings["input", default: [:]][input] = JSONLayout(JSONSource(text)).text(of: input)
            }
        }
        return writer
    }

    /// The conversation in turns. The results of all calls of an answer, and what people said then, are one turn.
    private func turns(_ request: ModelRequest) -> [JSONValue] {
        var turns: [(role: String, blocks: [JSONValue])] = []
        let echoes = request.echoes.places(in: request.messages)
        for (place, message) in request.messages.enumerated() {
            let (role, written) = self.blocks(message, request.attachments)
            let blocks = echoes[place]?[AnthropicAnswer.api]?.array ?? written
            if blocks.isEmpty { continue }
            if turns.last?.role == role {
                turns[turns.count - 1].blocks += blocks
            } else {
                turns.append((role, blocks))
            }
        }
        return turns.map { role, blocks in
            let isLacking: Bool =
                dialect.needsThoughts && role == "assistant" && !blocks.contains { $0["type"] == "thinking" }
            let thoughts: [JSONValue] = isLacking ? [["type": "thinking", "thinking": "", "signature": ""]] : []
            return ["role": .string(role), "content": .array(thoughts + blocks)]
        }
    }

    private func blocks(_ message: Message, _ attachments: [ModelAttachment]) -> (role: String, [JSONValue]) {
        switch message {
        case .system: return ("", [])
        case .user(let text):
            return ("user", attachments.marked(in: text).map(Self.file) + [Self.text(text)].compactMap(\.self))
        case .tool(let id, let content):
            let files: [JSONValue] = attachments.marked(in: content).map(Self.file)
            let result: JSONValue = files.isEmpty ? .string(content) : .array([Self.text(content) ?? .null] + files)
            return ("user", [["type": "tool_result", "tool_use_id": .string(Self.id(id)), "content": result]])
        case .assistant(let text, let calls):
            let items = AnswerItems(api: AnthropicAnswer.api, model: model)
            return (
                "assistant",
                items.items(text.flatMap(Self.text), calls) { call, original in
                    (original ?? [:]).adding([
                        "type": "tool_use", "id": .string(Self.id(call.id)), "name": .string(call.sentName),
                        "input": (try? JSONValue(text: call.sentArguments)) ?? [:],
                    ])
                }
            )
        }
    }

    private static func file(_ file: ModelAttachment) -> JSONValue {
        let source: JSONValue = ["type": "base64", "media_type": .string(file.mediaType), "data": .string(file.base64)]
        return ["type": file.isPDF ? "document" : "image", "source": source]
    }

    /// The API refuses blank texts.
    private static func text(_ text: String) -> JSONValue? {
        if text.allSatisfy(\.isWhitespace) { return nil }
        return ["type": "text", "text": .string(text)]
    }

    /// The API accepts letters, digits, `_` and `-`. Other servers, whose answers may be in the conversation, do not
    /// keep to that.
    private static func id(_ id: String) -> String {
        String(
            id.unicodeScalars.map { scalar in
                let isPlain = scalar.isASCII && (scalar.properties.isAlphabetic || scalar.properties.numericType != nil)
                return isPlain || scalar == "_" || scalar == "-" ? Character(scalar) : "_"
            })
    }

    private static func tool(_ tool: AnyTool) -> JSONValue {
        [
            "name": .string(tool.name), "description": .string(tool.description),
            "input_schema": tool.parameters.json,
        ]
    }

    private static func choice(_ choice: ModelRequest.ToolChoice, isParallel: Bool) -> JSONValue {
        let members: [String: JSONValue] =
            switch choice {
            case .auto: ["type": "auto"]
            case .none: ["type": "none"]
            case .required: ["type": "any"]
            case .tool(let name): ["type": "tool", "name": .string(name)]
            }
        return .object(members).adding(isParallel || choice == .none ? [:] : ["disable_parallel_tool_use": true])
    }
}
