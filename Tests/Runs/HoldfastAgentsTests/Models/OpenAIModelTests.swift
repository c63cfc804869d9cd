import HoldfastAgents
import HoldfastHTTP
import HoldfastRuntime
import LocalHTTPServer
import Synchronization
import TestTags
import TestWorld
import Testing

@Suite(.timeLimit(.minutes(1))) struct OpenAIModelTests {
    private static let answer = """
        {"choices":[{"message":{"role":"assistant","content":"hi"},"finish_reason":"stop"}],\
        "usage":{"prompt_tokens":12,"completion_tokens":3}}
        """
    private static let stop = #"{"choices":[{"delta":{},"finish_reason":"stop"}]}"#
    private let request = ModelRequest(messages: [.system("be brief"), .user("hello")])

    /// Runs `body` with a model whose server answers the tries with `answers`, one after the other.
    private func play(
        streams: Bool = false, runtime: ManualClock = ManualClock(skipping: .seconds(100), randomBits: .max),
        apiKey: APIKey? = nil, retry: CallRetry = CallRetry(),
        _ answers: [@Sendable (LocalRequest, LocalResponder) async throws -> Void],
        _ body: @Sendable (OpenAIModel, CallLog) async throws -> Void
    ) async throws {
        try await PlayedServer.run(answers) { url, client, log in
            let model = OpenAIModel(
                name: "m1", baseURL: url + "/", apiKey: apiKey, streams: streams, retry: retry, client: client,
                runtime: runtime)
            try await body(model, log)
        }
    }

    private func failure(_ model: OpenAIModel) async throws -> ModelError {
        do { throw Unexpected(try await model.complete(request)) } catch let error as ModelError { return error }
    }

    private static func sends(_ status: Int, _ text: String, _ fields: [(String, String)] = [])
        -> @Sendable (LocalRequest, LocalResponder) async throws -> Void
    {
        { _, responder in try await responder.answer(status, fields, text) }
    }

    private static func streams(_ events: [String], piece: Int = 7)
        -> @Sendable (LocalRequest, LocalResponder) async throws -> Void
    {
        { _, responder in
            try await responder.head(200, [("content-type", "text/event-stream")])
            let bytes = Array(events.map { "data: \($0)\n\n" }.joined().utf8)
            for start in stride(from: 0, to: bytes.count, by: piece) {
                try await responder.chunk(Array(bytes[start..<min(start + piece, bytes.count)]))
            }
            try await responder.end()
        }
    }

    @Test func asksAndReadsTheAnswer() async throws {
        try await play(
            apiKey: APIKey(" sk-1 \n"),
            [
                { request, responder in
                    #expect(request.method == "POST")
                    #expect(request.path == "/v1/chat/completions")
                    #expect(request["authorization"] == "Bearer sk-1")
                    #expect(request["content-type"] == "application/json")
                    try await responder.answer(200, [], Self.answer)
                }
            ]
        ) { model, log in
            let response = try await model.complete(request)
            #expect(response.text == "hi")
            #expect(response.finishReason == .stop)
            #expect(response.usage == TokenUsage(input: 12, output: 3))
            let sent = try JSONValue(text: log.all[0])
            #expect(sent["model"] == "m1")
            #expect(
                sent["messages"] == [
                    ["role": "system", "content": "be brief"], ["role": "user", "content": "hello"],
                ])
            #expect(sent["tools"] == nil)
        }
    }

    @Test func toolsCallsAndResultsTravelBothWays() async throws {
        let answer = #"""
            {"choices":[{"message":{"content":null,"tool_calls":[
            {"id":"c1","type":"function","function":{"name":"transfer","arguments":"{\"amount\":1}"}},
            {"type":"function","function":{"name":"balance","arguments":{"x":[1]}}}]},"finish_reason":"tool_calls"}]}
            """#
        try await play([Self.sends(200, answer)]) { model, log in
            let call = ToolCall(id: "c0", tool: "transfer", arguments: "{}")
            let tools = try ToolSet([TransferTool(log: CallLog())]).tools
            let response = try await model.complete(
                ModelRequest(
                    messages: [.assistant(text: nil, calls: [call]), .tool(callID: "c0", content: "done")],
                    tools: tools, toolChoice: .tool(named: "transfer"), allowsParallelCalls: false, temperature: 0.5,
                    maxOutputTokens: 9))
            #expect(
                response.calls == [
                    ToolCall(id: "c1", tool: "transfer", arguments: #"{"amount":1}"#),
                    ToolCall(id: "call_1", tool: "balance", arguments: #"{"x":[1]}"#),
                ])
            #expect(response.finishReason == .toolCalls)
            let sent = try JSONValue(text: log.all[0])
            #expect(
                sent["messages"]?[0]?["tool_calls"]?[0] == [
                    "id": "c0", "type": "function", "function": ["name": "transfer", "arguments": "{}"],
                ])
            #expect(sent["messages"]?[1] == ["role": "tool", "tool_call_id": "c0", "content": "done"])
            #expect(sent["tools"]?[0]?["function"]?["parameters"]?["required"] == ["from", "to", "amount"])
            #expect(sent["tool_choice"] == ["type": "function", "function": ["name": "transfer"]])
            #expect(sent["parallel_tool_calls"] == false)
            #expect(sent["temperature"] == 0.5)
            #expect(sent["max_tokens"] == 9)
        }
    }

    @Test func streamedDeltasAreAssembled() async throws {
        let events = [
            #"{"choices":[{"delta":{"role":"assistant","content":"He"}}]}"#,
            #"{"choices":[{"delta":{"content":"llo é"}}]}"#,
            #"{"choices":[{"delta":{"tool_calls":[{"index":0,"id":"c1","#
                + #""function":{"name":"move","arguments":""}}]}}]}"#,
            #"{"choices":[{"delta":{"tool_calls":[{"index":1,"id":"c2","function":{"name":"b","arguments":"{}"}}]}}]}"#,
            #"{"choices":[{"delta":{"tool_calls":[{"index":0,"function":{"arguments":"{\"amo"}}]}}]}"#,
            #"{"choices":[{"delta":{"tool_calls":[{"index":0,"function":{"arguments":"unt\":5}"}}]}}]}"#,
            #"{"choices":[{"delta":{},"finish_reason":"tool_calls"}]}"#,
            #"{"choices":[],"usage":{"prompt_tokens":4,"completion_tokens":2}}"#,
            "[DONE]",
        ]
        for piece in [1, 7, 4096] {
            try await play(streams: true, [Self.streams(events, piece: piece)]) { model, log in
                let response = try await model.complete(request)
                #expect(response.text == "Hello é")
                #expect(
                    response.calls == [
                        ToolCall(id: "c1", tool: "move", arguments: #"{"amount":5}"#),
                        ToolCall(id: "c2", tool: "b", arguments: "{}"),
                    ])
                #expect(response.finishReason == .toolCalls)
                #expect(response.usage == TokenUsage(input: 4, output: 2))
                #expect(try JSONValue(text: log.all[0])["stream_options"]?["include_usage"] == true)
            }
        }
    }

    @Test func aStreamMayBeAnsweredWhole() async throws {
        try await play(streams: true, [Self.sends(200, Self.answer, [("content-type", "application/json")])]) {
            model, _ in
            let text = try await model.complete(request).text
            #expect(text == "hi")
        }
    }

    @Test(arguments: ["application/json", "text/plain"])
    func aGatewayMayGiveAStreamAnotherName(_ type: String) async throws {
        let events = """
            data: {"choices":[{"delta":{"content":"h"}}]}\n
            data: {"choices":[{"delta":{"content":"i"},"finish_reason":"stop"}]}\n
            data: [DONE]\n

            """
        try await play(streams: true, [Self.sends(200, events, [("content-type", type)])]) { model, _ in
            let text = try await model.complete(request).text
            #expect(text == "hi")
        }
    }

    @Test func retryAfterIsObeyedInSecondsAndAsADateAndCapped() async throws {
        let date = WallTime(microseconds: 784_111_770_000_000)  // 1994-11-06 08:49:30
        let runtime = ManualClock(date: date, skipping: .seconds(100), randomBits: .max)
        try await play(
            runtime: runtime,
            [
                Self.sends(429, "{}", [("retry-after", "7")]),
                Self.sends(503, "busy", [("retry-after", "Sun, 06 Nov 1994 08:49:41 GMT")]),
                Self.sends(429, "{}", [("retry-after", "86400")]),
                Self.sends(200, Self.answer),
            ]
        ) { model, log in
            let text = try await model.complete(request).text
            #expect(text == "hi")
            #expect(runtime.sleeps == [.seconds(7), .seconds(11), .seconds(60)])
            #expect(Set(log.all).count == 1)
        }
    }

    @Test(arguments: [408, 409, 429, 498, 500, 502, 503, 529])
    func retriesAreBoundedAndJittered(_ status: Int) async throws {
        let runtime = ManualClock(skipping: .seconds(100), randomBits: .max)
        let answers = Array(repeating: Self.sends(status, #"{"error":{"message":"later"}}"#), count: 9)
        try await play(runtime: runtime, retry: CallRetry(attempts: 3, base: .seconds(1)), answers) { model, log in
            let error = try await failure(model)
            #expect(error == .refused(status: status, message: "later", attempts: 3))
            #expect(log.all.count == 3)
            #expect(runtime.sleeps.map(\.milliseconds) == [999, 1999])
        }
    }

    @Test(arguments: [400, 401, 403, 404, 422])
    func otherRefusalsAreFinalAndCarryTheMessageWithoutTheKey(_ status: Int) async throws {
        let body = #"{"error":{"message":"Incorrect key sk-secret given","type":"x"}}"#
        try await play(apiKey: APIKey("sk-secret"), [Self.sends(status, body)]) { model, log in
            let error = try await failure(model)
            #expect(error == .refused(status: status, message: "Incorrect key <API key> given", attempts: 1))
            #expect(log.all.count == 1)
            #expect(!"\(model) \(String(reflecting: model.apiKey))".contains("sk-secret"))
        }
    }

    @Test func anAddressThatIsNoAPIIsNamedAsTheCause() async throws {
        try await play([Self.sends(404, "404 page not found")]) { model, _ in
            guard case .refused(404, let message, _) = try await failure(model) else { throw Unexpected("no refusal") }
            #expect(message == #""404 page not found" (is the address of the API right? Most end in /v1)"#)
        }
    }

    @Test func aConnectionThatIsCutBeforeTheAnswerIsTriedAgain() async throws {
        let runtime = ManualClock(skipping: .seconds(100), randomBits: .max)
        try await play(
            runtime: runtime, [{ _, responder in try await responder.cut() }, Self.sends(200, Self.answer)]
        ) { model, log in
            let text = try await model.complete(request).text
            #expect(text == "hi")
            #expect(log.all.count == 2)
        }
    }

    @Test(arguments: [
        (#"{"base_resp":"no balance"}"#, "no balance"), ("<html>", "not JSON"), ("{\"choices\":[{", "not JSON"),
        ("{}", "no choices"),
        ("{\"choices\":[{}]}", "no message"),
        (#"{"choices":[{"message":{"tool_calls":[{"function":{"arguments":"{}"}}]}}]}"#, "names no function"),
    ])
    func brokenAnswersAreTypedErrorsAndNotRetried(_ body: String, _ reason: String) async throws {
        try await play([Self.sends(200, body)]) { model, log in
            guard case .malformedAnswer(let text) = try await failure(model) else { throw Unexpected(body) }
            #expect(text.contains(reason))
            #expect(log.all.count == 1)
        }
    }

    @Test func noChoicesIsAnEmptyAnswer() async throws {
        let once = CallRetry(attempts: 1)
        try await play(retry: once, [Self.sends(200, #"{"choices":[]}"#)]) { model, _ in
            let error = try await failure(model)
            #expect(error == .emptyAnswer)
        }
        try await play(streams: true, retry: once, [Self.streams(["[DONE]"])]) { model, _ in
            let error = try await failure(model)
            #expect(error == .emptyAnswer)
        }
    }

    @Test func streamsThatBreakAreTypedErrors() async throws {
        let start = #"{"choices":[{"delta":{"content":"He"}}]}"#
        let once = CallRetry(attempts: 1)
        try await play(streams: true, retry: once, [Self.streams([start])]) { model, _ in
            let error = try await failure(model)
            #expect(error == .endedEarly)
        }
        let cut: @Sendable (LocalRequest, LocalResponder) async throws -> Void = { _, responder in
            try await responder.head(200, [("content-type", "text/event-stream")])
            try await responder.chunk("data: \(start)\n\n")
            try await responder.cut()
        }
        try await play(streams: true, retry: once, [cut]) { model, _ in
            let error = try await failure(model)
            #expect(error == .endedEarly)
        }
        // Another try gets the whole answer.
        try await play(streams: true, [cut, Self.streams([start, Self.stop, "[DONE]"])]) { model, log in
            let text = try await model.complete(request).text
            #expect(text == "He" && log.all.count == 2)
        }
        try await play(streams: true, retry: once, [Self.streams([start, #"{"choices":[{"delta":{}"#, "[DONE]"])]) {
            model, _ in
            let error = try await failure(model)
            #expect(error == .endedEarly)
        }
        for event in ["{]}", #"{"choices":[{"delta":{"tool_calls":[{"function":{"arguments":"{}"}}]}}]}"#] {
            try await play(streams: true, [Self.streams([start, event, "[DONE]"])]) { model, _ in
                guard case .malformedAnswer = try await failure(model) else { throw Unexpected(event) }
            }
        }
    }

    /// OpenRouter and others report a failure with the status 200, also within a choice or in the middle of a stream.
    @Test func aFailureInsideAnAnswerIsTriedAgain() async throws {
        let errors = [
            #"{"error":{"code":502,"message":"overloaded"}}"#, #"{"error":{"message":"overloaded"}}"#,
            #"{"choices":[{"error":{"code":429,"message":"slow down"},"message":{"content":""}}]}"#,
            #"{"choices":[{"message":{"content":"He"},"finish_reason":"error"}]}"#,
        ]
        for error in errors {
            try await play([Self.sends(200, error), Self.sends(200, Self.answer)]) { model, log in
                let text = try await model.complete(request).text
                #expect(text == "hi" && log.all.count == 2, "\(error)")
            }
            try await play(streams: true, [Self.streams([error]), Self.sends(200, Self.answer)]) { model, log in
                let text = try await model.complete(request).text
                #expect(text == "hi" && log.all.count == 2, "\(error)")
            }
        }
        let wrong = #"{"error":{"code":400,"message":"no such model"}}"#
        try await play([Self.sends(200, wrong)]) { model, log in
            let error = try await failure(model)
            #expect(error == .refused(status: 400, message: "no such model", attempts: 1) && log.all.count == 1)
        }
    }

    /// The first refusal teaches the model what the server does not know. The next request begins with that.
    @Test func aParameterThatTheServerRefusesIsLeftOut() async throws {
        let refusal = #"{"detail":[{"type":"extra_forbidden","loc":["body","stream_options"]}]}"#
        let newer = #"{"error":{"message":"Unsupported parameter: 'max_tokens'. Use 'max_completion_tokens'."}}"#
        let thinking = #"{"error":{"message":"'temperature' does not support 0 with this model."}}"#
        let answer = Self.streams([#"{"choices":[{"delta":{"content":"hi"}}]}"#, Self.stop, "[DONE]"])
        try await play(
            streams: true,
            [Self.sends(422, refusal), Self.sends(400, newer), Self.sends(400, thinking), answer, answer]
        ) { model, log in
            var request = request
            request.maxOutputTokens = 5
            request.temperature = 0
            for _ in 0..<2 { #expect(try await model.complete(request).text == "hi") }
            #expect(log.all.count == 5)
            for text in log.all.suffix(2) {
                let sent = try JSONValue(text: text)
                #expect(sent["stream_options"] == nil && sent["max_tokens"] == nil && sent["temperature"] == nil)
                #expect(sent["max_completion_tokens"] == 5)
            }
        }
    }

    @Test func cancellationEndsTheRequestAndTheBackOff() async throws {
        let arrived = Gate()
        try await play([
            { _, responder in
                arrived.open()
                try await responder.hang()
            }
        ]) { model, _ in
            let task = Task { try await failure(model) }
            try await arrived.pass()
            task.cancel()
            let error = try await task.value
            #expect(error == .cancelled)
        }
        let limited = Gate()
        try await play(
            runtime: ManualClock(skipping: .zero, randomBits: .max),
            [
                { _, responder in
                    try await responder.answer(429, [("retry-after", "50")])
                    limited.open()
                }
            ]
        ) { model, log in
            let task = Task { try await failure(model) }
            try await limited.pass()
            task.cancel()
            let error = try await task.value
            #expect(error == .cancelled)
            #expect(log.all.count == 1)
        }
    }

    @Test(arguments: [
        #"error: {"code":500,"message":"down"}"#, #"data: {"error_message":"down"}"#,
        #"data: {"x_groq":{"error":"over_capacity"}}"#, "event: error\ndata: upstream timed out",
        #"data: {"object":"error","message":"down"}"#,
        #"data: {"choices":[{"finish_reason":"stop","provider_specific_fields":{"native_finish_reason":"error"}}]}"#,
    ])
    func aFailureAfterSomeTextIsTriedAgain(_ event: String) async throws {
        let stream = #"data: {"choices":[{"delta":{"content":"The total is"}}]}"# + "\n\n\(event)\n\ndata: [DONE]\n\n"
        try await play([Self.sends(200, stream, [("content-type", "text/event-stream")]), Self.sends(200, Self.answer)])
        { model, _ in
            let response = try await model.complete(request)
            #expect(response.text == "hi")
        }
    }

    @Test(arguments: [(" ", "no text"), ("<function=transfer></function></tool_call>", "a call of transfer")])
    func aUselessAnswerCompletesNoRun(_ text: String, _ reason: String) async throws {
        let useless = Self.sends(200, Self.answer.replacing("\"hi\"", with: "\"\(text)\""))
        try await play(Array(repeating: useless, count: 6) + [Self.sends(200, Self.answer)]) { model, _ in
            let request = ModelRequest(messages: [.user("go")], tools: [AnyTool(TransferTool(log: CallLog()))])
            let error = await #expect(throws: ModelError.self) { try await model.complete(request) }
            #expect(error?.description.contains(reason) == true)
            let response = try await model.complete(request)
            #expect(response.text == "hi" && response.usage == TokenUsage(input: 24, output: 6))
        }
    }

    @Test func aModelMayBeSilentAfterItsResults() async throws {
        try await play([Self.sends(200, Self.answer.replacing("\"hi\"", with: "null"))]) { model, _ in
            let response = try await model.complete(ModelRequest(messages: [.tool(callID: "a", content: "done")]))
            #expect(response.text == nil && response.finishReason == .stop)
        }
    }

    @Test(arguments: ["", "\n\n", ": keep-alive\n\ndata: [DONE]\n\n", #"{"choices":[]}"#])
    func aServerThatGivesUpIsAskedAgain(_ body: String) async throws {
        try await play([Self.sends(200, body), Self.sends(200, Self.answer)]) { model, _ in
            let response = try await model.complete(request)
            #expect(response.text == "hi")
        }
    }

    /// The time limit is libcurl's, and also covers the second request.
    @Test(.lane(.alone)) func aSilentServerIsAskedAgain() async throws {
        try await play([{ _, responder in try await responder.hang() }, Self.sends(200, Self.answer)]) { model, log in
            var model = model
            model.timeout = .seconds(1)
            let response = try await model.complete(request)
            #expect(response.text == "hi" && log.all.count == 2)
        }
    }

    @Test func anErrorThatIsLabelledAsAStreamIsRead() async throws {
        let error = #"{"error":{"code":401,"message":"bad key"}}"#
        try await play([Self.sends(200, error, [("content-type", "text/event-stream")])]) { model, _ in
            let error = try await failure(model)
            #expect(error == .refused(status: 401, message: "bad key", attempts: 1))
        }
    }

    @Test func thoughtsThatAServerDoesNotKnowAreLeftOut() async throws {
        let refusal = Self.sends(400, #"{"error":{"message":"property 'reasoning_content' is unsupported"}}"#)
        try await play([refusal, Self.sends(200, Self.answer)]) { model, log in
            var call = ToolCall(id: "a", tool: "move", arguments: "{}")
            call.echo = ["message": ["reasoning_content": "hm"]]
            _ = try await model.complete(ModelRequest(messages: [.assistant(text: nil, calls: [call])]))
            #expect(log.all.map { $0.contains("reasoning_content") } == [true, false])
        }
    }

    @Test(arguments: [64, 65]) func aCallThatUsesUpTheLimitIsCut(_ limit: Int) async throws {
        let call = #"{"tool_calls":[{"id":"a","function":{"name":"move","arguments":"{}"}}]}"#
        let event = #"{"choices":[{"delta":\#(call),"finish_reason":"tool_calls"}],"usage":{"completion_tokens":64}}"#
        try await play(streams: true, [Self.streams([event])]) { model, _ in
            var request = request
            request.maxOutputTokens = limit
            let response = try await model.complete(request)
            #expect(response.finishReason == (limit == 64 ? .length : .toolCalls))
        }
    }

    /// Gateways send `[DONE]` also after the model's server has cut the stream.
    @Test(arguments: [
        #"{"content":"The refund is 1"}"#, #"{"tool_calls":[{"id":"a","function":{"name":"refund"}}]}"#,
        #"{"tool_calls":[{"id":"a","function":{"name":"refund","arguments":"{\"cents\":1"}}]}"#,
    ])
    func aStreamWithoutAReasonIsCut(_ delta: String) async throws {
        let cut = Self.streams([#"{"choices":[{"delta":\#(delta)}]}"#, "[DONE]"])
        let whole = Self.streams([#"{"choices":[{"delta":{"content":"hi"}}]}"#, Self.stop, "[DONE]"])
        // Once the server has given a reason, a second cut is not believed either.
        try await play(streams: true, [cut, whole, cut, cut, whole]) { model, log in
            let texts = [try await model.complete(request).text, try await model.complete(request).text]
            #expect(texts == ["hi", "hi"] && log.all.count == 5)
        }
    }

    @Test func aServerThatNeverGivesAReasonIsAskedTwiceOnlyOnce() async throws {
        let answer = Self.streams([#"{"choices":[{"delta":{"content":"hi"}}]}"#, "[DONE]"])
        try await play(streams: true, [answer, answer, answer]) { model, log in
            let answers = [try await model.complete(request), try await model.complete(request)]
            #expect(answers == answers.map { ModelResponse(text: "hi", usage: $0.usage) } && log.all.count == 3)
            #expect(answers.map(\.usage.output) == [2, 1])
        }
    }

    /// Ollama ends an answer like this when the model repeats itself.
    @Test func aWholeAnswerWithoutAReasonIsAskedForAgain() async throws {
        let aborted = Self.sends(200, #"{"choices":[{"message":{"content":"The refund is 1"},"finish_reason":null}]}"#)
        try await play([aborted, Self.sends(200, Self.answer)]) { model, _ in
            let text = try await model.complete(request).text
            #expect(text == "hi")
        }
    }
}
