import HoldfastAgents
import HoldfastRuntime
import Testing

@Suite("Conversations", .timeLimit(.minutes(1))) struct RunThreadTests {
    @Test func aRunGoesOnWithWhatWasSaid() async throws {
        try await RunFixture.with { fixture in
            let first = try Agent.scripted([], .init(say: "I am Ada."))
            try await fixture.run(first, "Who are you?", id: "a", thread: "t")
            let model = TranscriptModel(.init(say: "unused"), .init(say: "Ada."))
            var second = Agent(model: model, tools: .empty, instructions: "Be brief.")
            #expect(try await fixture.run(second, "Your name again?", id: "b", thread: "t").status == .completed)
            let said: [Message] = [.user("Who are you?"), .assistant(text: "I am Ada.", calls: [])]
            #expect(model.requests.first == [.system("Be brief.")] + said + [.user("Your name again?")])
            // Within a budget that only the last run fits.
            second.memory.tokens = 1
            let third = TranscriptModel(.init(say: "unused"), .init(say: "unused"), .init(say: "Yes."))
            second.model = third
            try await fixture.run(second, "Sure?", id: "c", thread: "t")
            let fourth = TranscriptModel(.init(say: "unused"), .init(say: "Bye."))
            second.model = fourth
            try await fixture.run(second, "Bye.", id: "d", thread: "t")
            #expect(
                fourth.requests.first == [
                    .system("Be brief."), .user("Sure?"), .assistant(text: "Yes.", calls: []), .user("Bye."),
                ])
        }
    }

    /// Servers refuse a conversation in which a call has no result. Some give the calls of all answers the same ids.
    @Test func callsThatWereNotMadeHaveAResult() async throws {
        try await RunFixture.with { fixture in
            var agent = Agent(model: SameIDModel(), tools: try ToolSet([tool("look", CallLog())]))
            agent.limits.toolCalls = 1
            #expect(try await fixture.run(agent, id: "a", thread: "t").status == .stopped)
            let next = TranscriptModel(.init(say: "unused"), .init(say: "unused"), .init(say: "hello"))
            agent.model = next
            #expect(try await fixture.run(agent, id: "b", thread: "t").status == .completed)
            let said = try #require(next.requests.last)
            let result = "The call was not made: the run ended before it began."
            #expect(said.suffix(2) == [.tool(callID: "call_0", content: result), .user("go")])
        }
    }

    @Test func aThreadHasOneActiveRun() async throws {
        try await RunFixture.with { fixture in
            let runs = fixture.runs
            try await runs.start("test", "1", id: "a", thread: "t")
            await #expect(throws: RunError.threadBusy(thread: "t", run: "a")) {
                try await runs.start("test", "2", id: "b", thread: "t")
            }
            try await runs.start("test", "3", id: "c", thread: "t", policy: .queue)
            #expect(try await runs.info("c")?.status == .pending)
            try await runs.start("test", "4", id: "d", thread: "t", policy: .interrupt)
            let agent = Agent(model: EchoModel(), tools: .empty)
            try await fixture.serving({ _ in agent }) {
                try await fixture.until(.completed, id: "d")
            }
            #expect(try await fixture.end(of: "a")?.status == .cancelled)
            #expect(try await fixture.end(of: "c")?.status == .cancelled)
            // The model reads all inputs, in the order in which they were accepted.
            #expect(try await fixture.end(of: "d")?.text == "1 3 4")
        }
    }

    @Test func aReplacedRunIsForgotten() async throws {
        try await RunFixture.with { fixture in
            try await fixture.runs.start("test", "1", id: "a", thread: "t")
            try await fixture.runs.start("test", "1.5", id: "x", thread: "t", policy: .replace)
            try await fixture.runs.start("test", "2", id: "b", thread: "t", policy: .replace)
            let agent = Agent(model: EchoModel(), tools: .empty)
            try await fixture.serving({ _ in agent }) { try await fixture.until(.completed, id: "b") }
            #expect(try await fixture.end(of: "b")?.text == "2")
            #expect(try await fixture.runs.info("x")?.turns == 0)
        }
    }

    @Test func aRunThatWaitsForItsThreadCanBeCancelled() async throws {
        try await RunFixture.with { fixture in
            try await fixture.runs.start("test", "1", id: "a", thread: "t")
            try await fixture.runs.start("test", "2", id: "b", thread: "t", policy: .queue)
            #expect(try await fixture.runs.cancel("b", reason: "no need"))
            #expect(try await fixture.end(of: "b") == RunEnd(.cancelled, reason: "cancelled: no need"))
            let agent = Agent(model: EchoModel(), tools: .empty)
            try await fixture.serving({ _ in agent }) { try await fixture.until(.completed, id: "a") }
        }
    }
}

/// Answers with all that it was told by the user.
struct EchoModel: Model {
    func complete(_ request: ModelRequest) async throws(ModelError) -> ModelResponse {
        let said = request.messages.compactMap { if case .user(let text) = $0 { text } else { nil } }
        return ModelResponse(text: said.joined(separator: " "))
    }
}

/// Calls a tool for ever, under the same id.
struct SameIDModel: Model {
    func complete(_ request: ModelRequest) async throws(ModelError) -> ModelResponse {
        ModelResponse(
            text: nil, calls: [ToolCall(id: "call_0", tool: "look", arguments: "{}")], finishReason: .toolCalls)
    }

    @Test(arguments: [
        (ModelResponse(text: "Ada"), false), (ModelResponse(text: "Ada", finishReason: .contentFilter), true),
        (ModelResponse(text: "", finishReason: .length), true),
        (ModelResponse(text: "<think>Well", finishReason: .length), true),
    ])
    func aSummaryStandsForOldRunsUnlessItIsUseless(_ summary: ModelResponse, isUseless: Bool) async throws {
        struct Summarizer: Model {
            let summary: ModelResponse
            func complete(_ request: ModelRequest) async throws(ModelError) -> ModelResponse {
                guard case .system(let first)? = request.messages.first else { return ModelResponse(text: "none") }
                if !first.hasPrefix("Summarise") { return ModelResponse(text: first) }
                var billed = summary
                billed.usage.input = 70
                return billed
            }
        }
        try await RunFixture.with { fixture in
            var agent = Agent(model: Summarizer(summary: summary), tools: .empty)
            (agent.memory.tokens, agent.memory.isSummarized) = (1, true)
            for id in ["a", "b", "c"] { try await fixture.run(agent, "Hello", id: id, thread: "t") }
            #expect(try await fixture.end(of: "c")?.text == (isUseless ? "none" : "Earlier in this conversation: Ada"))
            #expect(try await fixture.runs.info("b")?.usage.input == 70)
        }
    }
}
