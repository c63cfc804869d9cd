import HoldfastHTTP
import TestWorld
import Testing

@testable import HoldfastAgents
@testable import HoldfastModels
@testable import HoldfastRunCore

/// Answers as the servers send them that speak OpenAI's API in their own way.
@Suite struct ModelServersTests {
    private func assembled(_ deltas: [String], finish: String = "tool_calls") throws -> ModelResponse {
        var assembler = OpenAIStreamAssembler()
        for delta in deltas { _ = try assembler.feed(#"{"choices":[{"delta":\#(delta)}]}"#) }
        _ = try assembler.feed(#"{"choices":[{"delta":{},"finish_reason":"\#(finish)"}]}"#)
        return try assembler.response()
    }

    private static func call(_ members: String, _ name: String, _ arguments: String) -> String {
        #"{"tool_calls":[{\#(members)"function":{"name":"\#(name)","arguments":\#(arguments)}}]}"#
    }

    /// Ollama numbers every call 0; Gemini omits the index. Their ids tell the calls apart, or that each is whole.
    @Test(arguments: [
        (#""index":0,"id":"a","#, #""index":0,"id":"b","#), (#""id":"a","#, #""id":"b","#),
        (#""index":0,"#, #""index":0,"#), ("", ""), (#""index":0,"id":"","#, #""index":0,"id":"","#),
    ])
    func parallelCallsStayApart(_ first: String, _ second: String) throws {
        let response = try assembled([
            Self.call(first, "move", #""{\"n\":1}""#), Self.call(second, "move", #""{\"n\":2}""#),
        ])
        #expect(response.calls.map(\.arguments) == [#"{"n":1}"#, #"{"n":2}"#])
        #expect(Set(response.calls.map(\.id)).count == 2 && !response.calls.contains { $0.id.isEmpty })
    }

    @Test func aRepeatedNameOrIdContinuesItsCall() throws {
        let response = try assembled([
            Self.call(#""index":0,"id":"a","#, "move", #""{\"n\"""#),
            Self.call(#""index":0,"id":"a","#, "move", #"":1}""#),
            Self.call(#""index":1,"#, "look", #""{""#), Self.call(#""index":1,"#, "look", #""}""#),
        ])
        #expect(response.calls.map(\.tool) == ["move", "look"])
        #expect(response.calls.map(\.arguments) == [#"{"n":1}"#, "{}"])
    }

    @Test func argumentsMayBeAnObject() throws {
        let response = try assembled([Self.call(#""index":0,"id":"","#, "move", #"{"n":1}"#)])
        #expect(response.calls == [ToolCall(id: "call_0", tool: "move", arguments: #"{"n":1}"#)])
        let whole = try OpenAIAnswer.response(
            Array(#"{"choices":[{"message":{"tool_calls":[{"id":"","function":{"name":"a"}}]}}]}"#.utf8))
        #expect(whole.calls == [ToolCall(id: "call_0", tool: "a", arguments: "{}")])
    }

    @Test func contentMayBeAListOfParts() throws {
        let parts =
            #"{"content":[{"type":"thinking","thinking":[]},{"type":"text","text":"He"},{"type":"text","text":"llo"}]}"#
        #expect(try assembled([parts], finish: "stop").text == "Hello")
        let whole = try OpenAIAnswer.response(Array(#"{"choices":[{"message":\#(parts)}]}"#.utf8))
        #expect(whole.text == "Hello")
    }

    @Test(arguments: [
        ("model_length", ModelResponse.FinishReason.length), ("max_tokens", .length), ("SAFETY", .contentFilter),
        ("stop", .stop), ("eos", .stop), ("novel", .other("novel")), ("sensitive", .contentFilter),
        ("content_filter: PROHIBITED_CONTENT", .contentFilter), ("model_context_window_exceeded", .length),
    ])
    func reasonsHaveManyNames(_ name: String, _ reason: ModelResponse.FinishReason) throws {
        #expect(try assembled([#"{"content":"a"}"#], finish: name).finishReason == reason)
    }

    @Test func aRefusalIsNoAnswer() throws {
        let response = try assembled([#"{"refusal":"I can"}"#, #"{"refusal":"not."}"#], finish: "stop")
        #expect(response.text == "I cannot." && response.finishReason == .contentFilter)
    }

    /// Gemini wants its thought signature back, DeepSeek the model's thoughts.
    @Test func whatAServerWantsBackReturnsWithTheCalls() throws {
        let signature = #""extra_content":{"google":{"thought_signature":"s1"}},"#
        let response = try assembled([
            #"{"reasoning_content":"First "}"#, #"{"reasoning_content":"look."}"#,
            Self.call(#""index":0,"id":"a",\#(signature)"#, "look", #""{}""#),
        ])
        let recorded = RunEvent.answered(response, heard: 0).json
        guard case .answered(let read, _) = try RunEvent(kind: "answered", json: recorded) else {
            return #expect(Bool(false), "another event")
        }
        #expect(read == response)
        let request = ModelRequest(messages: [.assistant(text: nil, calls: read.calls)])
        let body = OpenAIWire.body(request, model: "m", streams: false, OpenAIDialect(baseURL: "http://h/v1"))
        let message = body["messages"]?[0]
        #expect(message?["reasoning_content"] == "First look.")
        #expect(message?["tool_calls"]?[0]?["extra_content"] == ["google": ["thought_signature": "s1"]])
    }

    /// llama-server does so with SmolLM3.
    @Test func callsMayArriveAsText() {
        let tool = AnyTool(name: "move", description: "Moves.", parameters: .object(), effect: .pure) { _, _ in nil }
        let request = ModelRequest(messages: [], tools: [tool])
        func found(_ text: String, _ request: ModelRequest) -> ModelResponse {
            WrittenCalls.found(in: ModelResponse(text: text), request)
        }
        let call = #"<tool_call>{"name": "move", "arguments": {"n": 1}}</tool_call>"#
        let one = found("\n\(call)", request)
        #expect(one.text == nil && one.finishReason == .toolCalls)
        #expect(one.calls == [ToolCall(id: "call_0", tool: "move", arguments: #"{"n":1}"#)])
        let two = found("Two steps.\n\(call)\n\(call)\n", request)
        #expect(two.text == "Two steps." && two.calls.map(\.id) == ["call_0", "call_1"])

        #expect(WrittenCalls.found(in: ModelResponse(text: call, finishReason: .length), request).calls.isEmpty)
        var silent = request
        silent.toolChoice = .none
        #expect(found(call, silent).calls.isEmpty)
        for text in [
            "\(call) is the form.", call.replacing("move", with: "delete"), "<tool_call>{}</tool_call>",
            String(call.dropLast()), "<tool_call>",
        ] {
            #expect(found(text, request) == ModelResponse(text: text), "\(text)")
        }
    }

    /// vLLM does so without a parser for thoughts. The prompts of some models have the opening tag.
    @Test(arguments: [
        ("<think>\nFour?\n</think>\n\n4", "4"), ("Four?\n</think>\n\n4", "4"), (" <think>Four?</think>4", "4"),
        ("</think>\n4", "4"), ("<thought>Four?</thought>4", "4"), ("<think>\nFour?", "<think>\nFour?"),
        ("<think>4</think>", "<think>4</think>"), ("<reasoning>Four</reasoning><reasoning>?</reasoning>4", "4"),
        ("Four.</think>4", "4"), ("<thinking>Four?</thinking> 4", "4"), ("<|channel>thought\nFour<channel|>4", "4"),
        ("Four.<channel|>4", "4"), ("<think>\n\n</think>", ""), ("<|channel>thought\n<channel|>", ""),
        ("Four.</think>`4`", "`4`"),
        ("In ```json?\n</think>\n4", "4"),
        ("It is `.*?</think>x`.", "It is `.*?</think>x`."),
        ("Use .*?</think> here.", "Use .*?</think> here."), ("标签</think>表示", "标签</think>表示"),
        (#"["a.</think>b"]"#, #"["a.</think>b"]"#),
        ("Write </think> after it.", "Write </think> after it."),
        ("So:\n<think>\n…\n</think>\nis the form.", "So:\n<think>\n…\n</think>\nis the form."),
    ])
    func thoughtsAreNotTheAnswer(_ written: String, _ answer: String) {
        #expect(WrittenThoughts.removed(from: ModelResponse(text: written)).text == answer)
    }

    /// llama-server, vLLM and Ollama read the arguments again, and refuse the whole conversation if they cannot.
    @Test(arguments: [
        ("{oops", #"{"INVALID_JSON":"{oops"}"#), ("[1]", #"{"INVALID_JSON":"[1]"}"#), (" ", "{}"),
        (#"{"b": 1, "a": 2}"#, #"{"b": 1, "a": 2}"#),
    ])
    func wrongArgumentsGoBackInsideAnObject(_ written: String, _ sent: String) {
        let call = ToolCall(id: "a", tool: "move", arguments: written)
        let request = ModelRequest(messages: [.assistant(text: nil, calls: [call])])
        let chat = OpenAIWire.body(request, model: "m", streams: false, OpenAIDialect(baseURL: "http://h/v1"))
        #expect(chat["messages"]?[0]?["tool_calls"]?[0]?["function"]?["arguments"] == .string(sent))
        let responses = ResponsesWire(model: "m", streams: false).body(request)
        #expect(responses["input"]?[0]?["arguments"] == .string(sent))
    }

    /// Ollama, LM Studio and OpenAI refuse null. Mistral and Kimi refuse an answer with neither a text nor a call.
    @Test func anAnswerWithoutTextGoesBackWithAnEmptyOne() {
        let call = ToolCall(id: "a", tool: "move", arguments: "{}")
        let request = ModelRequest(messages: [.assistant(text: nil, calls: [call]), .assistant(text: nil, calls: [])])
        let body = OpenAIWire.body(request, model: "m", streams: false, OpenAIDialect(baseURL: "http://h/v1"))
        #expect(body["messages"]?.array?.map { $0["content"] } == [""])
    }

    /// Ollama, vLLM and llama-server would let the model write nothing but the last answer, and Gemini refuses both.
    @Test(arguments: [("http://h/v1", false), ("https://api.openai.com/v1", true)])
    func theFormOfTheLastAnswerKeepsNoModelFromCalling(_ url: String, _ isFormatted: Bool) {
        let tool = AnyTool(name: "move", description: "Moves.", parameters: .object(), effect: .pure) { _, _ in nil }
        var request = ModelRequest(messages: [.system("Be brief."), .user("Go.")], tools: [tool])
        request.output = .object([.required("total", .integer())])
        let body = OpenAIWire.body(request, model: "m", streams: false, OpenAIDialect(baseURL: url))
        let system = body["messages"]?[0]?["content"]?.string
        #expect((body["response_format"] != nil) == isFormatted)
        #expect(system?.contains(#""required":["total"]"#) == !isFormatted && system?.hasPrefix("Be brief.") == true)
        request.tools = []
        let last = OpenAIWire.body(request, model: "m", streams: false, OpenAIDialect(baseURL: url))
        #expect(last["response_format"] != nil && last["messages"]?[0]?["content"] == "Be brief.")
    }

    /// Mistral and the templates of Qwen and Gemma refuse any other order.
    @Test func theUserAndTheModelSpeakInTurn() {
        let call = ToolCall(id: "a", tool: "move", arguments: "{}")
        let request = ModelRequest(messages: [
            .system("Be brief."), .system("Earlier: nothing."), .user("Go."), .user("Now!"),
            .assistant(text: nil, calls: [call]), .tool(callID: "a", content: "done"), .user("Stop."),
        ])
        let body = OpenAIWire.body(request, model: "m", streams: false, OpenAIDialect(baseURL: "http://h/v1"))
        let messages = body["messages"]?.array ?? []
        #expect(messages.map { $0["role"] } == ["system", "user", "assistant", "tool", "assistant", "user"])
        #expect(messages.first?["content"] == "Be brief.\n\nEarlier: nothing.")
        #expect(messages.dropFirst().first?["content"] == "Go.\n\nNow!")
    }

    @Test(arguments: [
        ("```json\n{\"a\": 1}\n```", #"{"a": 1}"#), ("Here it is:\n\n```\n[\n1]\n```\nMore?", "[\n1]"),
        (#"{"a": "```\n1\n```"}"#, #"{"a": "```\n1\n```"}"#), ("```\n1\n```\n```\n2\n```", nil), ("```\nno\n```", nil),
    ])
    func anAnswerInMarkdownIsItsJSON(_ written: String, _ json: String?) {
        var request = ModelRequest(messages: [])
        #expect(WrittenJSON.found(in: ModelResponse(text: written), request).text == written)
        request.output = .object()
        #expect(WrittenJSON.found(in: ModelResponse(text: written), request).text == json ?? written)
    }

    /// Claude, and servers that could not read the model's call, end answers so. The run would end with nothing done.
    @Test func aCallThatIsAnnouncedAndMissingIsAskedForAgain() throws {
        let claude = AnthropicAnswer(model: "claude")
        var request = ModelRequest(messages: [], tools: [AnyTool(TransferTool(log: CallLog()))])
        let responses = [
            try assembled([#"{"content":""}"#]), try assembled([#"{"content":"I transfer it."}"#]),
            try claude.response(Array(#"{"content":[],"stop_reason":"tool_use"}"#.utf8)),
            try assembled([#"{"reasoning":"<tool_call>transfer</tool_call>\n"}"#], finish: "stop"),
        ]
        for response in responses {
            #expect(UselessAnswer.reason(response, to: request)?.contains("announces") == true)
        }
        #expect(
            responses.map { UselessAnswer.reason($0, to: request, isStrict: false) == nil } == [
                false, true, false, false,
            ])
        request.tools = []
        #expect(UselessAnswer.reason(responses[1], to: request) == nil)
        #expect(try claude.response(Array(#"{"content":[],"stop_reason":"end_turn"}"#.utf8)).finishReason == .stop)
    }

    /// What OpenAI, llama-server, vLLM, LM Studio (with the status 200), Anthropic, Gemini, xAI, Bedrock and Groq say.
    @Test(arguments: [
        "Your input exceeds the context window of this model. Please adjust your input and try again.",
        "request (9030 tokens) exceeds the available context size (8192 tokens), try increasing it",
        "This model's maximum context length is 4096 tokens. However, you requested 5000 tokens",
        "The number of tokens to keep from the initial prompt is greater than the context length",
        "prompt is too long: 213462 tokens > 200000 maximum",
        "The input token count (1196265) exceeds the maximum number of tokens allowed (1048575).",
        "This model's maximum prompt length is 131072 but the request contains 537812 tokens",
        "The decoder prompt (length 5951) is longer than the maximum model length of 4096.",
        "Limit 6000, Requested 14810, please reduce your message size and try again.",
        "prompt token count of 140000 exceeds the limit of 128000",
        "Input length 600 exceeds maximum allowed token size",
        "Input is too long for requested model.", "Please reduce the length of the messages or completion.",
    ])
    func aConversationThatIsTooLongIsNotSentAgain(_ message: String) {
        let error = ModelError.refused(status: 502, message: message, attempts: 1)
        #expect(error.isTooLong && !error.isPassing)
    }

    @Test func azureIsAddressed() {
        let base = "https://me.openai.azure.com/openai/deployments/gpt/?api-version=2024-10-21"
        #expect(
            HTTPRequest.url(base, "/chat/completions")
                == "https://me.openai.azure.com/openai/deployments/gpt/chat/completions?api-version=2024-10-21")
        #expect(
            OpenAIDialect(baseURL: base).isAzure && OpenAIDialect(baseURL: base).outputLimit == "max_completion_tokens")
        #expect(!OpenAIDialect(baseURL: "https://azure.com.example/v1").isAzure)
        for base in [base, "https://me.openai.azure.us", "https://me.azure-api.net/openai"] {
            let headers = OpenAIDialect(baseURL: base).authorize([:], APIKey("k"))
            #expect(headers["api-key"] == "k" && headers["Authorization"] == nil)
        }
    }

    @Test(arguments: ["data:", "data: : keepalive", "event: ping\ndata: 2026-01-01 10:00:00"])
    func eventsThatKeepTheConnectionOpenAreSkipped(_ event: String) throws {
        let piece = #"data: {"choices":[{"delta":{"content":"a"}}]}"#
        var (decoder, assembler) = (ServerSentEventDecoder(), OpenAIStreamAssembler())
        let events = try decoder.feed("\(piece)\n\n\(event)\n\n\(piece)\n\ndata: [DONE] \n\n".utf8)
        #expect(try events.map { try assembler.feed($0) } == [false, false, false, true])
        #expect(try assembler.response().text == "aa")
    }

    @Test(arguments: [#"[{"error":{"code":429,"message":"no quota"}}]"#, #"{"detail":"no quota"}"#])
    func errorsHaveManyForms(_ body: String) { #expect(AnswerText.errorMessage(Array(body.utf8)) == "no quota") }

    @Test(arguments: ["network_error", "function_call_filter: MALFORMED_FUNCTION_CALL"])
    func anAnswerThatBrokeOffIsWorthAnotherTry(_ reason: String) {
        let error = #expect(throws: ModelError.self) { try assembled([], finish: reason) }
        #expect(error?.isPassing == true)
    }

    @Test func aWithheldAnswerMayHaveNoMessage() throws {
        let whole = Array(#"{"choices":[{"finish_reason":"content_filter: OTHER"}]}"#.utf8)
        #expect(try OpenAIAnswer.response(whole).finishReason == .contentFilter)
    }

    @Test func thoughtsCountThatAreOnlyInTheTotal() {
        let usage = OpenAIAnswer.usage(["prompt_tokens": 100, "completion_tokens": 10, "total_tokens": 5110])
        #expect(usage == TokenUsage(input: 100, output: 5010))
    }

    @Test func streamedThoughtsReturnWholeWithTheirSignature() throws {
        let text: JSONValue = ["type": "reasoning.text", "index": 0]
        let secret: JSONValue = ["type": "reasoning.encrypted", "data": "x"]
        let next = text.adding(["text": "Next"])
        let fragments = [
            text.adding(["text": "Let", "signature": ""]), text.adding(["text": " me"]),
            text.adding(["signature": "S"]), next, secret, secret,
        ]
        let response = try assembled(
            fragments.map { #"{"reasoning_details":[\#($0.text)]}"# } + [Self.call("", "look", "{}")])
        let request = ModelRequest(messages: [.assistant(text: nil, calls: response.calls)])
        let body = OpenAIWire.body(request, model: "m", streams: false, OpenAIDialect(baseURL: "http://h/v1"))
        let whole = text.adding(["text": "Let me", "signature": "S"])
        #expect(body["messages"]?[0]?["reasoning_details"] == [whole, next, secret, secret])
    }

    @Test func theCauseBehindAGatewayIsShown() {
        let raw: JSONValue = ["error": ["message": "input length and `max_tokens` exceed context limit"]]
        let body: JSONValue = ["error": ["message": "Provider returned error", "metadata": ["raw": .string(raw.text)]]]
        #expect(TokenLimit.isReached(AnswerText.errorMessage(body.bytes)))
    }

    @Test func aCallThatTheServerFindsWrongIsAskedForAgain() async throws {
        let wrong = #"{"error":{"message":"no match","type":"invalid_request_error","code":"tool_use_failed"}}"#
        try await PlayedServer.run([
            PlayedServer.sends(400, wrong), PlayedServer.streams([wrong]),
            PlayedServer.sends(200, #"{"choices":[{"message":{"content":"4"},"finish_reason":"stop"}]}"#),
        ]) { url, client, _ in
            let runtime = ManualClock(skipping: .seconds(100), randomBits: .max)
            let model = OpenAIModel(name: "m", baseURL: url, client: client, runtime: runtime)
            let response = try await model.complete(ModelRequest(messages: [.user("go")]))
            #expect(response.text == "4")
        }
    }

    @Test func aCallIsOneCallIfItComesTwiceOrChangesItsId() throws {
        let twice = (0...1).map { Self.call(#""index":\#($0),"id":"a","#, "pay", #"{"n":1}"#) }
        let pairs = [#"{\"n\":1}"#, #"{\"n\":2}"#, #"{\"n\": 1}"#, #"{\"n\": 2}"#].enumerated().map {
            Self.call(#""index":\#($0),"id":"a","#, "pay", "\"\($1)\"")
        }
        #expect(try assembled(pairs).calls.map(\.arguments) == [#"{"n":1}"#, #"{"n":2}"#])
        let renamed = [Self.call(#""id":"a","#, "pay", #""""#), Self.call(#""id":"b","#, "", #"{"n":1}"#)]
        for deltas in [twice, renamed] { #expect(try assembled(deltas).calls.map(\.arguments) == [#"{"n":1}"#]) }
    }

    @Test(arguments: [("network_error", "network_error"), ("MAX_TOKENS", "MAX_TOKENS"), ("completed", "stop")])
    func aProvidersOwnReasonCountsIfItIsBad(_ native: String, _ reason: String) {
        #expect(OpenAIAnswer.finish(of: ["finish_reason": "stop", "native_finish_reason": .string(native)]) == reason)
    }

    @Test func refusalsMayAskForThoughtsAndForAPause() async throws {
        try await PlayedServer.run([
            PlayedServer.sends(400, #"{"error":"The `reasoning_content` in the thinking mode must be passed back"}"#),
            PlayedServer.sends(429, #"[{"error":{"message":"later","details":[{},{"retryDelay":"39s"}]}}]"#),
            PlayedServer.sends(200, #"{"choices":[{"message":{"content":"4"},"finish_reason":"stop"}]}"#),
        ]) { url, client, log in
            let (runtime, waits) = (ManualClock(skipping: .seconds(100), randomBits: .max), CallLog())
            var request = ModelRequest(messages: [.user("a"), .assistant(text: "b", calls: []), .user("c")])
            request.onRetry = { waits.add("\($0.wait)") }
            _ = try await OpenAIModel(name: "m", baseURL: url, client: client, runtime: runtime).complete(request)
            #expect(log.all.map { $0.contains(#""reasoning_content":" ""#) } == [false, true, true])
            #expect(waits.all == ["39.0 seconds"])
        }
    }

    @Test(arguments: [
        ["{}", "{", #""n":1}"#], [#"{"n""#, ":1}", #"{"n": 1}"#], [#"{"n":1}"#, "{}"], [#"{"n":1}"#, #""{\"n\":1}""#],
    ])
    func placeholdersAndRepetitionsAreNoArguments(_ pieces: [String]) throws {
        let deltas = pieces.map { Self.call(#""index":0,"id":"a","#, "move", JSONValue.string($0).text) }
        let response = try assembled(deltas + [Self.call(#""index":0,"#, "move", #""""#)])
        #expect(response.calls.map(\.arguments) == [#"{"n":1}"#])
    }

    @Test(arguments: ["", "Let me"]) func liteLLMsThoughtsAreJoined(_ repeated: String) throws {
        let deltas = [("Let", ""), (" me", ""), (repeated, "S")].map {
            #"{"thinking_blocks":[{"type":"thinking","thinking":"\#($0)","signature":"\#($1)"}]}"#
        }
        let echo = try assembled(deltas + [Self.call("", "move", "{}")]).calls.first?.echo
        #expect(echo?["message"]?["thinking_blocks"] == [["type": "thinking", "thinking": "Let me", "signature": "S"]])
    }

    @Test(arguments: [
        (#"{"name": "transfer", "parameters": {"amount": 5}}"#, true),
        ("```json\n[{\"name\": \"transfer\", \"arguments\": {}}]\n```", true), ("[TOOL_CALLS]transfer[ARGS]{}", true),
        ("<tool_call>\n{\"name\": \"transfer\"}", true), (#"<invoke name="transfer"></invoke>"#, true),
        ("<|tool_call_begin|>functions.transfer:0<|tool_call_end|>", true), ("<think>\nhm\n</think>", true),
        ("I need it.\n<channel|>", true), ("It ends with </think>", false), ("<think>\nI need to", true),
        ("It uses <think>...</think>", false),
        (#"{"name": "transfer", "amount": 5}"#, false), (#"{"name": "other", "arguments": {}}"#, false),
        (#"<｜DSML｜invoke name="transfer"></｜DSML｜invoke>"#, true), ("commentary to=functions.transfer json{}", true),
        ("Models write <tool_call> before transfer.", false), ("```", false),
        (#"I do it. <tools>{"name": "transfer", "arguments": {}}</tools>"#, true),
        (#"I do it. [{"name": "transfer", "parameters": {}}]"#, true),
        (#"I have these: [{"name": "transfer", "description": "Moves.", "parameters": {}}]"#, false),
    ])
    func aCallThatIsLeftInTheTextIsNoAnswer(_ text: String, _ isUseless: Bool) {
        let request = ModelRequest(messages: [.user("go")], tools: [AnyTool(TransferTool(log: CallLog()))])
        #expect((UselessAnswer.reason(ModelResponse(text: text), to: request) != nil) == isUseless)
    }

    @Test func anotherToolIsAnotherCallUnderTheSameID() throws {
        let response = try assembled(["move", "look"].map { Self.call(#""index":0,"id":"call_1","#, $0, #""{}""#) })
        #expect(response.calls.map(\.tool) == ["move", "look"] && Set(response.calls.map(\.id)).count == 2)
    }

    @Test func aShortTimeOutCutsNoSteadyAnswer() {
        let request = HTTPRequest.toModel("http://h", "/a", [:], [:], streams: true, silence: .seconds(30))
        #expect(request.timeout == .seconds(3600) && request.stallTimeout == .seconds(30))
    }

    @Test(arguments: [(#""id":"a","#, "move_all"), (#""id":"a","#, "_all"), ("", "_all")])
    func aNameMayGrow(_ id: String, _ more: String) throws {
        let response = try assembled([
            Self.call(#""index":0,"id":"a","#, "move", #""""#), Self.call(#""index":0,"# + id, more, #""{}""#),
        ])
        #expect(response.calls.map(\.tool) == ["move_all"])
    }

    @Test func aPieceUnderANewIndexContinuesAnIncompleteCall() throws {
        let response = try assembled([
            Self.call(#""index":0,"id":"a","#, "move", #""{\"n\"""#), Self.call(#""index":1,"#, "", #"":1}""#),
        ])
        #expect(response.calls.map(\.arguments) == [#"{"n":1}"#])
    }

    @Test func tokensThatAreNumbersStayInTheText() throws {
        let deltas = [#""$""#, "120", #"".""#, "50", "null", #"" ""#, "true"].map { #"{"content":\#($0)}"# }
        #expect(try assembled(deltas, finish: "stop").text == "$120.50 true")
    }

    @Test func aLaterStopHidesNoLimit() throws {
        var assembler = OpenAIStreamAssembler()
        for reason in ["length", "stop"] { _ = try assembler.feed(#"{"choices":[{"finish_reason":"\#(reason)"}]}"#) }
        #expect(try assembler.response().finishReason == .length)
    }

    @Test func anEmptyEntryIsNoCall() throws {
        let deltas = [
            Self.call(#""index":0,"id":"a","#, "pay", #"{"n":1}"#), Self.call(#""index":1,"id":"b","#, "", #""""#),
        ]
        #expect(try assembled(deltas).calls.map(\.tool) == ["pay"])
    }

    /// Bedrock's gateway counts from -1 if the answer has no text.
    @Test func anIndexMayBeNegative() throws {
        let deltas = [Self.call(#""index":-1,"id":"a","#, "pay", #""{""#), Self.call(#""index":-1,"#, "", #""}""#)]
        #expect(try assembled(deltas).calls == [ToolCall(id: "a", tool: "pay", arguments: "{}")])
    }

    @Test(arguments: [("stop", ModelResponse.FinishReason.toolCalls), ("length", .length)])
    func theChoicesOfAnAnswerAreItsParts(_ first: String, _ reason: ModelResponse.FinishReason) throws {
        let calls = ["a", "b"].map {
            #"{"message":\#(Self.call(#""id":"\#($0)","#, "pay", "{}")),"finish_reason":"tool_calls"}"#
        }
        let choices = [#"{"message":{"content":"I pay."},"finish_reason":"\#(first)"}"#] + calls
        let response = try OpenAIAnswer.response(Array(#"{"choices":[\#(choices.joined(separator: ","))]}"#.utf8))
        #expect(response.text == "I pay." && response.calls.map(\.id) == ["a", "b"] && response.finishReason == reason)
    }

    @Test func aGarbledCallGoesBackAsServersAcceptIt() {
        let call = ToolCall(id: "a", tool: "$pay<|x|>", arguments: "null")
        let request = ModelRequest(messages: [.assistant(text: nil, calls: [call])])
        let chat = OpenAIWire.body(request, model: "m", streams: false, OpenAIDialect(baseURL: "http://h/v1"))
        #expect(chat["messages"]?[0]?["tool_calls"]?[0]?["function"] == ["name": "_pay__x__", "arguments": "{}"])
    }
}
