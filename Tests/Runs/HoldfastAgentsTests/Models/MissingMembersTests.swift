import HoldfastHTTP
import Testing

@testable import HoldfastAgents
@testable import HoldfastModels
@testable import HoldfastRunCore

/// Answers in which a server leaves out members, sends them empty, or puts them in another place.
@Suite struct MissingMembersTests {
    private func assembled(_ fresh: some AnswerAssembler, _ events: [JSONValue]) throws -> ModelResponse {
        var assembler = fresh
        for event in events { _ = try assembler.feed(event.text) }
        return try assembler.response()
    }

    @Test(arguments: [0, 1]) func claudesCallsGetIDs(_ secondIndex: Int64) throws {
        let blocks: [JSONValue] = [(0, 1), (secondIndex, 2)].map { index, amount in
            [
                "type": "content_block_start", "index": .integer(index),
                "content_block": ["type": "tool_use", "id": "", "name": "move", "input": ["n": .integer(amount)]],
            ]
        }
        let end: JSONValue = ["type": "message_delta", "delta": ["stop_reason": "tool_use"]]
        let calls = try assembled(AnthropicAnswer(model: "m"), blocks + [end]).calls
        #expect(calls.map(\.id) == ["call_0", "call_1"] && calls.map(\.arguments) == [#"{"n":1}"#, #"{"n":2}"#])
    }

