/// Assembles a streamed chat completion from its deltas. A state machine without effects.
struct OpenAIStreamAssembler: AnswerAssembler {
    private var text: String?
    private var refusal = ""
    private var thoughts: String = ""
    private var calls = StreamedCalls()
    private var echo: StreamedMembers = StreamedMembers()
    private var finish: String?
    private var usage = TokenUsage()
    private var isDone = false
    private var sawChoice = false
    private var fresh = ""

    /// The text that arrived since the last call of this function. Nil if there is none.
    mutating func takeText() -> String? {
        defer { fresh = "" }
        return fresh.isEmpty ? nil : fresh
    }

    /// Adds the data of one event.
    /// - Returns: whether this was the last event.
    mutating func feed(_ data: String) throws(ModelError) -> Bool {
        if data == "[DONE]" {
            isDone = true
            return true
        }
        let root = try AnswerText.json(data)
        try OpenAIAnswer.checkErrors(in: root)
        // Kimi counts within the choice, and Groq in a member of its own.
        let places: [JSONValue?] = [root["usage"], root["choices"]?[0]?["usage"], root["x_groq"]?["usage"]]
        if let counts = places.first(where: { $0?.object != nil }) { usage = OpenAIAnswer.usage(counts) }
        // The last event before [DONE] has the token usage and no choice.
        for choice in root["choices"]?.array ?? [] { try add(choice) }
        return false
    }

    private mutating func add(_ choice: JSONValue) throws(ModelError) {
        sawChoice = true
        try ReportedError.check(choice["error"])
        finish = OpenAIAnswer.finish(of: choice, after: finish)
        guard let delta = choice["delta"] else { return }
        if let piece = OpenAIAnswer.text(delta["content"]) {
            if text == nil { text = piece } else { text?.append(piece) }
            fresh += piece
        }
        refusal += delta["refusal"]?.string ?? ""
        thoughts += OpenAIAnswer.thoughts(delta)
        for (name, value) in OpenAIAnswer.echo(delta) {
            if StreamedCalls.signatures.contains(name) {
                echo.replace(name, with: value)
            } else {
                echo.append(value, to: name)
            }
        }
        for call in delta["tool_calls"]?.array ?? [] { try calls.add(call) }
    }

    /// The whole answer. Call this when the stream has ended.
    func response() throws(ModelError) -> ModelResponse {
        guard isDone || finish != nil else { throw .endedEarly }
        guard sawChoice else { throw .emptyAnswer }
        var echo: [String: JSONValue] = echo.joined
        for name in ["reasoning_details", "thinking_blocks"] {
            if let fragments = echo[name]?.array { echo[name] = .array(ReasoningDetails.joined(fragments)) }
        }
        if let parts = echo["content"]?.array { echo["content"] = [ReasoningDetails.joined(parts: parts)] }
        return try OpenAIAnswer.response(
            text: text, refusal: refusal, thoughts: thoughts, calls, echo: echo, finish: finish, usage: usage)
    }

    func response(_ whole: [UInt8]) throws(ModelError) -> ModelResponse { try OpenAIAnswer.response(whole) }
}
