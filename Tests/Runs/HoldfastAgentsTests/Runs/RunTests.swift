import HoldfastAgents
import HoldfastJobs
import HoldfastRuntime
import RedisFixture
import TestWorld
import Testing

@Suite("Durable runs", .timeLimit(.minutes(1))) struct RunTests {
    @Test func theSameRequestIsTheSameRun() async throws {
        try await RunFixture.with { fixture in
            let log = CallLog()
            let model = CountingModel(.init(calls: [.init("pay", ["amount": 5])]), .init(say: "paid"))
            let agent = Agent(model: model, tools: try ToolSet([tool("pay", log)]))
            for _ in 1...2 {
                let info = try await fixture.run(agent, id: "pay-7")
                #expect(info.status == .completed)
                #expect(info.turns == 2)
            }
            // The record answers the second time, and the model is not asked again.
            #expect(model.asked.value == 2)
            #expect(log.all == [#"pay-7:1:0 1 {"amount":5}"#])
            await #expect(throws: RunError.otherRequest(run: "pay-7")) {
                try await fixture.run(agent, "something else", id: "pay-7")
            }
        }
    }

    @Test func twoStartsAtOnceAreOneRun() async throws {
        try await RunFixture.with { fixture in
            let log = CallLog()
            let agent = try Agent.scripted([tool("pay", log)], .init(calls: [.init("pay")]), .init(say: "paid"))
            let started = try await withThrowingTaskGroup(of: AgentRuns.Started.self) { group in
                for _ in 1...8 { group.addTask { try await fixture.runs.start("test", "go", id: "r") } }
                return try await group.reduce(into: []) { $0.append($1) }
            }
            #expect(started.count { $0.isNew } == 1)
            try await fixture.serving({ _ in agent }) { try await fixture.until(.completed) }
            #expect(log.all.count == 1)
        }
    }

    @Test func theNextWorkerGoesOnWithTheRecordedAnswer() async throws {
        try await RunFixture.with { fixture in
            let log = CallLog()
            let model = CountingModel(.init(calls: [.init("look")]), .init(calls: [.init("pay")]), .init(say: "paid"))
            let began = Gate()
            let held = try ToolSet([
                tool("look", log, .pure),
                tool("pay", log) { _, _ in
                    began.open()
                    // Until its worker gives up.
                    try? await Gate().pass()
                    throw CancellationError()
                },
            ])
            let first = Agent(model: model, tools: held)
            try await fixture.runs.start("test", "go", id: "r")
            try await fixture.serving({ _ in first }) { try await began.pass() }
            let second = Agent(model: model, tools: try ToolSet([tool("look", log, .pure), tool("pay", log)]))
            try await fixture.serving({ _ in second }) { try await fixture.until(.completed) }
            #expect(model.asked.value == 3)
            #expect(log.all == ["r:1:0 1 {}", "r:2:0 1 {}", "r:2:0 2 {}"])
        }
    }

    @Test func aRunOfAnUnknownAgentWaitsForAWorkerThatKnowsIt() async throws {
        try await RunFixture.with { fixture in
            let agent = try Agent.scripted([], .init(say: "hello"))
            try await fixture.runs.start("other", "go", id: "r")
            let wasAsked = Gate()
            try await fixture.serving({ _ in
                wasAsked.open()
                return nil
            }) { try await wasAsked.pass() }
            #expect(try await fixture.runs.info("r")?.status == .queued)
            #expect(try await fixture.resume(agent).status == .completed)
        }
    }

    @Test func whatPeopleSayIsHeardBeforeTheEnd() async throws {
        /// A person writes while the model gives its first answer.
        struct Interrupted: Model {
            let model: TranscriptModel
            let runs: AgentRuns

            func complete(_ request: ModelRequest) async throws(ModelError) -> ModelResponse {
                if model.requests.isEmpty { try? await runs.say("Hurry.", to: "r", by: "eve") }
                return try await model.complete(request)
            }
        }
        try await RunFixture.with { fixture in
            let model = TranscriptModel(.init(say: "done"), .init(say: "at once"))
            let agent = Agent(model: Interrupted(model: model, runs: fixture.runs))
            // The model had answered before it heard of it, so it is asked again.
            let outcome = try await fixture.run(agent)
            #expect(outcome.status == .completed)
            #expect(model.requests.last?.suffix(2) == [.assistant(text: "done", calls: []), .user("Hurry.")])
            #expect(try await fixture.end()?.text == "at once")
            await #expect(throws: RunError.self) { try await fixture.runs.say("Too late.", to: "r") }
        }
    }

    @Test func aReopenedRunGoesOnBehindItsLimit() async throws {
        try await RunFixture.with { fixture in
            let log = CallLog()
            var limits = AgentLimits()
            limits.turns = 1
            let agent = try Agent.scripted(
                [tool("pay", log)], limits: limits, .init(calls: [.init("pay")]), .init(say: "paid"))
            #expect(try await fixture.run(agent).status == .stopped)
            #expect(try await fixture.end()?.reason == "the limit of 1 turns is reached")
            try await fixture.runs.reopen("r", turns: 3)
            #expect(try await fixture.resume(agent).status == .completed)
            #expect(log.all.count == 1)
            await #expect(throws: RunError.self) { try await fixture.runs.reopen("r") }
        }
    }

    @Test func aForkTakesTheFirstTurnsOverAndRepeatsNothing() async throws {
        try await RunFixture.with { fixture in
            let log = CallLog()
            let agent = try Agent.scripted(
                [tool("pay", log)], .init(calls: [.init("pay")]), .init(calls: [.init("pay", ["amount": 2])]),
                .init(say: "paid"))
            try await fixture.run(agent)
            let fork = try await fixture.runs.fork("r", at: 1, saying: "And now?")
            #expect(fork.calls.map(\.tool) == ["pay"])
            let info = try await fixture.runs.run(fork.request, id: "f") { _ in agent }
            #expect(info.status == .completed)
            #expect(log.all == ["r:1:0 1 {}", #"r:2:0 1 {"amount":2}"#, #"f:1:0 1 {"amount":2}"#])
            await #expect(throws: RunError.self) { try await fixture.runs.fork("r", at: 9) }
            // No worker has begun this run.
            _ = try await fixture.runs.start("test", "first", id: "new", thread: "t")
            let early = try await fixture.runs.fork("new", at: 0, saying: "second")
            var expected = RunRequest(agent: "test", input: "first\n\nsecond")
            expected.originals = ["new"]
            #expect(early.request == expected && early.calls.isEmpty)
            await #expect(throws: RunError.self) { try await fixture.runs.fork("new", at: 1) }
        }
    }

    @Test func endedRunsGoWhenThereAreTooMany() async throws {
        try await RunFixture.with { fixture in
            let agent = try Agent.scripted([], .init(say: "hello"))
            var runs = fixture.runs
            runs.mostKept = 2
            for id in ["a", "b", "c"] {
                _ = try await runs.run(RunRequest(agent: "test", input: "go"), id: id) { _ in agent }
            }
            #expect(try await runs.list().map(\.id) == ["c", "b"])
            try await runs.delete("b")
            await #expect(throws: RunError.self) { try await runs.delete("b") }
            #expect(try await runs.list([.completed]).map(\.id) == ["c"])
        }
    }

    @Test func anAnswerThatDoesNotFitItsSchemaIsAskedForAgain() async throws {
        try await RunFixture.with { fixture in
            var agent = try Agent.scripted([], .init(say: "four"), .init(say: #"{"sum": 4}"#))
            agent.output = .object([.required("sum", .integer())])
            #expect(try await fixture.run(agent).status == .completed)
            #expect(try await fixture.end()?.text == #"{"sum": 4}"#)
        }
    }

    @Test func aRunStopsAtItsBudget() async throws {
        try await RunFixture.with { fixture in
            var agent = Agent(model: ChattyModel(), tools: try ToolSet([tool("look", CallLog(), .pure)]))
            agent.limits.tokens = 25
            #expect(try await fixture.run(agent, id: "tokens").status == .stopped)
            #expect(try await fixture.end(of: "tokens")?.reason == "the limit of 25 tokens is reached")
            agent.limits.tokens = nil
            agent.limits.cost = 0.5
            agent.price = ModelPrice(input: 10_000, output: 10_000)
            let info = try await fixture.run(agent, id: "cost")
            #expect(info.status == .stopped)
            #expect(info.usage == TokenUsage(input: 40, output: 10))
        }
    }
}

/// Keeps what it was asked.
final class TranscriptModel: Model {
    let script: ScriptedModel
    private let kept = Kept<[[Message]]>([])

    init(_ turns: ScriptedModel.Turn...) { script = ScriptedModel(turns: turns) }

    var requests: [[Message]] { kept.value }

    func complete(_ request: ModelRequest) async throws(ModelError) -> ModelResponse {
        kept.change { $0.append(request.messages) }
        return try await script.complete(request)
    }
}

/// Calls a tool for ever, for ten tokens each time.
struct ChattyModel: Model {
    func complete(_ request: ModelRequest) async throws(ModelError) -> ModelResponse {
        ModelResponse(
            text: nil, calls: [ToolCall(id: "c\(request.messages.count)", tool: "look", arguments: "{}")],
            finishReason: .toolCalls, usage: TokenUsage(input: 8, output: 2))
    }
}
