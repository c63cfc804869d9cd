import Foundation
import HoldfastAgents
import HoldfastJobs
import TestWorld
import Testing

/// A tool gets what the model wrote, and the model reads what the tool wrote.
@Suite(.timeLimit(.minutes(1))) struct ToolValueTests {
    private struct Verdict: Codable {
        var why = "late"
        var paid = 5
        var approved = true
    }

    /// Makes one call, and answers with its result.
    private struct Caller: Model {
        var arguments = "{}"

        func complete(_ request: ModelRequest) async throws(ModelError) -> ModelResponse {
            if case .tool(_, let result)? = request.messages.last { return ModelResponse(text: result) }
            return ModelResponse(text: nil, calls: [ToolCall(id: "a", tool: "pay", arguments: arguments)])
        }
    }

    private struct Pay: Tool {
        struct Arguments: Decodable {
            let amount: Decimal
            let rate: Double?
            let due: Date?
        }

        let name = "pay"
        let description = ""
        let effect = ToolEffect.pure

        func call(_ arguments: Arguments, context: ToolContext) -> JSONValue {
            .string("\(arguments.amount) at \(arguments.due?.timeIntervalSince1970 ?? 0)")
        }
    }

    private static let written = #"{"why":"late","paid":5,"approved":true}"#

    @Test func aResultKeepsItsOrder() async throws {
        let spellings: [@Sendable () throws -> JSONValue] = [
            { ["why": "late", "paid": 5, "approved": true] }, { try JSONValue(encoding: Verdict()) },
            { try JSONValue(recording: Verdict()) }, { try JSONValue(text: Self.written) },
        ]
        try await RunFixture.with { fixture in
            for (number, result) in spellings.enumerated() {
                let tool = AnyTool(name: "pay", description: "", effect: .pure) { _, _ in try result() }
                let agent = Agent(model: Caller(), tools: try ToolSet([tool]))
                try await fixture.run(agent, "Go.", id: "r\(number)")
                #expect(try await fixture.end(of: "r\(number)")?.text == Self.written)
                #expect(try await agent.run("Go.").text == Self.written)
            }
        }
    }

    @Test func theResultOfAJobKeepsItsOrder() async throws {
        try await RunFixture.with { fixture in
            let queue = try Queue("bank", client: fixture.client)
            let tool = AnyTool.job(name: "pay", description: "", parameters: .object([]), function: "f", queue: queue)
            let agent = Agent(model: Caller(), tools: try ToolSet([tool]))
            var handlers = HandlerRegistry()
            handlers.registerForeign("f") { _, _ in Array(Self.written.utf8) }
            _ = try await Worker(queues: [queue.name], client: fixture.client, handlers: handlers).run {
                try await fixture.run(agent, "Go.", id: "r")
            }
            #expect(try await fixture.end(of: "r")?.text == Self.written)
        }
    }

    @Test(arguments: [
        (#"{"amount":19.90,"due":"1970-01-01T01:00:07.5+01:00"}"#, "19.9 at 7.5"),
        (#"{"amount":0.1,"rate":3.14159265358979323846}"#, "0.1 at"),
        (#"{"amount":12345678901234567.89}"#, "rounded"), (#"{"amount":1,"due":"1970-01-01T01:00:07"}"#, "do not fit"),
    ])
    func anArgumentArrivesEqualOrIsRefused(arguments: String, told: String) async throws {
        let agent = Agent(model: Caller(arguments: arguments), tools: try ToolSet([Pay()]))
        #expect(try await agent.run("Go.").text?.contains(told) == true)
    }
}
