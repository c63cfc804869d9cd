import Testing

@testable import HoldfastAgents
@testable import HoldfastRunCore

/// Asks for a call first and for an answer then, whatever the model would like. What it answers goes through a run's
/// journal.
private struct LedModel: Model {
    let base: any Model
    let log: CallLog

    func complete(_ request: ModelRequest) async throws(ModelError) -> ModelResponse {
        var request = request
        let isCalled = request.messages.contains { if case .tool = $0 { true } else { false } }
        request.toolChoice = isCalled ? .none : .required
        request.allowsParallelCalls = false
        request.maxOutputTokens = RealModel.outputLimit
        request.temperature = 0
        let pieces = CallLog()
        let response = try await base.complete(request) { pieces.add($0) }
        log.add(pieces.all.joined())
        do { return try response.journalled() } catch { throw .malformedAnswer("\(error)") }
    }
}

/// What any model must do, however clever it is: its call arrives, the result goes back, and the run ends.
@Suite(.timeLimit(.minutes(60)), .enabled(if: RealModel.url != nil, "see `make test-llm`"))
struct RealModelTests {
    private struct Weather: Tool {
        struct Arguments: Decodable, Sendable { var city: String }

        let name = "get_weather"
        let description = "Tells the weather in a city"
        let parameters = JSONSchema.object([.required("city", .string(length: 1...200))])
        let effect = ToolEffect.pure
        let log: CallLog

        func call(_ arguments: Arguments, context: ToolContext) async throws -> JSONValue {
            log.add(arguments.city)
            return "sunny, 21 degrees"
        }
    }

    @Test(arguments: RealModel.apis, [true, false])
    func aCallArrivesAndItsResultGoesBack(_ api: ModelAPI, streams: Bool) async throws {
        try await withClient { client in
            let (calls, texts) = (CallLog(), CallLog())
            var limits = AgentLimits()
            limits.time = RealModel.patience
            let agent = Agent(
                model: LedModel(base: try RealModel.model(api, streams: streams, client), log: texts),
                tools: try ToolSet([Weather(log: calls)]), limits: limits)
            let result = try await agent.run("What is the weather in Paris? Use the tool.")
            // A model that writes until its limit has still kept to the protocol.
            #expect([.completed, .answerIncomplete(.length)].contains(result.stopReason), "\(result.stopReason)")
            #expect(calls.all.count == 1 && result.steps.count == 2)
            let id = result.steps.first?.calls.first?.call.id ?? ""
            #expect(result.messages.contains(.tool(callID: id, content: "sunny, 21 degrees")))
            #expect(result.text?.isEmpty == false && result.usage.input > 0 && result.usage.output > 0)
            #expect(texts.all.last == (streams ? result.text : ""))
            print("\(api.rawValue), \(streams ? "streamed" : "whole"): \(calls.all) → \(result.text ?? "")")
        }
    }
}
