/// Reads answers of the chat-completions API, as the many servers that speak it write them.
enum OpenAIAnswer {
    static func response(_ bytes: [UInt8]) throws(ModelError) -> ModelResponse {
        let root = try AnswerText.json(bytes)
        try checkErrors(in: root)
        guard let choices = root["choices"]?.array else {
            throw .malformedAnswer("it has no choices array: \(AnswerText.errorMessage(bytes))")
        }
        guard !choices.isEmpty else { throw .emptyAnswer }
        // Only one answer is asked for. Copilot and LiteLLM give its text and each of its calls a choice of their own.
        var finish: String?
        for choice in choices {
            try ReportedError.check(choice["error"])
            finish = Self.finish(of: choice, after: finish)
        }
        let messages: [JSONValue] = choices.compactMap { $0["message"] }.filter { $0.object != nil }
        guard !messages.isEmpty else {
            // Gemini leaves out a message that it has withheld.
            let reason = try reason(finish, hasCalls: false)
            guard reason.isIncomplete else { throw .malformedAnswer("its first choice has no message") }
            return ModelResponse(text: nil, finishReason: reason, usage: usage(root["usage"]))
        }
        var calls = StreamedCalls()
        for call in messages.flatMap({ $0["tool_calls"]?.array ?? [] }) { try calls.add(whole: call) }
        let texts: [String] = messages.compactMap { text($0["content"]) }
        return try response(
            text: texts.isEmpty
                ? nil : AnswerText.withoutRepeats(texts.filter { !$0.isEmpty }, text: \.self).joined(separator: "\n\n"),
            refusal: messages.compactMap { $0["refusal"]?.string }.joined(), thoughts: messages.map(thoughts).joined(),
            calls, echo: messages.map(echo).reduce([:]) { $0.merging($1) { first, _ in first } }, finish: finish,
            usage: usage(root["usage"]))
    }

    /// Throws the failure that an answer or an event reports. Venice, Groq and MiniMax have places of their own.
    static func checkErrors(in root: JSONValue) throws(ModelError) {
        for error in [root["error"], root["error_message"], root["x_groq"]?["error"]] { try ReportedError.check(error) }
        if root["object"] == "error" { try ReportedError.check(root) }
        guard let code = root["base_resp"]?["status_code"]?.integer, code != 0 else { return }
        let status: Int = code == 1002 ? 429 : [1000, 1001, 1024, 1033].contains(code) ? 502 : 400
        throw .refused(
            status: status, message: "\(root["base_resp"]?["status_msg"]?.string ?? "") (\(code))", attempts: 1)
    }

    /// Puts the parts of an answer together, streamed or not.
    static func response(
        text: String?, refusal: String?, thoughts: String, _ calls: StreamedCalls, echo: [String: JSONValue],
        finish: String?,
        usage: TokenUsage
    ) throws(ModelError) -> ModelResponse {
        let calls = try calls.complete(echo: echo)
        if let refusal, !refusal.isEmpty {
            return ModelResponse(text: refusal, finishReason: .contentFilter, usage: usage)
        }
        let hasCalls: Bool = !calls.isEmpty || WrittenCalls.isInThoughts(thoughts, text: text)
        let reason: ModelResponse.FinishReason = finish == nil ? .missing : try reason(finish, hasCalls: hasCalls)
        var response = ModelResponse(text: text, calls: calls, finishReason: reason, usage: usage)
        if calls.isEmpty, !echo.isEmpty { response.echo = ["message": .object(echo)] }
        return response
    }

    /// The text of a message. Some servers send a list of parts, with the model's thoughts among them.
    /// Cloudflare sends a token that is a number as a number.
    static func text(_ content: JSONValue?) -> String? {
        guard let content, content != .null else { return nil }
        guard let parts = content.array else { return content.string ?? content.text }
        let texts = parts.compactMap { $0.string ?? ($0["type"] == "text" ? $0["text"]?.string : nil) }
        return texts.isEmpty ? nil : texts.joined()
    }

