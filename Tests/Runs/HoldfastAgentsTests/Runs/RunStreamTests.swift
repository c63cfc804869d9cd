import HoldfastJobs
import HoldfastRedis
import HoldfastRuntime
import LockFaults
import RedisFixture
import TestWorld
import Testing

@testable import HoldfastAgents
@testable import HoldfastModels
@testable import HoldfastRunCore
@testable import HoldfastRunStore

@Suite(.timeLimit(.minutes(2))) struct RunStreamTests {
    private struct StreamingModel: Model {
        let answer: @Sendable (ModelRequest, (String) -> Void) async throws -> String

        func complete(_ request: ModelRequest) async throws(ModelError) -> ModelResponse {
            try await complete(request) { _ in }
        }

        func complete(
            _ request: ModelRequest, onText: @escaping @Sendable (String) -> Void
        ) async throws(ModelError) -> ModelResponse {
            do { return ModelResponse(text: try await answer(request, onText)) } catch { throw .endedEarly }
        }
    }

    /// The stream's texts, and the kinds of its other events.
    private static func read(_ fixture: RunFixture) async throws -> [String] {
        var words: [String] = []
        try await fixture.runs.stream(of: "r") { event in
            words.append(event.kind == "text" ? event.json["text"]?.string ?? "" : event.kind)
            return true
        }
        return words
    }

    private static func length(_ fixture: RunFixture) async throws -> Int64? {
        try await fixture.client.send(RedisCommand("XLEN", "rq:hf:stream:r")).integer
    }

    @Test func onlyTheRecordedAnswerStays() async throws {
        try await RunFixture.with { fixture in
            let broken = StreamingModel { _, emit in
                emit("Hal")
                throw CancellationError()
            }
            let thinker = StreamingModel { _, emit in
                emit("<think>hm</think>Hi")
                return "Hi"
            }
            try await fixture.run(Agent(model: FallbackModel(broken, then: [thinker]), tools: .empty))
            #expect(try await Self.read(fixture) == ["Hal", "void", "<think>hm</think>Hi", "void", "Hi", "end"])
        }
    }

    @Test func aBatchWhoseReplyIsLostIsWrittenOnce() async throws {
        try await RunFixture.with { fixture in
            let (transport, configuration) = (FaultyTransport(), fixture.server.configuration)
            // The server must know the script, or the held reply is only its request for the source.
            let client = RedisClient(
                configuration, scripts: JobScripts.all + [StreamScripts.append], transport: transport)
            let link = transport.link(to: configuration.address)
            let model = StreamingModel { _, emit in
                link.hold(replies: true)
                emit("one ")
                try await eventually { try await Self.length(fixture) == 1 }
                link.cut()
                try await eventually { link.isIdle }
                link.heal()
                emit("two")
                return "one two"
            }
            let agent = Agent(model: model, tools: .empty)
            _ = try await AgentRuns(client).run(RunRequest(agent: "test", input: "go"), id: "r") { _ in agent }
            await client.close()
            #expect(try await Self.read(fixture) == ["one two", "end"])
        }
    }

    @Test func onlyTheGuardKeepsAFormerOwnerOut() async throws {
        try await RunFixture.with { fixture in
            try await fixture.runs.start("test", "go", id: "r")
            let late: [RedisArgument] = ["rq", "r", "agents", "old", "0123", "w", 1, 1000, "", 1, "add", #"["g"]"#]
            let refused = try await fixture.client.run(StreamScripts.append, keys: [], arguments: late)
            #expect(try await Self.length(fixture) == 0 && refused.array?.first?.text == "lost")
            let mutant = StreamScripts.append.source.replacing(
                RedisScript(ofRuns: "guard", RunScripts.ownerGuard).source, with: "")
            try await fixture.client.run(RedisScript(name: "mutant", mutant), keys: [], arguments: late)
            #expect(try await Self.length(fixture) == 1)
        }
    }

    @Test func aResultIsRecordedAfterItsOutput() async throws {
        try await RunFixture.with { fixture in
            let talk = tool("talk", CallLog()) { _, call in
                for number in 0..<600 { try call.emit("n", .integer(Int64(number))) }
                return .null
            }
            try await fixture.run(try .scripted([talk], .init(calls: [.init("talk")]), .init(say: "done")))
            let last = try await fixture.client.send(RedisCommand("XREVRANGE", "rq:hf:stream:r", "+", "-", "COUNT", 1))
            let called = try #require(try await fixture.runs.entries(of: "r").first { $0.event.kind == "called" })
            #expect(last.array?.first?.array?.last?.array?[1].text == "\(called.number)")
            #expect(try await Self.read(fixture) == Array(repeating: "custom", count: 600) + ["end"])
        }
    }

    @Test func aReaderWithoutTheChannelPolls() async throws {
        try await RunFixture.with { fixture in
            try await fixture.client.send(RedisCommand("ACL", "SETUSER", "default", "resetchannels"))
            try await fixture.runs.start("test", "go", id: "r")
            try await fixture.runs.send("paid", 5, to: "r")
            async let words = Self.read(fixture)
            let model = StreamingModel { request, emit in
                guard case .user(let text)? = request.messages.last else { return "" }
                emit(text)
                return text
            }
            _ = try await fixture.resume(Agent(model: model, tools: .empty))
            #expect(try await words == [#"The event "paid" has arrived: 5"#, "end"])
        }
    }

    @Test func outputThatRestsOnALostResultIsEmittedAgain() {
        var ledger = EmitLedger("")
        let parts = [0, 1, 1, 2].map { ledger.add(1, at: .init(results: $0)) }
        ledger = EmitLedger(ledger.text)
        #expect(ledger.rewind(to: .init(results: 2)) == [])
        #expect(ledger.rewind(to: .init(results: 1)) == [parts[3]])
        #expect(ledger.rewind(to: .init(results: 5, revisions: [0])) == [parts[1]])
        #expect(ledger.count == 1)
    }

    @Test func outputForAStoreThatIsAwayIsBounded() {
        var queue = StreamQueue()
        for _ in 0..<1000 { queue.add(.init(text: "0123456789", count: 1, bytes: 10), to: "a", limit: 100) }
        let arguments = queue.arguments(of: "run", Sealer(ring: nil))
        #expect(arguments.map(\.bytes.count).reduce(0, +) < 200)
        #expect(arguments.last?.bytes == Array(#"["g"]"#.utf8))
    }
}
