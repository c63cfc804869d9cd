import Foundation
import HoldfastAgents
import HoldfastCluster
import HoldfastJobs
import HoldfastRedis
import RedisFixture
import TestWorld
import Testing

/// The store dies in the middle of a run, and comes back with everything, or without its newest writes.
@Suite("Failures of the store in the middle of a run", .timeLimit(.minutes(3))) struct RunStoreTests {
    private static let durable = ["--appendonly", "yes", "--appendfsync", "always"]

    @Test func aStoreThatSyncsEveryWriteIsMissedByNobody() async throws {
        try await RunFixture.with(Self.durable) { fixture in
            let log = CallLog()
            let restart: @Sendable (JSONValue, ToolContext) async throws -> JSONValue = { _, _ in
                try await fixture.server.restart()
                return "done"
            }
            // The end of the order is written while the store is away.
            let model = CountingModel(
                .init(calls: [.init("look"), .init("order")]), .init(calls: [.init("mail")]), .init(say: "bought"))
            let tools = [
                tool("look", log, .pure, restart), tool("order", log),
                tool("mail", log, .unprotected(onUnknown: .askHuman), restart),
            ]
            let agent = Agent(model: model, tools: try ToolSet(tools))
            try await fixture.runs.start("test", "go", id: "r")
            try await fixture.serving({ _ in agent }) { try await fixture.until(.completed) }
            #expect(log.all.sorted() == ["r:1:0 1 {}", "r:1:1 1 {}", "r:2:0 1 {}"])
            #expect(model.asked.value == 3)
            let entries = try await fixture.runs.entries(of: "r")
            #expect(entries.map(\.number) == Array(1...entries.count))
        }
    }

    /// The store forgets all that came after the first call had begun, and the worker is in the second one.
    @Test func aWorkerThatIsAheadOfTheStoreGoesOnFromWhatWasKept() async throws {
        try await RunFixture.with(Self.durable) { fixture in
            let log = CallLog()
            let agent = try Self.forgetful(fixture, log, .idempotent)
            try await fixture.runs.start("test", "go", id: "r")
            try await fixture.serving({ _ in agent }) { try await fixture.until(.completed) }
            // Whoever knows the keys has had one effect under each of them.
            #expect(log.all.sorted() == ["r:1:0 1 {}", "r:1:0 2 {}", "r:2:0 1 {}", "r:2:0 1 {}"])
            let events = try await fixture.events()
            #expect(events.count { if case .answered = $0 { true } else { false } } == 3)
            // One execution noticed it, and began anew.
            let workers = events.compactMap { if case .begun(let worker, _) = $0 { worker } else { nil } }
            #expect(workers.count == 2 && Set(workers).count == 1)
        }
    }

    @Test func aPersonIsAskedAboutAnUnprotectedCallWhoseEndTheStoreForgot() async throws {
        try await RunFixture.with(Self.durable) { fixture in
            let log = CallLog()
            let agent = try Self.forgetful(fixture, log, .unprotected(onUnknown: .askHuman))
            try await fixture.runs.start("test", "go", id: "r")
            try await fixture.serving({ _ in agent }) {
                try await fixture.until(.waiting)
                let question = try #require(try await fixture.runs.approvals(of: "r").first)
                #expect(question.id == "r:1:0")
                try await fixture.runs.decide(question.id, RunDecision(.settle(result: "done"), by: "test"))
                try await fixture.until(.completed)
            }
            #expect(log.all.count { $0.hasPrefix("r:1:0 ") } == 1)
        }
    }

    /// The store forgets even that a worker has the run: the job is in its queue again.
    @Test func aRunWhoseTakingIsForgottenIsTakenAgain() async throws {
        try await RunFixture.with(Self.durable) { fixture in
            let log = CallLog()
            try await fixture.runs.start("test", "go", id: "r")
            let length = try fixture.server.logLength()
            let losses = Counter()
            let pay = tool("pay", log) { _, _ in
                if losses.increment() == 1 { try await fixture.server.forget(after: length) }
                return "done"
            }
            let agent = try Agent.scripted([pay], .init(calls: [.init("pay")]), .init(say: "paid"))
            try await fixture.serving({ _ in agent }) { try await fixture.until(.completed) }
            #expect(log.all == ["r:1:0 1 {}", "r:1:0 1 {}"])
            #expect(try await fixture.events().count { if case .begun = $0 { true } else { false } } == 1)
        }
    }

    /// A run whose worker cannot read the store is put off, and not given up.
    @Test func aRunOutlivesAStoreThatDoesNotAnswer() async throws {
        try await RunFixture.with { fixture in
            let gate = fixture.server.directory + "/gate"
            var configuration = fixture.server.configuration
            configuration.address = .unix(path: gate)
            configuration.connectTimeout = .milliseconds(50)
            let client = RedisClient(configuration)
            // The worker itself reaches the store, so that it can say how the execution ended.
            let separated = RunFixture(server: fixture.server, client: fixture.client, runs: AgentRuns(client))
            let agent = try Agent.scripted([], .init(say: "done"))
            try await fixture.runs.start("test", "go", id: "r")
            let result: Result<Void, any Error>
            do {
                try await separated.serving({ _ in agent }) {
                    let queue = Queue(fixture.runs.queue, client: fixture.client)
                    try await eventually {
                        let counts = try await queue.counts()
                        try #require(counts.failed == 0)
                        return counts.scheduled > 0
                    }
                    try FileManager.default.createSymbolicLink(
                        atPath: gate, withDestinationPath: fixture.server.socketPath)
                    try await fixture.until(.completed)
                }
                result = .success(())
            } catch { result = .failure(error) }
            await client.close()
            try result.get()
        }
    }

    /// Two calls: during the second one the store forgets what came after the beginning of the first.
    private static func forgetful(_ fixture: RunFixture, _ log: CallLog, _ effect: ToolEffect) throws -> Agent {
        let length = Kept<UInt64>(0)
        let losses = Counter()
        let first = tool("first", log, effect) { _, context in
            if context.attempt == 1 {
                let present = try fixture.server.logLength()
                length.change { $0 = present }
            }
            return "done"
        }
        let second = tool("second", log) { _, _ in
            if losses.increment() == 1 { try await fixture.server.forget(after: length.value) }
            return "done"
        }
        return try Agent.scripted(
            [first, second], .init(calls: [.init("first")]), .init(calls: [.init("second")]), .init(say: "done"))
    }
}

extension RedisServer {
    /// How much of its append-only file is written.
    fileprivate func logLength() throws -> UInt64 {
        let file = try FileHandle(forReadingFrom: try logFile())
        defer { try? file.close() }
        return try file.seekToEnd()
    }

    /// What a power failure does that comes before the newest writes are forced to the disk: the server is gone, and so
    /// is the end of its file.
    fileprivate func forget(after length: UInt64) async throws {
        await kill()
        let file = try FileHandle(forWritingTo: try logFile())
        try file.truncate(atOffset: length)
        try file.close()
        try await start()
    }

    private func logFile() throws -> URL {
        URL(filePath: try #require(AppendOnlyFile.newest(in: directory)))
    }
}
