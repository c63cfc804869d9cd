import HoldfastHTTP
import Testing

@testable import HoldfastAgents

/// Answers in which a server leaves out members, or sends them empty.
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
        let input = ResponsesWire(model: "m", streams: false, unknown: []).body(request)["input"]?.array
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
}
