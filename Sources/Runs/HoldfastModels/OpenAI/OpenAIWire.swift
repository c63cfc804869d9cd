/// Writes requests of the chat-completions API.
enum OpenAIWire {
    static func body(
        _ request: ModelRequest, model: String, streams: Bool, _ dialect: OpenAIDialect
    ) -> JSONValue {
        let isFormatted =
            !dialect.unknown.contains("response_format") && (request.tools.isEmpty || dialect.formatsLastAnswerOnly)
        let order = isFormatted ? nil : request.output?.order
        let messages = conversation(showingResults(of: request), order)
        let echoes = request.echoes.places(in: messages)
        var body: [String: JSONValue] = [
            "model": .string(model),
            "messages": .array(
                messages.enumerated().map { message($1, echoes[$0], request.attachments, dialect) }),
        ]
        if !request.tools.isEmpty {
            body["tools"] = .array(request.tools.map(tool))
            body["tool_choice"] = choice(request.toolChoice)
            if !request.allowsParallelCalls { body["parallel_tool_calls"] = false }
        }
        if let temperature = request.temperature { body["temperature"] = .number(temperature) }
        if let limit = request.maxOutputTokens { body[dialect.outputLimit] = .integer(Int64(limit)) }
        if isFormatted, let output = request.output {
            let schema: JSONValue = ["name": "answer", "schema": output.json]
            body["response_format"] = ["type": "json_schema", "json_schema": schema]
        }
        if streams {
            body["stream"] = true
            body["stream_options"] = ["include_usage": true]
        }
        for name in dialect.unknown { body[name] = nil }
        return .object(body)
    }

    /// The messages in an order that all servers accept: one of the system, and then those of the user and the model in
    /// turn. Mistral and the templates of many open models, such as Qwen and Gemma, refuse any other.
    ///
    /// - Parameter order: More for the system message.
    static func conversation(_ messages: [Message], _ order: String?) -> [Message] {
        var system = messages.compactMap { if case .system(let text) = $0, !text.isEmpty { text } else { nil } }
        if let order { system.append(order) }
        var turns: [Message] = system.isEmpty ? [] : [.system(system.joined(separator: "\n\n"))]
        for message in messages {
            switch (turns.last, message) {
            case (_, .system): break
            // Mistral and Kimi refuse an empty answer.
            case (_, .assistant(let text, let calls)) where calls.isEmpty && (text ?? "").allSatisfy(\.isWhitespace):
                break
            case (.user(let earlier)?, .user(let text)): turns[turns.count - 1] = .user("\(earlier)\n\n\(text)")
            case (.tool?, .user): turns += [.assistant(text: "I have the results.", calls: []), message]
            default: turns.append(message)
            }
        }
        return turns
    }

    /// A tool's message can hold only text, so the files of results follow in a message of the user.
    private static func showingResults(of request: ModelRequest) -> [Message] {
        guard !request.attachments.isEmpty else { return request.messages }
        var (messages, markers): ([Message], [String]) = ([], [])
        for (index, message) in request.messages.enumerated() {
            messages.append(message)
            guard case .tool(_, let content) = message else { continue }
            markers += request.attachments.marked(in: content).map(\.marker)
            if case .tool? = request.messages.dropFirst(index + 1).first { continue }
            if !markers.isEmpty {
                messages.append(.user("The files of the results: \(markers.joined(separator: " "))"))
            }
            markers = []
        }
        return messages
    }

    private static func file(_ file: ModelAttachment) -> JSONValue {
        guard file.isPDF else { return ["type": "image_url", "image_url": ["url": .string(file.dataURL)]] }
        return ["type": "file", "file": ["filename": .string(file.fileName), "file_data": .string(file.dataURL)]]
    }

    private static func message(
        _ message: Message, _ echo: JSONValue?, _ attachments: [ModelAttachment], _ dialect: OpenAIDialect
    ) -> JSONValue {
        switch message {
        case .system(let text): return ["role": "system", "content": .string(text)]
        case .user(let text):
            let files: [JSONValue] = attachments.marked(in: text).map(file)
            let part: JSONValue = ["type": "text", "text": .string(text)]
            return ["role": "user", "content": files.isEmpty ? .string(text) : .array([part] + files)]
        case .tool(let id, let content):
            return ["role": "tool", "tool_call_id": .string(id), "content": .string(content)]
        case .assistant(let text, let calls):
            // Some servers refuse null.
            var members: [String: JSONValue] = ["role": "assistant", "content": .string(text ?? "")]
            if dialect.refusesEmptyText, (text ?? "").allSatisfy(\.isWhitespace) { members["content"] = nil }
            var written = calls.map(call)
            if dialect.needsSignatures, let first = calls.first, !isSigned(first) {
                written[0] = written[0].adding(["extra_content": foreignSignature])
            }
            if !calls.isEmpty { members["tool_calls"] = .array(written) }
            for (name, value) in (calls.first?.echo ?? echo)?["message"]?.object ?? [:] { members[name] = value }
            if let thoughts = members["content"]?.array, let text, !text.isEmpty {
                members["content"] = .array(thoughts + [["type": "text", "text": .string(text)]])
            }
            // Empty thoughts count as none.
            if dialect.needsThoughts, members["reasoning_content"]?.string?.isEmpty != false {
                members["reasoning_content"] = " "
            }
            return .object(members)
        }
    }

    /// Google documents this signature for calls that another model has written.
    private static let foreignSignature: JSONValue = [
        "google": ["thought_signature": "skip_thought_signature_validator"]
    ]

    private static func isSigned(_ call: ToolCall) -> Bool {
        (call.echo?.object ?? [:]).keys.contains { $0 == "function" || StreamedCalls.signatures.contains($0) }
    }

    private static func call(_ call: ToolCall) -> JSONValue {
        let function: JSONValue = (call.echo?["function"] ?? [:]).adding([
            "name": .string(call.sentName), "arguments": .string(call.sentArguments),
        ])
        var members: [String: JSONValue] = ["id": .string(call.id), "type": "function", "function": function]
        for name in StreamedCalls.signatures { members[name] = call.echo?[name] }
        return .object(members)
    }

    private static func tool(_ tool: AnyTool) -> JSONValue {
        let function: JSONValue = [
            "name": .string(tool.name), "description": .string(tool.description), "parameters": tool.parameters.json,
        ]
        return ["type": "function", "function": function]
    }

    private static func choice(_ choice: ModelRequest.ToolChoice) -> JSONValue {
        switch choice {
        case .auto: "auto"
        case .none: "none"
        case .required: "required"
        case .tool(let name): ["type": "function", "function": ["name": .string(name)]]
        }
    }
}