    /// Each call may be missing from the events in the middle, or from the last one.
    @Test(arguments: [(2, 2, 1), (2, 2, 0), (2, 0, 0), (1, 2, 1), (0, 2, 1)])
    func callsOfTheResponsesAPIGetIDs(_ done: Int, _ last: Int, _ step: Int) throws {
        let items: [JSONValue] = [1, 2].map {
            ["type": "function_call", "call_id": "", "name": "move", "arguments": .string(#"{"n":\#($0)}"#)]
        }
        let events: [JSONValue] = items.prefix(done).enumerated().map {
            ["type": "response.output_item.done", "output_index": .integer(Int64($0 * step)), "item": $1]
        }
        let end: JSONValue = ["type": "response.completed", "response": ["output": .array(Array(items.prefix(last)))]]
        let response = try assembled(ResponsesAnswer(model: "m"), events + [end])
        #expect(response.calls.map(\.arguments) == [#"{"n":1}"#, #"{"n":2}"#])
        let request = ModelRequest(messages: response.continued([], ["a", "b"]))
        let input = ResponsesWire(model: "m", streams: false).body(request)["input"]?.array
        #expect(input?.map { $0["call_id"] } == ["call_0", "call_1", "call_0", "call_1"])
    }

    @Test func anErrorWithEmptyFieldsIsNone() throws {
        let error: JSONValue = ["message": "", "type": "", "code": .null, "status": 0]
        let chat: JSONValue = ["error": error, "choices": [["delta": ["content": "hi"], "finish_reason": "stop"]]]
        #expect(try assembled(OpenAIStreamAssembler(), [chat]).text == "hi")
        let claude: JSONValue = [
            "error": error, "content": [["type": "text", "text": "hi"]], "stop_reason": "end_turn",
        ]
        #expect(try AnthropicAnswer(model: "m").response(claude.bytes).text == "hi")
        #expect(ReportedError(["message": "", "code": 429])?.status == 429)
    }

    @Test(arguments: [(JSONSchema.object(), true), (.object([.optional("n", .integer())]), false)])
    func aCallNeedsNoReasonIfItsToolHasNoArguments(_ parameters: JSONSchema, _ isWhole: Bool) {
        let tool = AnyTool(name: "look", description: "Looks.", parameters: parameters, effect: .pure) { _, _ in nil }
        let call = ToolCall(id: "a", tool: "look", arguments: "{}")
        var ends = AnswerEnds.withReason
        let whole = ends.whole(
            ModelResponse(text: nil, calls: [call], finishReason: .missing), tools: [tool], canAskAgain: true)
        #expect((whole != nil) == isWhole)
    }

    @Test func anEventThatLacksItsEndBeforeTheNextOneIsACut() throws {
        var (decoder, assembler) = (ServerSentEventDecoder(), OpenAIStreamAssembler())
        let event = try #require(try decoder.feed("data: {\"choices\":[]}data: {\"choices\":[]}\n\n".utf8).first)
        #expect(throws: ModelError.endedEarly) { try assembler.feed(event) }
    }

    @Test(arguments: [0, 1]) func claudesTextNeedsNoBlockOfItsOwn(_ index: Int64) throws {
        let events: [JSONValue] = [
            ["type": "content_block_start", "index": 0, "content_block": ["type": "thinking", "thinking": "Hm."]],
            ["type": "content_block_delta", "index": .integer(index), "delta": ["type": "text_delta", "text": "hi"]],
            ["type": "message_delta", "delta": ["stop_reason": "end_turn"]],
        ]
        #expect(try assembled(AnthropicAnswer(model: "m"), events).text == "hi")
    }

    @Test(arguments: [(JSONValue.null, 1), ("done", 0)])
    func anMCPCallWithoutOutputIsOurs(_ output: JSONValue, _ count: Int) throws {
        let item: JSONValue = ["type": "mcp_call", "id": "m1", "name": "pay", "arguments": "{}", "output": output]
        #expect(
            try ResponsesAnswer(model: "m").response(JSONValue.object(["output": [item]]).bytes).calls.count == count)
    }

    @Test(arguments: [(#","parameters":{"n":1}"#, [#"{"n":1}"#]), ("", ["{}"]), (#","n":1"#, [])])
    func aWrittenCallLosesNoArguments(_ members: String, _ arguments: [String]) {
        let tool = AnyTool(name: "pay", description: "Pays.", parameters: .object(), effect: .pure) { _, _ in nil }
        let written = ModelResponse(text: #"<tool_call>{"name":"pay"\#(members)}</tool_call>"#)
        let found = WrittenCalls.found(in: written, ModelRequest(messages: [], tools: [tool]))
        #expect(found.calls.map(\.arguments) == arguments)
    }

    @Test func aTextThatIsRepeatedCountsOnce() throws {
        let texts: [JSONValue] = ["It is 1", "It is 12.", "It is 12."]
        let chat: JSONValue = ["choices": .array(texts.map { ["message": ["content": $0], "finish_reason": "stop"] })]
        #expect(try OpenAIAnswer.response(chat.bytes).text == "It is 12.")
        let items: JSONValue = ["output": .array(texts.map { ["type": "message", "content": [["text": $0]]] })]
        #expect(try ResponsesAnswer(model: "m").response(items.bytes).text == "It is 12.")
    }

    @Test func aCallGoesBackWithItsSignaturesAndWithoutAnEmptyTextIfThatIsRefused() throws {
        let call: JSONValue = [
            "id": "a", "type": "function", "thoughtSignature": "s1",
            "function": ["name": "pay", "arguments": "{}", "thought_signature": "s2"],
        ]
        let answer = try OpenAIAnswer.response(
            JSONValue.object(["choices": [["message": ["tool_calls": [call]]]]]).bytes)
        var dialect = OpenAIDialect(baseURL: "http://h/v1")
        let learned = (0..<2).map { _ in
            dialect.learn(status: 400, refusal: "messages: text content blocks must be non-empty", sent: [:])
        }
        let request = ModelRequest(messages: answer.continued([], []))
        let sent = OpenAIWire.body(request, model: "m", streams: false, dialect)["messages"]?[0]
        #expect(learned == [true, false] && sent == ["role": "assistant", "tool_calls": [call]])
    }

    @Test func alternativesAreNotAskedFor() async throws {
        let answer = #"{"choices":[{"message":{"content":"hi"},"finish_reason":"stop"}]}"#
        try await PlayedServer.run([PlayedServer.sends(200, answer)]) { url, client, log in
            var model = OpenAIModel(name: "m", baseURL: url, apiKey: nil, streams: false, client: client)
            model.options = ["n": 2, "seed": 1]
            _ = try await model.complete(ModelRequest(messages: [.user("Go.")]))
            let sent = try JSONValue(text: log.all[0])
            #expect(sent["seed"] == 1 && sent.object?.keys.contains("n") == false)
        }
    }

    @Test func tokensCountWhereverTheyAreReported() throws {
        let kimi: JSONValue = ["choices": [["finish_reason": "stop", "usage": ["prompt_tokens": 9]]]]
        #expect(try assembled(OpenAIStreamAssembler(), [kimi]).usage.input == 9)
        let groq: JSONValue = ["choices": [["finish_reason": "stop"]], "x_groq": ["usage": ["prompt_tokens": 9]]]
        #expect(try assembled(OpenAIStreamAssembler(), [groq]).usage.input == 9)
        let events: [JSONValue] = [
            ["type": "message_start", "message": ["usage": ["input_tokens": 9]]],
            [
                "type": "message_delta", "delta": ["stop_reason": "end_turn"],
                "usage": ["input_tokens": 0, "output_tokens": 2],
            ],
        ]
        #expect(try assembled(AnthropicAnswer(model: "m"), events).usage == TokenUsage(input: 9, output: 2))
    }

    @Test func aCutCountsWithoutItsStatus() throws {
        let answer: JSONValue = ["output": [], "incomplete_details": ["reason": "max_output_tokens"]]
        #expect(try ResponsesAnswer(model: "m").response(answer.bytes).finishReason == .length)
    }
}