    static func thoughts(_ message: JSONValue) -> String {
        message["reasoning_content"]?.string ?? message["reasoning"]?.string ?? ""
    }

    /// The members of an assistant's message that the server must be sent again with its calls. DeepSeek refuses the
    /// next request without the first, and some models behind OpenRouter and LiteLLM without the others.
    static func echo(_ message: JSONValue) -> [String: JSONValue] {
        var members = (message.object ?? [:]).filter { echoed.contains($0.key) && $0.value != .null }
        // Mistral has its thoughts among the parts of the content.
        let thoughts = (message["content"]?.array ?? []).filter { $0["type"] == "thinking" }
        if !thoughts.isEmpty { members["content"] = .array(thoughts) }
        return members
    }

    private static let echoed: Set<String> = StreamedCalls.signatures.union([
        "reasoning", "reasoning_content", "reasoning_details", "thinking_blocks",
    ])

    /// The reason of an answer that has several. A closing `stop` must not hide that it was cut.
    static func finish(of choice: JSONValue, after earlier: String?) -> String? {
        guard let new = finish(of: choice), !new.isEmpty else { return earlier }
        guard let earlier else { return new }
        return new == "stop" || (try? reason(earlier, hasCalls: false))?.isIncomplete != false ? earlier : new
    }

    /// OpenRouter and LiteLLM say `stop` for some reasons of a provider, and pass them on beside it.
    static func finish(of choice: JSONValue) -> String? {
        guard choice["finish_reason"] == "stop",
            let native = choice["native_finish_reason"]?.string
                ?? choice["provider_specific_fields"]?["native_finish_reason"]?.string,
            (try? reason(native, hasCalls: false))?.isIncomplete != false
        else { return choice["finish_reason"]?.string }
        return native
    }

    /// Every server has reasons of its own, such as `content_filter: PROHIBITED_CONTENT`, so their parts decide.
    static func reason(
        _ text: String?, hasCalls: Bool
    ) throws(ModelError) -> ModelResponse.FinishReason {
        let name: String = text?.lowercased() ?? ""
        func has(_ parts: String...) -> Bool { parts.contains { name.contains($0) } }
        if ["tool_calls", "function_call", "tool_use"].contains(name) { return .toolCalls }
        if ["stop", "eos", "end_turn", "stop_sequence", ""].contains(name) { return hasCalls ? .toolCalls : .stop }
        if has("length", "max_", "context", "token_limit") { return .length }
        // The server gave up, or the model wrote a call that the server could not read. Another try may succeed.
        if has("error", "fail", "abort", "cancel", "time", "malformed", "unexpected", "insufficient", "repetition") {
            throw .refused(status: 502, message: "the answer ended with \(text ?? "")", attempts: 1)
        }
        if has("filter", "safety", "recitation", "prohibited", "block", "refusal", "sensitive", "guardrail", "spii") {
            return .contentFilter
        }
        return .other(text ?? "")
    }

    /// The Responses API has other names for the `input` and the `output`.
    static func usage(
        _ value: JSONValue?, input: String = "prompt_tokens", output: String = "completion_tokens"
    ) -> TokenUsage {
        let read = TokenUsage.count(value?[input])
        // xAI bills the model's thoughts, but counts them only in the total.
        let rest = TokenUsage.count(value?["total_tokens"]) - read
        let details = value?[input + "_details"]
        // Kimi and Mistral count the cache beside the details.
        let cached = [details?["cached_tokens"], value?["cached_tokens"], value?["num_cached_tokens"]]
        return TokenUsage(
            input: read, output: max(TokenUsage.count(value?[output]), rest),
            cacheRead: cached.map(TokenUsage.count).max() ?? 0,
            cacheWrite: TokenUsage.count(details?["cache_write_tokens"]))
    }
}
