import HoldfastHTTP
import Testing

@testable import HoldfastAgents
@testable import HoldfastModels
@testable import HoldfastRunCore

/// Servers that begin an answer twice, or refuse what they have sent themselves.
@Suite(.timeLimit(.minutes(1))) struct ConfusedServersTests {
    private func feed(_ fresh: some AnswerAssembler, _ events: [JSONValue]) throws(ModelError) {
        var assembler = fresh
        for event in events { _ = try assembler.feed(event.text) }
    }

    @Test func aStreamThatBeginsAgainCountsAsCut() throws {
        func check(_ assembler: some AnswerAssembler, _ content: JSONValue, start: (JSONValue) -> JSONValue) throws {
            try feed(assembler, [start("a"), start("b"), content, start("b")])
            let error = #expect(throws: ModelError.self) { try feed(assembler, [start("a"), content, start("b")]) }
            #expect(error?.description == ModelError.endedEarly.description)
        }
        let call: JSONValue = ["type": "function_call", "call_id": "c", "name": "refund"]
        let contents: [JSONValue] = [
            ["type": "response.output_item.added", "output_index": 0, "item": call],
            ["type": "response.output_text.delta", "delta": "The refund is "],
        ]
        for content in contents {
            try check(ResponsesAnswer(model: "m"), content) { ["type": "response.created", "response": ["id": $0]] }
        }
        let block: JSONValue = ["type": "content_block_start", "index": 0, "content_block": ["type": "text"]]
        try check(AnthropicAnswer(model: "m"), block) { ["type": "message_start", "message": ["id": $0]] }
    }

    @Test func repeatedIDsAreRenamedAfterARefusal() async throws {
        let messages: [Message] = ["f:0", "f:0", "f:1"].flatMap { id -> [Message] in
            [
                .assistant(text: nil, calls: [ToolCall(id: id, tool: "f", arguments: "{}")]),
                .tool(callID: id, content: "done"),
            ]
        }
        let refusal = PlayedServer.sends(400, #"{"error":{"message":"tool call id f:0 is duplicated"}}"#)
        try await PlayedServer.run([refusal, refusal]) { url, client, log in
            let model = OpenAIModel(name: "m", baseURL: url, client: client)
            await #expect(throws: ModelError.self) { try await model.complete(ModelRequest(messages: messages)) }
            let ids = log.all.map { $0.matches(of: /"f:(\d)"/).map(\.1).joined() }
            #expect(ids == ["000011", "001122"])
        }
    }

    @Test(arguments: [
        ("Invalid `data` in `redacted_thinking` block", true), ("Corrupted thought signature.", false),
        ("`thinking` blocks in the latest assistant message cannot be modified", true),
        ("Could not decrypt the provided encrypted_content", true),
        ("temperature is too high", false),
    ])
    func refusedThoughtsAreLeftOut(_ refusal: String, _ isLeftOut: Bool) {
        var call = ToolCall(id: "a", tool: "f", arguments: "{}")
        call.echo = ["signature": "x"]
        var request = ModelRequest(messages: [.assistant(text: nil, calls: [call])])
        #expect(request.dropThoughts(after: refusal) == isLeftOut)
    }

    @Test(arguments: [(1002, true), (1024, true), (1008, false)])
    func errorsOfMiniMaxAreNamed(_ code: Int64, _ isPassing: Bool) throws {
        let answer: JSONValue = ["choices": .null, "base_resp": ["status_code": .integer(code), "status_msg": "why"]]
        let errors = [
            #expect(throws: ModelError.self) { try OpenAIAnswer.response(answer.bytes) },
            #expect(throws: ModelError.self) { try feed(OpenAIStreamAssembler(), [answer]) },
        ]
        #expect(errors.allSatisfy { $0?.description.contains("why") == true && $0?.isPassing == isPassing })
        try feed(OpenAIStreamAssembler(), [["base_resp": ["status_code": 0, "status_msg": ""]]])
    }

    /// The slots of llama-server share one cache, which other requests may have filled.
    @Test func aFullCacheIsTriedAgain() async throws {
        let refusal = PlayedServer.sends(500, #"{"error":{"message":"Context size has been exceeded."}}"#)
        let answer = PlayedServer.sends(200, #"{"choices":[{"message":{"content":"hi"},"finish_reason":"stop"}]}"#)
        try await PlayedServer.run([refusal, answer]) { url, client, _ in
            let model = OpenAIModel(name: "m", baseURL: url, client: client)
            let response = try await model.complete(ModelRequest(messages: [.user("go")]))
            #expect(response.text == "hi")
        }
    }

    @Test func deepSeekGetsEmptyThoughts() {
        var dialect = AnthropicDialect(baseURL: "http://h")
        let refusal = "The `content[].thinking` in the thinking mode must be passed back to the API."
        let learned = [1, 2].map { _ in dialect.learn(status: 400, refusal: refusal) }
        #expect(learned == [true, false])
        let request = ModelRequest(messages: [.user("go"), .assistant(text: "Done.", calls: [])])
        let turns = AnthropicWire(model: "m", streams: true, outputLimit: 9, dialect: dialect).body(request)["messages"]
        #expect(turns?.array?.map { $0["content"]?[0]?["type"] } == ["text", "thinking"])
    }

    @Test(arguments: [
        #""message":"The `reasoning_text` in the thinking mode must be passed back to the API.""#,
        #""message":"Param Incorrect","param":"Missing `reasoning_content` field""#,
    ])
    func theResponsesAPIGetsThoughtsToo(_ error: String) async throws {
        let refusal = PlayedServer.sends(400, #"{"error":{\#(error)}}"#)
        try await PlayedServer.run([refusal, refusal]) { url, client, log in
            let model = OpenAIResponsesModel(name: "m", baseURL: url, client: client)
            let request = ModelRequest(messages: [.user("a"), .assistant(text: "b", calls: []), .user("c")])
            await #expect(throws: ModelError.self) { try await model.complete(request) }
            #expect(log.all.map { $0.contains("reasoning_text") } == [false, true])
        }
    }

    @Test func claudesLongNumberIsNotRounded() throws {
        let arguments = #"{"n": 12345678901234567890}"#
        let events: [JSONValue] = [
            ["type": "content_block_start", "index": 0, "content_block": ["type": "tool_use", "name": "f"]],
            [
                "type": "content_block_delta", "index": 0,
                "delta": ["type": "input_json_delta", "partial_json": .string(arguments)],
            ],
            ["type": "message_stop"],
        ]
        var answer = AnthropicAnswer(model: "m")
        for event in events { _ = try answer.feed(event.text) }
        #expect(try answer.response().calls.map(\.arguments) == [arguments])
    }

    @Test func thoughtsAloneAreNoAnswerToAResult() {
        let request = ModelRequest(messages: [.tool(callID: "a", content: "done")])
        #expect(UselessAnswer.reason(ModelResponse(text: "<think>Now refund.</think>"), to: request) != nil)
        #expect(UselessAnswer.reason(ModelResponse(text: ""), to: request) == nil)
    }

    @Test func gemmasCallInItsThoughtsIsNoticed() {
        #expect(WrittenCalls.isInThoughts("Go.<|tool_call>call:refund{}<tool_call|><|tool_response>", text: ""))
    }
}
