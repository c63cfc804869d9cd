import HoldfastHTTP
import HoldfastRuntime
import LocalHTTPServer
import TestWorld
import Testing

@testable import HoldfastAgents
@testable import HoldfastModels
@testable import HoldfastRunCore

@Suite(.timeLimit(.minutes(1))) struct OpenAIResponsesModelTests {
    private static let question: [Message] = [.system("Be brief."), .user("Move 5 credits.")]

    private static let reasoning: JSONValue = [
        "type": "reasoning", "id": "rs_1", "summary": [], "encrypted_content": "gAAA",
    ]
    private static let said: JSONValue = [
        "type": "message", "id": "msg_1", "role": "assistant", "status": "completed", "phase": "commentary",
        "content": [["type": "output_text", "text": "I move them.", "annotations": []]],
    ]
    private static let move: JSONValue = [
        "type": "function_call", "id": "fc_1", "call_id": "call_1", "name": "move", "arguments": #"{"amount":5}"#,
        "status": "completed",
    ]

    private static func answer(_ output: [JSONValue], _ more: [String: JSONValue] = [:]) -> JSONValue {
        JSONValue.object([
            "id": "resp_1", "object": "response", "status": "completed", "error": .null, "incomplete_details": .null,
            "output": .array(output), "usage": ["input_tokens": 100, "output_tokens": 7, "total_tokens": 107],
        ]).adding(more)
    }

    private static func event(_ type: String, _ members: [String: JSONValue]) -> String {
        JSONValue.object(members).adding(["type": .string(type)]).text
    }

    private static let stream = [
        event("response.created", ["response": answer([], ["status": "in_progress"])]),
        // The thoughts of this event are not complete yet.
        event("response.output_item.added", ["output_index": 0, "item": ["type": "reasoning", "id": "rs_1"]]),
        event("response.output_item.done", ["output_index": 0, "item": reasoning]),
        event("response.output_text.delta", ["output_index": 1, "delta": "I move "]),
        event("response.output_text.delta", ["output_index": 1, "delta": "them."]),
        event("response.output_item.done", ["output_index": 1, "item": said]),
        event("response.function_call_arguments.delta", ["output_index": 2, "delta": #"{"amount":5}"#]),
        event("response.output_item.done", ["output_index": 2, "item": move]),
        event("response.completed", ["response": answer([])]),
    ]

    /// The server keeps nothing, so its encrypted thoughts must come back unchanged and in their place.
    @Test(arguments: [true, false]) func encryptedThoughtsReturnThroughTheJournal(streams: Bool) async throws {
        let first = Self.answer([Self.reasoning, Self.said, Self.move]).text
        let end = PlayedServer.sends(200, Self.answer([Self.said]).text)
        let answer = streams ? PlayedServer.streams(Self.stream) : PlayedServer.sends(200, first)
        try await PlayedServer.run([answer, end]) { url, client, log in
            var model = OpenAIResponsesModel(name: "gpt", baseURL: url, client: client)
            model.streams = streams
            let texts = CallLog()
            var response = try await model.complete(ModelRequest(messages: Self.question)) { texts.add($0) }
            response = try response.journalled()
            #expect(response.text == "I move them." && response.finishReason == .toolCalls)
            #expect(texts.all.joined() == (streams ? "I move them." : ""))
            #expect(response.usage == TokenUsage(input: 100, output: 7))
            #expect(response.calls.map(\.id) == ["call_1"] && response.calls[0].arguments == #"{"amount":5}"#)
            // A person has allowed less.
            response.calls[0].arguments = #"{"amount":4}"#
            let messages = response.continued(Self.question, ["moved"])
            let last = try await model.complete(ModelRequest(messages: messages))
            #expect(last.finishReason == .stop && last.calls.isEmpty)
            #expect(
                try JSONValue(text: log.all[1])["input"] == [
                    ["role": "system", "content": "Be brief."], ["role": "user", "content": "Move 5 credits."],
                    Self.reasoning, Self.said, Self.move.adding(["arguments": #"{"amount":4}"#]),
                    ["type": "function_call_output", "call_id": "call_1", "output": "moved"],
                ])
        }
    }

    @Test func aRequestHasTheFormOfTheAPI() async throws {
        let answer: PlayedServer.Answer = { request, responder in
            #expect(request.path == "/v1/responses" && request["authorization"] == "Bearer k1")
            try await responder.answer(200, [], Self.answer([Self.said]).text)
        }
        let refusal = #"{"error":{"message":"Encrypted content is not supported with this model."}}"#
        let thinking = #"{"error":{"message":"'temperature' is not supported with this model."}}"#
        try await PlayedServer.run([
            PlayedServer.sends(400, refusal), PlayedServer.sends(400, thinking), answer, answer, answer,
        ]) { url, client, log in
            var model = OpenAIResponsesModel(name: "gpt", baseURL: url, apiKey: APIKey("k1"), client: client)
            model.options = ["reasoning": ["effort": "high"], "text": ["verbosity": "low"]]
            let tool = AnyTool(TransferTool(log: CallLog()))
            var request = ModelRequest(
                messages: [.assistant(text: "Hello.", calls: []), .user("go")], tools: [tool],
                toolChoice: .tool(named: "transfer"), temperature: 0, maxOutputTokens: 9)
            _ = try await model.complete(request)
            let form: JSONValue = [
                "model": "gpt", "store": false, "stream": true, "max_output_tokens": 9,
                "reasoning": ["effort": "high"],
                "input": [
                    ["type": "message", "role": "assistant", "content": "Hello."], ["role": "user", "content": "go"],
                ],
                "tools": [
                    [
                        "type": "function", "name": "transfer", "description": "Moves credits", "strict": false,
                        "parameters": tool.parameters.json,
                    ]
                ],
                "tool_choice": ["type": "function", "name": "transfer"],
                "text": ["verbosity": "low"],
            ]
            let first = form.adding(["include": ["reasoning.encrypted_content"], "temperature": 0])
            #expect(try JSONValue(text: log.all[0]) == first)
            #expect(try JSONValue(text: log.all[2]) == form)
            // Ollama would call no tool if it had the format.
            request.output = .object()
            _ = try await model.complete(request)
            #expect(!log.all[3].contains("json_schema") && log.all[3].contains(#""role":"system""#))
            request.tools = []
            _ = try await model.complete(request)
            let format: JSONValue = [
                "type": "json_schema", "strict": false, "name": "answer", "schema": JSONSchema.object().json,
            ]
            #expect(try JSONValue(text: log.all[4])["text"] == ["verbosity": "low", "format": format])
        }
    }

    private static let refusal: JSONValue = [
        "type": "message", "role": "assistant", "content": [["type": "refusal", "refusal": "I cannot."]],
    ]

    /// What ends a run short of its answer, and the word for it.
    static let stops: [(JSONValue, String)] = [
        (answer([move], ["status": "incomplete", "incomplete_details": ["reason": "max_output_tokens"]]), "length"),
        (answer([move], ["status": "incomplete", "incomplete_details": ["reason": "content_filter"]]), "refused"),
        (answer([move], ["status": "incomplete", "incomplete_details": ["reason": "steered"]]), "steered"),
        (answer([], ["status": "cancelled"]), "cancelled"), (answer([refusal]), "refused"),
        (
            answer([], ["status": "failed", "error": ["code": "invalid_prompt", "message": "not allowed"]]),
            "not allowed"
        ),
    ]

    @Test(arguments: stops, [true, false])
    func aRunThatStopsShortSaysSo(_ stop: (JSONValue, String), streams: Bool) async throws {
        let type = "response.\(stop.0["status"]?.string ?? "")"
        let answer =
            streams && type != "response.cancelled"
            ? PlayedServer.streams([Self.event(type, ["response": stop.0])]) : PlayedServer.sends(200, stop.0.text)
        try await PlayedServer.run([answer]) { url, client, log in
            let agent = Agent(model: OpenAIResponsesModel(name: "gpt", baseURL: url, client: client))
            var reason = ""
            do {
                let result = try await agent.run("go")
                #expect(!result.isComplete)
                reason = "\(result.stopReason)"
            } catch { reason = "\(error)" }
            #expect(reason.contains(stop.1), "\(reason)")
            #expect(log.all.count == 1)
        }
    }

    @Test func cutStreamsAndFailuresInsideThemAreTriedAgain() async throws {
        let begun = Array(Self.stream.prefix(4))
        let failed = Self.answer(
            [], ["status": "failed", "error": ["code": "server_error", "message": "try again"]])
        try await PlayedServer.run([
            PlayedServer.streams(begun, isCut: true), PlayedServer.streams(begun),
            PlayedServer.streams(begun + [Self.event("response.failed", ["response": failed])]),
            PlayedServer.streams([Self.event("error", ["code": "rate_limit_exceeded", "message": "slow down"])]),
            PlayedServer.streams(Self.stream),
        ]) { url, client, log in
            let runtime = ManualClock(skipping: .seconds(100), randomBits: .max)
            let model = OpenAIResponsesModel(name: "gpt", baseURL: url, client: client, runtime: runtime)
            let response = try await model.complete(ModelRequest(messages: Self.question))
            #expect(response.calls.count == 1 && log.all.count == 5)
        }
    }

    @Test func overloadAndAzuresRateLimitAreWaitedFor() async throws {
        let failed = Self.event("response.failed", ["response": Self.answer([], ["status": "failed"])])
        let limit = Self.event("error", ["error": ["code": "rate_limit_exceeded", "message": "slow down"]])
        let azure: PlayedServer.Answer = { _, responder in
            try await responder.answer(
                200, [("content-type", "text/event-stream"), ("retry-after", "20")],
                "data: \(failed)\n\ndata: \(limit)\n\n")
        }
        try await PlayedServer.run([
            azure, PlayedServer.streams([failed]),
            PlayedServer.streams([Self.event("error", ["code": "server_is_overloaded"])]),
            PlayedServer.streams(Self.stream),
        ]) { url, client, _ in
            let (runtime, retries) = (ManualClock(skipping: .seconds(100), randomBits: .max), CallLog())
            let model = OpenAIResponsesModel(name: "gpt", baseURL: url, client: client, runtime: runtime)
            var request = ModelRequest(messages: Self.question)
            request.onRetry = { retries.add("\($0.error), \($0.wait)") }
            _ = try await model.complete(request)
            #expect(retries.all.count == 3 && retries.all[0].hasSuffix("slow down, 20.0 seconds"))
        }
    }

    @Test func commentaryIsNoPartOfTheFinalAnswer() throws {
        let final = Self.said.adding(["phase": "final_answer", "content": [["text": "Paid."]]])
        let blank = final.adding(["content": [["text": ""]]])
        for (items, text) in [([Self.said, final, final], "Paid."), ([Self.said, blank], "I move them.")] {
            #expect(try ResponsesAnswer(model: "gpt").response(Self.answer(items).bytes).text == text)
        }
    }

    @Test func thePartsOfAStreamFillEachOthersGaps() throws {
        func read(_ deltas: [String] = [], done: [JSONValue], last: [JSONValue] = []) throws -> ModelResponse {
            var answer = ResponsesAnswer(model: "gpt")
            let items = done.map { Self.event("response.output_item.done", ["output_index": 2, "item": $0]) }
            for event in deltas + items + [Self.event("response.completed", ["response": Self.answer(last)])] {
                _ = try answer.feed(event)
            }
            return try answer.response()
        }
        let (other, bare) = (Self.move.adding(["call_id": "call_2"]), Self.move.adding(["arguments": ""]))
        #expect(try read(done: [Self.move, other, other]).calls.map(\.id) == ["call_1", "call_2"])
        #expect(try read(Array(Self.stream[3...4]), done: [Self.said.adding(["content": []])]).text == "I move them.")
        for response in [
            try read([Self.stream[6]], done: [bare]), try read(done: [bare], last: [Self.move]),
            try read(done: [Self.said], last: [Self.said, Self.move]), try read(done: [Self.move], last: [other]),
        ] {
            #expect(response.calls.map(\.arguments) == [#"{"amount":5}"#])
        }
        #expect(try read(done: [Self.move], last: [Self.move, other]).calls.map(\.id) == ["call_1", "call_2"])
        let begun = [Self.event("response.output_item.added", ["output_index": 2, "item": bare]), Self.stream[6]]
        for response in [
            try read(begun, done: []), try read(begun, done: [Self.said]), try read(begun, done: [Self.move]),
            try read(begun, done: [], last: [other]), try read(done: [], last: [Self.move, Self.move]),
            try read(done: [Self.move.adding(["arguments": ["amount": 5]])]),
        ] {
            #expect(response.calls.map(\.arguments) == [#"{"amount":5}"#])
        }
        let elsewhere = Self.event("response.output_item.added", ["output_index": 1, "item": other])
        #expect(try read([elsewhere], done: [Self.move]).calls.map(\.id) == ["call_1"])
        #expect(try read(done: [bare]).calls.map(\.arguments) == ["{}"])
        let whole = Self.event("response.function_call_arguments.done", ["output_index": 2, "arguments": #"{"a":1}"#])
        #expect(try read([whole], done: [bare]).calls.map(\.arguments) == [#"{"a":1}"#])
        let signed = try read(done: [["type": "reasoning", "id": "rs_1"], Self.move], last: [Self.reasoning])
        #expect(signed.calls.first?.echo?["openai-responses"]?["before"] == [Self.reasoning])
    }

    @Test func refusedThoughtsAreLeftOutOfThatRequestOnly() async throws {
        let refusal = PlayedServer.sends(400, #"{"error":"The encrypted content gAAA could not be verified."}"#)
        let answer = PlayedServer.streams(Self.stream)
        try await PlayedServer.run([answer, refusal, answer, answer]) { url, client, log in
            let model = OpenAIResponsesModel(name: "gpt", baseURL: url, client: client)
            let messages = try await model.complete(ModelRequest(messages: Self.question)).continued(
                Self.question, ["moved"])
            for _ in 1...2 { _ = try await model.complete(ModelRequest(messages: messages)) }
            #expect(log.all.map { $0.contains("gAAA") || $0.contains("fc_1") } == [false, true, false, true])
            #expect(log.all.allSatisfy { $0.contains("reasoning.encrypted_content") })
        }
    }

    @Test func thoughtsInTheTextAreNoAnswer() async throws {
        let said = Self.said.adding(["content": [["type": "output_text", "text": "<think>hm</think>4"]]])
        try await PlayedServer.run([PlayedServer.sends(200, Self.answer([said]).text)]) { url, client, _ in
            let model = OpenAIResponsesModel(name: "gpt", baseURL: url, client: client)
            let response = try await model.complete(ModelRequest(messages: Self.question))
            #expect(response.text == "4")
        }
    }

    /// Ollama says `completed` although the limit has cut the answer.
    @Test(arguments: [7, 8]) func aTextThatUsesUpTheLimitIsCut(_ limit: Int) async throws {
        try await PlayedServer.run([PlayedServer.sends(200, Self.answer([Self.said]).text)]) { url, client, _ in
            let model = OpenAIResponsesModel(name: "m", baseURL: url, client: client)
            let response = try await model.complete(ModelRequest(messages: Self.question, maxOutputTokens: limit))
            #expect(response.finishReason == (limit == 7 ? .length : .stop))
        }
    }

    @Test func aCallInTheThoughtsIsAnnouncedAndMissing() throws {
        let thoughts: JSONValue = ["type": "reasoning", "content": [["text": "<tool_call>{}</tool_call>"]]]
        #expect(try ResponsesAnswer(model: "m").response(Self.answer([thoughts]).bytes).finishReason == .toolCalls)
    }

    @Test func openRoutersLastEventEndsAStream() throws {
        var answer = ResponsesAnswer(model: "m")
        #expect(try answer.feed(Self.event("response.done", ["response": Self.answer([Self.move])])))
        #expect(try answer.response().calls.map(\.tool) == ["move"])
    }
}
