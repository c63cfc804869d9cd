import HoldfastAgents
import Testing

/// Conversations that are too long for the model, and answers that are too long for their limit.
@Suite("The model's context", .timeLimit(.minutes(1))) struct RunContextTests {
    @Test func aThreadForgetsWhatTheModelCannotRead() async throws {
        try await RunFixture.with { fixture in
            let model = SmallModel(words: 6)
            let agent = Agent(model: model, tools: .empty, instructions: "Be brief.")
            for number in 1...5 {
                let info = try await fixture.run(agent, "\(number)", id: "r\(number)", thread: "t")
                #expect(info.status == .completed)
            }
            #expect(
                model.read.value.last == [
                    .system("Be brief."), .user("4"), .assistant(text: "yes", calls: []), .user("5"),
                ])
            let forgotten = try await fixture.events(of: "r4").contains(.forgot(first: 1, count: 2))
            #expect(forgotten)
            // The next one is too long by itself. Its thread stays as it was.
            #expect(try await fixture.run(agent, "a b c d e f g h", id: "long", thread: "t").status == .failed)
            #expect(try await fixture.end(of: "long")?.reason.contains("available context size") == true)
            #expect(try await fixture.run(agent, "6", id: "r6", thread: "t").status == .completed)
            #expect(
                model.read.value.last == [
                    .system("Be brief."), .user("5"), .assistant(text: "yes", calls: []), .user("6"),
                ])
        }
    }

    @Test func aRunThatWasTooLongCanBeResumedWithItsThread() async throws {
        try await RunFixture.with { fixture in
            let (small, large) = (Agent(model: SmallModel(words: 3), tools: .empty), SmallModel(words: 99))
            try await fixture.run(small, "Ada", id: "a", thread: "t")
            #expect(try await fixture.run(small, "a b c d", id: "long", thread: "t").status == .failed)
            try await fixture.runs.reopen("long")
            _ = try await fixture.resume(Agent(model: large, tools: .empty), id: "long")
            try await fixture.run(Agent(model: large, tools: .empty), "who", id: "c", thread: "t")
            #expect(large.read.value.map(\.count) == [3, 5])
        }
    }

    @Test func aToolResultThatTheModelCannotReadIsCut() async throws {
        try await RunFixture.with { fixture in
            let list = tool("list", CallLog(), .pure) { _, _ in .string(String(repeating: "word ", count: 1000)) }
            let agent = Agent(model: SmallModel(words: 400, calling: "list"), tools: try ToolSet([list]))
            #expect(try await fixture.run(agent).status == .completed)
            let cuts = try await fixture.events().filter { if case .shortened = $0 { true } else { false } }
            #expect(cuts == [.shortened(results: 2500), .shortened(results: 1262)])
            // A run without a journal does the same.
            let result = try await agent.run("go")
            #expect(result.stopReason == .completed)
            guard case .tool(_, let read) = result.messages[2] else { throw Unexpected(result.messages) }
            #expect(read.utf8.count < 1300 && read.hasSuffix("wo\n[cut: 5000 bytes in all]"), "\(read.suffix(50))")
        }
    }

    @Test func aRunGoesOnAfterAnAnswerThatWasCut() async throws {
        try await RunFixture.with { fixture in
            let model = SmallModel(words: 100, cutting: 1)
            let agent = Agent(model: model, tools: .empty)
            #expect(try await fixture.run(agent).status == .failed)
            try await fixture.runs.reopen("r")
            #expect(try await fixture.resume(agent).status == .completed)
            let question = Message.user("Your answer was too long and was cut. Answer again, shorter.")
            #expect(model.read.value.last == [.user("go"), .assistant(text: "yes", calls: []), question])
            // So does a copy of a whole run.
            let fork = try await fixture.runs.fork("r", at: 2)
            _ = try await fixture.runs.run(fork.request, id: "f") { _ in agent }
            #expect(model.read.value.last?.last == .user("Go on."))
        }
    }
}

/// Reads so many words, and refuses longer conversations in the words of llama-server.
struct SmallModel: Model {
    let words: Int
    /// How many of its answers are cut.
    var cutting = 0
    /// The tool that it calls first.
    var calling: String?
    /// The conversations that it has read.
    let read = Kept<[[Message]]>([])

    func complete(_ request: ModelRequest) async throws(ModelError) -> ModelResponse {
        let count = request.messages.map(\.text).joined(separator: " ").split(separator: " ").count
        guard count <= words else {
            let message = "request (\(count) tokens) exceeds the available context size (\(words) tokens)"
            throw .refused(status: 400, message: message, attempts: 1)
        }
        if let calling, request.messages.count == 1 {
            return ModelResponse(text: nil, calls: [ToolCall(id: "a", tool: calling, arguments: "{}")])
        }
        read.change { $0.append(request.messages) }
        return ModelResponse(text: "yes", finishReason: read.value.count <= cutting ? .length : .stop)
    }
}

extension Message {
    fileprivate var text: String {
        switch self {
        case .system(let text), .user(let text), .tool(_, let text): text
        case .assistant(let text, _): text ?? ""
        }
    }
}
