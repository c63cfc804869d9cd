import HoldfastJobs
import HoldfastRedis
import HoldfastRuntime
import RedisFixture
import TestWorld
import Testing

@testable import HoldfastAgents
@testable import HoldfastRunCore

/// The rules for a tree of runs in cases that the seeded search does not draw.
@Suite("A run, its children and its jobs", .timeLimit(.minutes(1))) struct RunTreeTests {
    private static func asking(_ fixture: RunFixture, calls: Int = 1) throws -> Agent {
        let ask = AnyTool.agent(name: "ask", description: "Asks.", agent: "other", runs: fixture.runs)
        return try .scripted(
            [ask], .init(calls: Array(repeating: .init("ask", ["input": "?"]), count: calls)), .init(say: "no"))
    }

    @Test(arguments: [(3, 1000, 1, 4), (16, 5, 2, 6)])
    func agentsThatAskEachOtherComeToAnEnd(depth: Int, children: Int, calls: Int, runs: Int) async throws {
        try await RunFixture.with { fixture in
            let other = try Self.asking(fixture, calls: calls)
            var root = other
            (root.limits.depth, root.limits.children) = (depth, children)
            try await fixture.runs.start("root", "go", id: "r")
            try await fixture.serving({ [root] in $0.agent == "root" ? root : other }) {
                try await fixture.until(.completed)
            }
            #expect(try await fixture.runs.list().count == runs)
        }
    }

    @Test(arguments: ["cost", "tool calls"]) func aChildSharesTheLimit(of name: String) async throws {
        struct Looper: Model {
            func complete(_ request: ModelRequest) async throws(ModelError) -> ModelResponse {
                var answer = try await SameIDModel().complete(request)
                answer.usage = TokenUsage(input: 1_000_000)
                return answer
            }
        }
        try await RunFixture.with { fixture in
            let child = Agent(model: Looper(), tools: try ToolSet([tool("look", CallLog(), .pure)]))
            var root = try Self.asking(fixture)
            root.price = ModelPrice(input: 1, output: 1)
            if name == "cost" { root.limits.cost = 3 } else { root.limits.totalToolCalls = 3 }
            try await fixture.runs.start("root", "go", id: "r")
            try await fixture.serving({ [root] in $0.agent == "root" ? root : child }) {
                try await fixture.until(.stopped)
            }
            #expect(try await fixture.end(of: "r:1:0")?.reason == "a run above it has reached its limit of \(name)")
            #expect(try await fixture.runs.info("r:1:0")?.turns == 3)
        }
    }

    @Test func theProcessOfTheRootLearnsOfAChildsQuestion() async throws {
        try await RunFixture.with { fixture in
            let child = try Agent.scripted([tool("pay", CallLog(), approval: .always)], .init(calls: [.init("pay")]))
            try await fixture.serving({ _ in child }) {
                let info = try await fixture.run(try Self.asking(fixture))
                let open = try await fixture.runs.approvals(of: "r")
                #expect(info.status == .waiting && open.map(\.id) == ["r:1:0:1:0"])
            }
        }
    }

    @Test func anyWorkerEndsACancelledRunAndItsThreadKeepsUnreadMessages() async throws {
        try await RunFixture.with { fixture in
            let agent = try Agent.scripted([tool("pay", CallLog(), approval: .always)], .init(calls: [.init("pay")]))
            try await fixture.run(agent, "1", thread: "t")
            try await fixture.runs.say("2", to: "r")
            try await fixture.serving({ _ in throw RetryLater(after: .seconds(3600)) }) {
                let queue = Queue(fixture.runs.queue, client: fixture.client)
                try await eventually { try await queue.counts().scheduled == 1 }
                try await fixture.runs.cancel("r")
                try await fixture.until(.cancelled)
            }
            #expect(try await fixture.end()?.unused == [#"the message "2""#])
            let model = TranscriptModel(.init(say: "unused"), .init(say: "ok"))
            try await fixture.run(Agent(model: model), "3", id: "s", thread: "t")
            #expect(
                model.requests.last?.first == .user("1") && model.requests.last?.suffix(2) == [.user("2"), .user("3")])
        }
    }

    @Test func aRunThatAStrangerHasEndedBeforeItBeganKeepsItsInstructions() async throws {
        try await RunFixture.with { fixture in
            try await fixture.runs.start("test", "go", id: "r", thread: "t")
            try await fixture.runs.cancel("r")
            try await fixture.serving({ _ in nil }) { try await fixture.until(.cancelled) }
            let remembered = try await RunMemory.recall("t", fixture.runs.store.first).messages
            try await fixture.runs.reopen("r")
            let model = TranscriptModel(.init(say: "ok"))
            _ = try await fixture.resume(Agent(model: model, instructions: "Be brief."))
            #expect(remembered == [.user("go")] && model.requests.last?.first == .system("Be brief."))
        }
    }

    @Test func aChildThatIsStillEndingIsResumedWithItsParent() async throws {
        try await RunFixture.with { fixture in
            let (began, mayEnd, log) = (Gate(), Gate(), CallLog())
            let pay = tool("pay", log) { _, _ in
                began.open()
                try await mayEnd.pass()
                return "paid"
            }
            let child = try Agent.scripted([pay], .init(calls: [.init("pay")]), .init(say: "paid"))
            let root = try Self.asking(fixture)
            try await fixture.runs.start("root", "go", id: "r")
            try await fixture.serving({ $0.agent == "root" ? root : child }) {
                try await began.pass()
                try await fixture.until(.waiting)
                try await fixture.runs.cancel("r")
                try await fixture.until(.cancelled)
                try await fixture.runs.reopen("r")
                try await fixture.until(.waiting)
                mayEnd.open()
                try await fixture.until(.completed)
            }
            let status = try await fixture.runs.info("r:1:0")?.status
            #expect(status == .completed && log.all.count == 1)
        }
    }

    @Test(arguments: [true, false]) func aRunWhoseJobWasCanceledGetsAnother(isWoken: Bool) async throws {
        try await RunFixture.with { fixture in
            try await fixture.runs.start("test", "go", id: "r")
            let job = try await Queue(fixture.runs.queue, client: fixture.client).waiting()[0]
            try await JobAdministration(fixture.client).cancel(job)
            if isWoken { try await fixture.runs.say("Hello?", to: "r") } else { try await fixture.runs.adoptOrphans() }
            try await fixture.serving({ _ in Agent(model: EchoModel()) }) { try await fixture.until(.completed) }
        }
    }

    /// Release 0.1.0 has kept the job of a run that its caller executed on a queue of that caller.
    @Test func aRunOnAPrivateQueueIsMigrated() async throws {
        try await RunFixture.with { fixture in
            try await fixture.runs.start("test", "go", id: "r")
            let commands = [
                RedisCommand("RENAME", "rq:queue:agents", "rq:queue:agents-0123456789ab"),
                RedisCommand("HSET", "rq:hf:run:r", "queue", "agents-0123456789ab"),
                RedisCommand("ZADD", "rq:hf:attached", 1, "r"), RedisCommand("DEL", "rq:hf:format"),
            ]
            for command in commands { try await fixture.client.send(command) }
            while try await !StoreFormat(fixture.client, .standard).advance(by: 1) {}
            let left = RedisCommand("EXISTS", "rq:hf:attached", "rq:queue:agents-0123456789ab")
            #expect(try await fixture.client.send(left).integer == 0)
            #expect(try await fixture.runs.adoptOrphans() == ["r"])
            try await fixture.serving({ _ in Agent(model: EchoModel()) }) { try await fixture.until(.completed) }
        }
    }

    @Test func aRunThatIsNoChildWakesThoseThatWaitForIt() async throws {
        try await RunFixture.with { fixture in
            let other = try Agent.scripted(
                [tool("pay", CallLog(), approval: .always)], .init(calls: [.init("pay")]), .init(say: "paid"))
            try await fixture.run(other, id: "other")
            let join = tool("join", CallLog(), .pure) { _, _ in throw ToolWait.run("other") }
            let waiter = try Agent.scripted([join], .init(calls: [.init("join")]), .init(say: "ok", expect: "paid"))
            try await fixture.runs.start("waiter", "go", id: "r")
            try await fixture.serving({ $0.agent == "waiter" ? waiter : other }) {
                try await fixture.until(.waiting)
                try await fixture.runs.decide("other:1:0", RunDecision(.approve(arguments: nil), by: "eve"))
                try await fixture.until(.completed)
            }
        }
    }

    /// The cancellation comes during a call, and the worker has not spoken to the store since.
    @Test func noModelIsAskedAfterACancellationDuringACall() async throws {
        try await RunFixture.with { fixture in
            let search = tool("search", CallLog(), .pure) { _, context in
                try await fixture.runs.cancel(context.runID)
                try await LiveRuntime().sleep(for: CallExecutor<RunState>.writeDelay * 2)
                return "found"
            }
            let model = CountingModel(.init(calls: [.init("search")]), .init(say: "unwanted"))
            let info = try await fixture.run(Agent(model: model, tools: try ToolSet([search])))
            #expect(info.status == .cancelled && model.asked.value == 1)
        }
    }

    /// Two workers take turns, so neither has executed the step before.
    @Test func aRunThatWaitsAtEachStepReadsEachEntryOnceForEachWorker() async throws {
        try await RunFixture.with { fixture in
            let (caches, store) = ([JournalCache(), JournalCache()], fixture.runs.store.first)
            func bytes(_ run: String, steps: Int) async throws -> Int {
                try await fixture.runs.start("test", "go", id: run)
                try await fixture.client.send(RedisCommand("CONFIG", "RESETSTAT"))
                for step in 0..<steps {
                    try await fixture.runs.say(String(repeating: "x", count: 500), to: run)
                    guard try await caches[step % 2].entries(of: run, in: store).count == step + 2 else {
                        throw Unexpected(step)
                    }
                }
                let statistics = try await fixture.client.send(RedisCommand("INFO", "stats")).text ?? ""
                return statistics.firstMatch(of: /total_net_output_bytes:(\d+)/).flatMap { Int($0.1) } ?? 0
            }
            let (few, many) = (try await bytes("few", steps: 20), try await bytes("many", steps: 200))
            #expect(few > 0 && many <= 15 * few)
            // The id is used again, so the kept entries are those of another run.
            try await fixture.client.send(RedisCommand("FLUSHALL"))
            try await fixture.runs.start("test", "other", id: "many")
            let stored = try await fixture.runs.entries(of: "many")
            #expect(try await caches[0].entries(of: "many", in: store) == stored)
        }
    }
}
