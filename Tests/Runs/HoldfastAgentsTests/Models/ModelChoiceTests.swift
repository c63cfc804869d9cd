import HoldfastHTTP
import TestWorld
import Testing

@testable import HoldfastAgents
@testable import HoldfastModels
@testable import HoldfastRunCore

/// Models to fall back on, the price of cached tokens, and the names of arguments.
@Suite(.timeLimit(.minutes(1))) struct ModelChoiceTests {
    private static func failing(_ status: Int) -> any Model {
        ClosureModel { _ throws(ModelError) in throw .refused(status: status, message: "no", attempts: 1) }
    }

    @Test func theNextModelAnswersWhenOneFails() async throws {
        let model = FallbackModel(
            Self.failing(529), then: [Self.failing(401), ScriptedModel(turns: [.init(say: "hi")])])
        #expect(try await Agent(model: model).run("go").text == "hi")
    }

    @Test func anOutageOfOneModelLetsARunWait() async {
        let error = await #expect(throws: ModelError.self) {
            try await FallbackModel(Self.failing(401), then: [Self.failing(503)]).complete(ModelRequest(messages: []))
        }
        #expect(error?.isPassing == true)
    }

    @Test func cachedTokensCostTheirOwnPrice() throws {
        let usage = TokenUsage(input: 1_000_000, output: 0, cacheRead: 800_000, cacheWrite: 100_000)
        let journalled = try ModelResponse(text: "", usage: usage).journalled().usage
        let price = ModelPrice(input: 10, output: 0)
        #expect(price.completed(for: AnthropicModel(name: "m")).cost(of: journalled) == 1 + 0.8 + 1.25)
        #expect(price.completed(for: OpenAIModel(name: "m")).cost(of: usage) == 10)
        #expect(ModelPrice(input: 10, output: 0, cacheRead: 5).cost(of: usage) == 6)
        let sent: JSONValue = ["prompt_tokens": 9, "prompt_tokens_details": ["cached_tokens": 4]]
        #expect(OpenAIAnswer.usage(sent).cacheRead == 4)
    }

    @Test func anthropicGetsNamesThatItAcceptsAndToolsGetTheirOwn() async throws {
        let names = ["page[size]", "page_size", "Date<"]
        let list = AnyTool(
            name: "list", description: "Lists.", parameters: .object(names.map { .required($0, .integer()) }),
            effect: .pure
        ) { arguments, _ in arguments }
        let input: JSONValue = ["page_size_2": 1, "page_size": 2, "Date_below": 3]
        let call: JSONValue = ["type": "tool_use", "id": "t", "name": "list", "input": input]
        let answers: [JSONValue] = [
            ["content": [call], "stop_reason": "tool_use"],
            ["content": [["type": "text", "text": "Done."]], "stop_reason": "end_turn"],
        ]
        try await PlayedServer.run(answers.map { PlayedServer.sends(200, $0.text) }) { url, client, requests in
            let model = AnthropicModel(name: "m", baseURL: url, client: client)
            let result = try await Agent(model: model, tools: try ToolSet([list])).run("go")
            #expect(
                result.steps.first?.calls.first?.outcome == .succeeded(["page[size]": 1, "page_size": 2, "Date<": 3]))
            let second = try JSONValue(text: requests.all[1])
            #expect(second["tools"]?[0]?["input_schema"]?["required"] == ["page_size_2", "page_size", "Date_below"])
            #expect(second["messages"]?[1]?["content"]?[0]?["input"] == input)
        }
    }
}
