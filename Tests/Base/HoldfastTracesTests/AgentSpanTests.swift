import InMemoryTracing
import Testing
import Tracing

@testable import HoldfastAgents
@testable import HoldfastModels
@testable import HoldfastRunCore

/// The status Error is for operations that have failed.
@Suite struct AgentSpanTests {
    private let tracer = InMemoryTracer()

    private func expectSpan(error kind: String?, _ comment: Comment) throws {
        let span = try #require(tracer.finishedSpans.last)
        #expect((span.status?.code == .error) == (kind != nil), comment)
        #expect(span.attributes.get("error.type") == kind.map(SpanAttribute.string), comment)
    }

    @Test func aRunThatFailsOrReachesALimitIsAnError() async throws {
        let agent = Agent(model: ScriptedModel(turns: []), tools: .empty)
        let exits: [(RunExit, String?)] = [
            (.over(.failed), "failed"), (.over(.stopped), "stopped"), (.over(.completed), nil),
            (.over(.cancelled), nil), (.waiting, nil), (.interrupted, nil),
        ]
        for (exit, kind) in exits {
            _ = try await AgentSpans(tracer).invoke("r", agent: "clerk", thread: nil, by: .agent(agent)) { exit }
            try expectSpan(error: kind, "\(exit)")
        }
    }

    @Test func aCallThatWaitsIsNoError() async throws {
        let call = ToolCall(id: "c", tool: "pay", arguments: "{}")
        let errors: [(any Error, String?)] = [(ToolWait.run("child"), nil), (ToolError.refused("no"), "refused")]
        for (error, kind) in errors {
            let context = ToolContext(runID: "r", step: 1, index: 0)
            _ = try? await AgentSpans(tracer).execute(call, context) { () throws -> Int in throw error }
            try expectSpan(error: kind, "\(error)")
        }
    }
}
