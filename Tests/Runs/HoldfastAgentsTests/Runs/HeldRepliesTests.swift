import HoldfastAgents
import HoldfastJobs
import HoldfastRedis
import LockFaults
import RedisFixture
import TestWorld
import Testing

@testable import HoldfastRunStore

@Suite(.timeLimit(.minutes(1))) struct HeldRepliesTests {
    @Test func aDeletionWhoseReplyIsLostSucceeds() async throws {
        try await RunFixture.with { fixture in
            try await fixture.run(try Agent.scripted([], .init(say: "hello")))
            let (transport, configuration) = (FaultyTransport(), fixture.server.configuration)
            // The server must know the script, or the held reply is only its request for the source.
            let client = RedisClient(configuration, scripts: [RunScripts.remove], transport: transport)
            let link = transport.link(to: configuration.address)
            try await client.ready()
            try await fixture.client.send(RedisCommand("CLIENT", "PAUSE", 60_000, "WRITE"))
            async let deletion: Void = AgentRuns(client).delete("r")
            try await eventually {
                try await fixture.client.send(RedisCommand("INFO", "clients")).text?.contains("blocked_clients:1")
                    == true
            }
            link.hold(replies: true)
            try await fixture.client.send(RedisCommand("CLIENT", "UNPAUSE"))
            try await eventually { try await fixture.runs.info("r") == nil }
            link.cut()
            try await eventually { link.isIdle }
            link.heal()
            try await deletion
            await client.close()
        }
    }

    /// While the model writes, the run records its tool's result and publishes the text.
    @Test func anAnswerThatArrivesDuringAPublicationIsNotRequestedAgain() async throws {
        struct SlowModel: Model {
            let link: FaultyLink
            let requests = Kept(0)

            func complete(_ request: ModelRequest) async throws(ModelError) -> ModelResponse {
                try await complete(request) { _ in }
            }

            func complete(
                _ request: ModelRequest, onText: @escaping @Sendable (String) -> Void
            ) async throws(ModelError) -> ModelResponse {
                requests.change { $0 += 1 }
                if request.messages.count == 1 {
                    return ModelResponse(text: nil, calls: [ToolCall(id: "a", tool: "look", arguments: "{}")])
                }
                if requests.value > 2 { return ModelResponse(text: "again") }
                try? await Task.sleep(for: .milliseconds(500))
                link.hold(replies: true)
                onText("done")
                try? await Task.sleep(for: .milliseconds(400))
                Task {
                    try? await Task.sleep(for: .milliseconds(100))
                    link.heal()
                }
                return ModelResponse(text: "done")
            }
        }
        try await RunFixture.with { fixture in
            let (transport, configuration) = (FaultyTransport(), fixture.server.configuration)
            let client = RedisClient(
                configuration, scripts: JobScripts.all + [StreamScripts.append], transport: transport)
            let model = SlowModel(link: transport.link(to: configuration.address))
            let agent = Agent(model: model, tools: try ToolSet([tool("look", CallLog(), .pure) { _, _ in 1 }]))
            _ = try await AgentRuns(client).run(RunRequest(agent: "test", input: "go"), id: "r") { _ in agent }
            await client.close()
            #expect(try await fixture.end()?.text == "done")
            #expect(model.requests.value == 2)
        }
    }
}
