import HoldfastHTTP
import HoldfastRuntime
import LocalHTTPServer
import TestWorld
import Testing

@testable import HoldfastAgents
@testable import HoldfastModels
@testable import HoldfastRunCore

@Suite(.timeLimit(.minutes(1))) struct AnthropicModelTests {
    private static let question: [Message] = [.system("Be brief."), .user("Move 5 credits.")]

    private static let thinking: JSONValue = ["type": "thinking", "thinking": "First look.", "signature": "c2ln"]
    private static let redacted: JSONValue = ["type": "redacted_thinking", "data": "eHg="]
    private static let said: JSONValue = ["type": "text", "text": "I move them."]
    private static let move: JSONValue = [
        "type": "tool_use", "id": "toolu_1", "name": "move", "input": ["amount": 5, "to": "bob"],
        "caller": ["type": "direct"],
    ]
    private static let look: JSONValue = ["type": "tool_use", "id": "toolu_2", "name": "look", "input": [:]]

    private static func message(
        _ content: [JSONValue], stop: JSONValue, _ more: [String: JSONValue] = [:]
    ) -> String {
        JSONValue.object([
            "type": "message", "role": "assistant", "content": .array(content), "stop_reason": stop,
            "usage": ["input_tokens": 10, "cache_read_input_tokens": 90, "output_tokens": 7],
        ]).adding(more).text
    }

    /// A part of the arguments of the first call.
    private static func piece(_ json: String) -> String {
        let delta: JSONValue = ["type": "input_json_delta", "partial_json": .string(json)]
        return JSONValue.object(["type": "content_block_delta", "index": 3, "delta": delta]).text
    }

    /// The same answer in the events of the API's documentation.
    private static let stream = [
        #"{"type":"message_start","message":{"role":"assistant","content":[],"stop_reason":null,"#
            + #""usage":{"input_tokens":10,"cache_read_input_tokens":90,"output_tokens":1}}}"#,
        #"{"type":"ping"}"#,
        #"{"type":"content_block_start","index":0,"content_block":{"type":"thinking","thinking":"","signature":""}}"#,
        #"{"type":"content_block_delta","index":0,"delta":{"type":"thinking_delta","thinking":"First "}}"#,
        #"{"type":"content_block_delta","index":0,"delta":{"type":"thinking_delta","thinking":"look."}}"#,
        #"{"type":"content_block_delta","index":0,"delta":{"type":"signature_delta","signature":"c2ln"}}"#,
        #"{"type":"content_block_stop","index":0}"#,
        #"{"type":"content_block_start","index":1,"content_block":{"type":"redacted_thinking","data":"eHg="}}"#,
        #"{"type":"content_block_start","index":2,"content_block":{"type":"text","text":""}}"#,
        #"{"type":"content_block_delta","index":2,"delta":{"type":"text_delta","text":"I move "}}"#,
        #"{"type":"content_block_delta","index":2,"delta":{"type":"text_delta","text":"them."}}"#,
        #"{"type":"content_block_start","index":3,"content_block":{"type":"tool_use","id":"toolu_1","name":"move","#
            + #""input":{},"caller":{"type":"direct"}}}"#,
        piece(""), piece(#"{"amount": 5"#), piece(#", "to": "bob"}"#),
        #"{"type":"content_block_start","index":4,"content_block":{"type":"tool_use","id":"toolu_2","name":"look","#
            + #""input":{}}}"#,
        #"{"type":"content_block_stop","index":4}"#,
        #"{"type":"message_delta","delta":{"stop_reason":"tool_use"},"usage":{"output_tokens":7}}"#,
        #"{"type":"message_stop"}"#,
    ]

    /// The model refuses to go on if its signed thoughts do not come back unchanged and in their place.
    @Test(arguments: [true, false]) func signedThoughtsReturnThroughTheJournal(streams: Bool) async throws {
        let answer =
            streams
            ? PlayedServer.streams(Self.stream)
            : PlayedServer.sends(
                200,
                Self.message([Self.thinking, Self.redacted, Self.said, Self.move, Self.look], stop: "tool_use"))
        let end = PlayedServer.sends(200, Self.message([["type": "text", "text": "Done."]], stop: "end_turn"))
        try await PlayedServer.run([answer, end, end]) { url, client, log in
            var model = AnthropicModel(name: "claude", baseURL: url, apiKey: APIKey("k1"), client: client)
            model.streams = streams
            let first = try await model.complete(ModelRequest(messages: Self.question)).journalled()
            #expect(first.text == "I move them." && first.finishReason == .toolCalls)
            #expect(first.calls.map(\.tool) == ["move", "look"] && first.calls.map(\.id) == ["toolu_1", "toolu_2"])
            #expect(try JSONValue(text: first.calls[0].arguments) == ["amount": 5, "to": "bob"])
            #expect(first.usage == TokenUsage(input: 100, output: 7, cacheRead: 90))
            let messages = first.continued(Self.question, ["moved", "nothing"]) + [.user("Thanks.")]
            let second = try await model.complete(ModelRequest(messages: messages))
            #expect(second.text == "Done." && second.finishReason == .stop)
            let sent = try JSONValue(text: log.all[1])["messages"]
            #expect(
                sent?[1] == [
                    "role": "assistant", "content": [Self.thinking, Self.redacted, Self.said, Self.move, Self.look],
                ])
            // All results are in the next message, before what a person said.
            #expect(
                sent?[2] == [
                    "role": "user",
                    "content": [
                        ["type": "tool_result", "tool_use_id": "toolu_1", "content": "moved"],
                        ["type": "tool_result", "tool_use_id": "toolu_2", "content": "nothing"],
                        ["type": "text", "text": "Thanks."],
                    ],
                ])
            // Another model cannot read the thoughts of this one.
            model.name = "other"
            _ = try await model.complete(ModelRequest(messages: messages))
            let types = try JSONValue(text: log.all[2])["messages"]?[1]?["content"]?.array?.map { $0["type"] }
            #expect(types == ["text", "tool_use", "tool_use"])
        }
    }

    @Test func aRequestHasTheFormOfTheAPI() async throws {
        let answer: PlayedServer.Answer = { request, responder in
            #expect(request.path == "/v1/messages" && request["x-api-key"] == "k1")
            #expect(request["anthropic-version"] == "2023-06-01" && request["authorization"] == nil)
            try await responder.answer(200, [], Self.message([], stop: "end_turn"))
        }
        try await PlayedServer.run([answer]) { url, client, log in
            var model = AnthropicModel(name: "claude", baseURL: url, apiKey: APIKey("k1"), client: client)
            model.options = ["thinking": ["type": "adaptive"]]
            let tool = AnyTool(TransferTool(log: CallLog()))
            // A call from elsewhere: a strange id, and arguments that are no object.
            let call = ToolCall(id: "functions.a:0", tool: "transfer", arguments: "{oops")
            var request = ModelRequest(
                messages: Self.question + [.assistant(text: "", calls: [call]), .tool(callID: call.id, content: "no")],
                tools: [tool], toolChoice: .required, allowsParallelCalls: false)
            request.output = .object([.required("total", .integer())])
            _ = try await model.complete(request)
            let sent = try JSONValue(text: log.all[0])
            #expect(
                sent == [
                    "model": "claude", "max_tokens": 32000, "stream": true, "thinking": ["type": "adaptive"],
                    "system": .array(
                        ["Be brief.", request.output?.order ?? ""].map { ["type": "text", "text": .string($0)] }),
                    "messages": [
                        ["role": "user", "content": [["type": "text", "text": "Move 5 credits."]]],
                        [
                            "role": "assistant",
                            "content": [
                                [
                                    "type": "tool_use", "id": "functions_a_0", "name": "transfer",
                                    "input": ["INVALID_JSON": "{oops"],
                                ]
                            ],
                        ],
                        [
                            "role": "user",
                            "content": [["type": "tool_result", "tool_use_id": "functions_a_0", "content": "no"]],
                        ],
                    ],
                    "tools": [
                        ["name": "transfer", "description": "Moves credits", "input_schema": tool.parameters.json]
                    ],
                    "tool_choice": ["type": "any", "disable_parallel_tool_use": true],
                    "cache_control": ["type": "ephemeral"],
                ])
        }
    }

    @Test func whatAModelCannotDoIsLearned() async throws {
        func refusal(_ message: String) -> PlayedServer.Answer {
            let error: JSONValue = ["type": "invalid_request_error", "message": .string(message)]
            return PlayedServer.sends(400, JSONValue.object(["type": "error", "error": error]).text)
        }
        let end = PlayedServer.sends(200, Self.message([["type": "text", "text": "{}"]], stop: "end_turn"))
        let limit = "max_tokens: 32000 > 8192, which is the maximum allowed number of output tokens for claude"
        try await PlayedServer.run([
            refusal(limit), refusal("output_config: Extra inputs are not permitted"),
            refusal("`temperature` may only be set to 1 when thinking is enabled."), end, end,
            refusal("messages: wrong"),
        ]) { url, client, log in
            let model = AnthropicModel(name: "claude", baseURL: url, client: client)
            var request = ModelRequest(messages: Self.question)
            request.output = .object()
            request.temperature = 0
            for _ in 0..<2 { #expect(try await model.complete(request).text == "{}") }
            for text in log.all[3...] {
                let sent = try JSONValue(text: text)
                #expect(sent["max_tokens"] == 8192 && sent["output_config"] == nil && sent["temperature"] == nil)
                #expect(sent["system"]?[1]?["text"]?.string?.contains(#""additionalProperties":false"#) == true)
            }
            await #expect(throws: ModelError.refused(status: 400, message: "messages: wrong", attempts: 1)) {
                try await model.complete(request)
            }
        }
    }

    /// What ends a run short of its answer, and the word for it.
    static let stops: [(String, JSONValue, String)] = [
        ("max_tokens", .null, "length limit"), ("model_context_window_exceeded", .null, "length limit"),
        ("refusal", ["type": "refusal", "explanation": "Not this."], "refused"),
        ("pause_turn", .null, "pause_turn"),
        ("novelty", .null, "novelty"),
    ]

    @Test(arguments: stops) func aRunThatStopsShortSaysSo(_ stop: (String, JSONValue, String)) async throws {
        let answer = Self.message([Self.look], stop: .string(stop.0), ["stop_details": stop.1])
        try await PlayedServer.run([PlayedServer.sends(200, answer)]) { url, client, log in
            let calls = CallLog()
            let look = AnyTool(name: "look", description: "Looks.", parameters: .object(), effect: .pure) { _, _ in
                calls.add("called")
                return "seen"
            }
            let agent = Agent(
                model: AnthropicModel(name: "claude", baseURL: url, client: client), tools: try ToolSet([look]))
            var reason = ""
            do {
                let result = try await agent.run("go")
                #expect(!result.isComplete)
                if stop.0 == "refusal" { #expect(result.text == "Not this.") }
                reason = "\(result.stopReason)"
            } catch { reason = "\(error)" }
            #expect(reason.contains(stop.2), "\(reason)")
            #expect(calls.all.isEmpty && log.all.count == 1)
        }
    }

    @Test func cutStreamsAndFailuresInsideThemAreTriedAgain() async throws {
        let begun = Array(Self.stream.prefix(10))
        let overloaded = #"{"type":"error","error":{"type":"overloaded_error","message":"Overloaded"}}"#
        let wrong = #"{"type":"error","error":{"type":"invalid_request_error","message":"too long"}}"#
        try await PlayedServer.run([
            PlayedServer.streams(begun, isCut: true), PlayedServer.streams(begun),
            PlayedServer.streams(begun + [overloaded]), PlayedServer.streams(Self.stream),
            PlayedServer.streams(begun + [wrong]),
        ]) { url, client, log in
            let runtime = ManualClock(skipping: .seconds(100), randomBits: .max)
            let model = AnthropicModel(name: "claude", baseURL: url, client: client, runtime: runtime)
            let retries = CallLog()
            var request = ModelRequest(messages: Self.question)
            request.onRetry = { retries.add("\($0.attempt) \($0.error)") }
            let response = try await model.complete(request)
            #expect(response.calls.count == 2 && log.all.count == 4)
            #expect(
                retries.all == [
                    "2 the model's answer stopped before its end", "3 the model's answer stopped before its end",
                    "4 the model's server answered 529 (tries: 3): Overloaded",
                ])
            await #expect(throws: ModelError.refused(status: 400, message: "too long", attempts: 1)) {
                try await model.complete(request)
            }
        }
    }

    @Test func thoughtsOfAnotherConversationAreLeftOutOnce() async throws {
        let refusal = PlayedServer.sends(400, #"{"error":{"message":"Invalid `signature` in `thinking` block."}}"#)
        try await PlayedServer.run([PlayedServer.streams(Self.stream), refusal, refusal]) { url, client, log in
            let model = AnthropicModel(name: "claude", baseURL: url, client: client)
            let messages = try await model.complete(ModelRequest(messages: Self.question)).continued(
                Self.question, ["a", "b"])
            await #expect(throws: ModelError.self) { try await model.complete(ModelRequest(messages: messages)) }
            #expect(log.all.map { $0.contains("c2ln") } == [false, true, false])
            #expect(log.all.last?.contains("I move them.") == true)
        }
    }

    @Test(arguments: [[0, 0, 0], [0, 1, 2]]) func eachCallCountsOnceWhateverItsIndex(_ indices: [Int64]) throws {
        var answer = AnthropicAnswer(model: "claude")
        for (index, block) in zip(indices, [Self.move, Self.look, Self.move]) {
            let event: JSONValue = ["type": "content_block_start", "index": .integer(index), "content_block": block]
            _ = try answer.feed(event.text)
        }
        _ = try answer.feed(#"{"type":"message_stop"}"#)
        #expect(try answer.response().calls.map(\.tool) == ["move", "look"])
    }

    @Test func aReasonToStopEndsTheAnswer() throws {
        var answer = AnthropicAnswer(model: "claude")
        for event in Self.stream.dropLast() + ["[DONE]"] { _ = try answer.feed(event) }
        #expect(try answer.response().calls.count == 2)
    }

    /// With a format, vLLM lets the model write nothing else, so it never calls a tool.
    @Test(arguments: [(AnthropicModel.defaultBaseURL, true), ("http://localhost:8000/v1", false)])
    func onlyAnthropicGetsAFormatTogetherWithTools(_ url: String, _ isFormatted: Bool) {
        var request = ModelRequest(messages: Self.question, tools: [AnyTool(TransferTool(log: CallLog()))])
        request.output = .object([.required("total", .integer())])
        let wire = AnthropicWire(model: "m", streams: true, outputLimit: 9, dialect: AnthropicDialect(baseURL: url))
        let format: JSONValue = ["type": "json_schema", "schema": request.output?.json ?? .null]
        #expect((wire.body(request)["output_config"]?["format"] == format) == isFormatted)
    }

    @Test(arguments: [7, 8]) func aCallThatUsesUpTheLimitIsCut(_ limit: Int) async throws {
        try await PlayedServer.run([PlayedServer.sends(200, Self.message([Self.look], stop: "tool_use"))]) {
            url, client, _ in
            let model = AnthropicModel(name: "m", baseURL: url, client: client)
            let response = try await model.complete(ModelRequest(messages: Self.question, maxOutputTokens: limit))
            #expect(response.finishReason == (limit == 7 ? .length : .toolCalls))
        }
    }

    /// The servers have aborted the first three, and in the last Qwen has written its call into its thoughts.
    @Test(arguments: [
        message([said], stop: .null), message([said], stop: "network_error"),
        message([said], stop: "schema_enforcement_failed"),
        message([["type": "thinking", "thinking": "<tool_call>{}</tool_call>"]], stop: "end_turn"),
    ])
    func anUnfinishedAnswerIsAskedForAgain(_ first: String) async throws {
        let answers = [first, Self.message([Self.move], stop: "tool_use")].map { PlayedServer.sends(200, $0) }
        try await PlayedServer.run(answers) { url, client, _ in
            let model = AnthropicModel(name: "m", baseURL: url, client: client)
            let request = ModelRequest(
                messages: Self.question + [.tool(callID: "a", content: "ok")],
                tools: [AnyTool(TransferTool(log: CallLog()))])
            let response = try await model.complete(request)
            #expect(response.calls.count == 1)
        }
    }

    @Test(arguments: [(0, [32000, 16000, 8000, 4000]), (10000, [32000, 16000])])
    func theLimitGivesWayToTheConversation(thoughts: Int, expected: [Int]) async throws {
        let refusals = expected.map {
            PlayedServer.sends(
                400, #"{"error":{"message":"context length is 8192, you requested \#($0) output tokens"}}"#)
        }
        try await PlayedServer.run(refusals) { url, client, log in
            var model = AnthropicModel(name: "m", baseURL: url, client: client)
            model.options = ["thinking": ["budget_tokens": .integer(Int64(thoughts))]]
            let error = await #expect(throws: ModelError.self) {
                try await model.complete(ModelRequest(messages: Self.question))
            }
            let limits = try log.all.map { try JSONValue(text: $0)["max_tokens"] }
            #expect(error?.isTooLong == true && limits == expected.map { .integer(Int64($0)) })
        }
    }
}
