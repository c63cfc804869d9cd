import HoldfastAgents
import HoldfastJobs
import HoldfastRedis
import HoldfastRuntime
import RedisFixture
import TestWorld
import Testing

/// Why a run does not go on.
private struct Delay: Error, Equatable {
    let reason: String
}

@Suite("Runs wait without a worker", .timeLimit(.minutes(1))) struct RunWaitTests {
    @Test func forATime() async throws {
        try await RunFixture.with { fixture in
            let log = CallLog()
            let poll = tool("poll", log, .pure) { _, context in
                if context.attempt < 3 { throw ToolWait.until(LiveRuntime().wallTime.advanced(by: .milliseconds(50))) }
                return "ready"
            }
            let agent = try Agent.scripted([poll], .init(calls: [.init("poll")]), .init(say: "done"))
            #expect(try await fixture.run(agent).status == .completed)
            #expect(log.all == ["r:1:0 1 {}", "r:1:0 2 {}", "r:1:0 3 {}"])
        }
    }

    @Test func forAJobOfAnotherQueue() async throws {
        try await RunFixture.with { fixture in
            let queue = try Queue("long", client: fixture.client)
            let render = AnyTool.job(
                name: "render", description: "Renders.", parameters: .object([.required("pages", .integer())]),
                function: "render", queue: queue)
            let model = TranscriptModel(.init(calls: [.init("render", ["pages": 3])]), .init(say: "done"))
            let agent = Agent(model: model, tools: try ToolSet([render]))
            try await fixture.runs.start("test", "go", id: "r")
            try await fixture.serving({ _ in agent }) {
                try await fixture.until(.waiting)
                #expect(try await queue.counts().queued == 1)
                struct Render: Decodable { var pages: Int }
                var handlers = HandlerRegistry()
                handlers.register("render") { (call: Render, _: JobContext) in "\(call.pages) pages" }
                var configuration = WorkerConfiguration()
                configuration.burst = true
                try await Worker(
                    queues: [queue.name], client: fixture.client, handlers: handlers, configuration: configuration
                ).run()
                try await fixture.until(.completed)
            }
            #expect(model.requests.last?.last == .tool(callID: "call_0_0", content: "3 pages"))
        }
    }

    @Test(arguments: [true, false]) func notForAJobThatWillNeverRun(isDeleted: Bool) async throws {
        try await RunFixture.with { fixture in
            let queue = try Queue("long", client: fixture.client)
            let agent = try Agent.scripted([render(in: queue)], .init(calls: [.init("render")]), .init(say: "done"))
            let callbacks = Queue(fixture.runs.queue.callbacks, client: fixture.client)
            try await fixture.runs.start("test", "go", id: "r")
            try await fixture.serving({ _ in agent }) {
                try await fixture.until(.waiting)
                let (job, jobs) = (try await queue.waiting()[0], JobAdministration(fixture.client))
                _ = isDeleted ? try await jobs.delete(job) : try await jobs.cancel(job)
                try await makeDue(callbacks)
                if isDeleted {
                    // Without its record nothing proves that the job never ran.
                    try await eventually { try await !fixture.runs.approvals().isEmpty }
                    try await fixture.runs.decide("r:1:0", RunDecision(.deny(reason: "gone"), by: "eve"))
                }
                try await fixture.until(.completed)
                // The worker deletes the followers after the write that completes the run.
                try await eventually {
                    let left = try await callbacks.counts()
                    return left.deferred + left.scheduled + left.queued + left.started == 0
                }
                #expect(try await callbacks.counts().failed == 0)
            }
        }
    }

    private func render(in queue: Queue) -> AnyTool {
        .job(name: "render", description: "Renders.", parameters: .object(), function: "f", queue: queue)
    }

    /// Saves the wait for the watch.
    private func makeDue(_ queue: Queue) async throws {
        let key = RedisArgument("rq:scheduled:\(queue.name)")
        try await queue.client.send(RedisCommand("ZUNIONSTORE", key, 1, key, "WEIGHTS", 0))
    }

    /// The alarm is used up if the job fails and is requeued before the run looks.
    @Test(arguments: [false, true]) func theWatchLastsAsLongAsTheRunWaits(isCancelled: Bool) async throws {
        try await RunFixture.with { fixture in
            let queue = try Queue("long", client: fixture.client)
            let agent = try Agent.scripted([render(in: queue)], .init(calls: [.init("render")]), .init(say: "done"))
            let (callbacks, jobs) = (
                Queue(fixture.runs.queue.callbacks, client: fixture.client), JobAdministration(fixture.client)
            )
            try await fixture.runs.start("test", "go", id: "r")
            try await fixture.serving({ _ in agent }) {
                try await fixture.until(.waiting)
                let alarm = try await fixture.client.send(
                    RedisCommand("ZRANGE", RedisArgument("rq:deferred:\(callbacks.name)"), 0, 0))
                let id = try #require(alarm.array?.first?.text)
                try await jobs.delete(try JobID(id))
                try await makeDue(callbacks)
                try await eventually {
                    try await fixture.client.send(RedisCommand("HGET", RedisArgument("rq:job:\(id)w"), "hf_repeats"))
                        .text == "1"
                }
                if isCancelled {
                    _ = try await fixture.runs.cancel("r")
                    try await fixture.until(.cancelled)
                } else {
                    try await jobs.cancel(try await queue.waiting()[0])
                }
                try await makeDue(callbacks)
                try await fixture.until(isCancelled ? .cancelled : .completed)
                try await eventually { try await callbacks.fetch(try JobID(id + "w")) == nil }
            }
        }
    }

    /// A worker that has lost the run deletes the followers of the first attempt, and that request arrives late.
    @Test func aLateDeletionSparesTheFollowersOfTheNextAttempt() async throws {
        try await RunFixture.with { fixture in
            let queue = try Queue("long", client: fixture.client)
            let agent = try Agent.scripted([render(in: queue)], .init(calls: [.init("render")]), .init(say: "done"))
            let callbacks = Queue(fixture.runs.queue.callbacks, client: fixture.client)
            let jobs = JobAdministration(fixture.client)
            @Sendable func followers() async throws -> [String] {
                let keys = ["deferred", "scheduled"].map { RedisArgument("rq:\($0):\(callbacks.name)") }
                let reply = try await fixture.client.send(RedisCommand("ZUNION", arguments: [2] + keys))
                return (reply.array ?? []).compactMap(\.text)
            }
            try await fixture.runs.start("test", "go", id: "r")
            try await fixture.serving({ _ in agent }) {
                try await fixture.until(.waiting)
                let first = try await followers()
                try #require(first.count == 2)
                try await jobs.delete(try await queue.waiting()[0])
                try await makeDue(callbacks)
                try await eventually { try await !fixture.runs.approvals().isEmpty }
                try await fixture.runs.decide("r:1:0", RunDecision(.approve(arguments: nil), by: "eve"))
                try await eventually { try await queue.counts().queued == 1 }
                try await fixture.until(.waiting)
                for id in first { _ = try? await jobs.delete(try JobID(id)) }
                try #require(try await followers().count == 2)
                try await jobs.cancel(try await queue.waiting()[0])
                try await makeDue(callbacks)
                try await eventually { try await followers().isEmpty }
            }
        }
    }

    @Test func forManyJobsWithOneLookAtEach() async throws {
        try await RunFixture.with { fixture in
            let queue = try Queue("long", client: fixture.client)
            let model = TranscriptModel(.init(calls: Array(repeating: .init("render"), count: 40)))
            let agent = Agent(model: model, tools: try ToolSet([render(in: queue)]))
            try await fixture.runs.start("test", "go", id: "r")
            try await fixture.serving({ _ in agent }) { try await fixture.until(.waiting) }
            #expect(try await queue.counts().queued == 40)
            let statistics = try await fixture.client.send(RedisCommand("INFO", "commandstats")).text ?? ""
            let reads = statistics.firstMatch(of: /cmdstat_hgetall:calls=(\d+)/).flatMap { Int($0.1) }
            #expect(try #require(reads) < 100)
        }
    }

    @Test func forAnotherAgentWhoseTokensCount() async throws {
        try await RunFixture.with { fixture in
            let ask = AnyTool.agent(name: "ask", description: "Asks.", agent: "expert", runs: fixture.runs)
            let model = TranscriptModel(.init(calls: [.init("ask", ["input": "Why?"])]), .init(say: "done"))
            let boss = Agent(model: model, tools: try ToolSet([ask]))
            let expert = Agent(model: PricedModel(answer: "Because."), tools: .empty)
            try await fixture.runs.start("boss", "go", id: "r")
            try await fixture.serving({ $0.agent == "boss" ? boss : expert }) { try await fixture.until(.completed) }
            #expect(model.requests.last?.last == .tool(callID: "call_0_0", content: "Because."))
            #expect(try await fixture.runs.info("r")?.usage == TokenUsage(input: 7, output: 3))
            #expect(try await fixture.runs.info("r:1:0")?.parent == "r")
        }
    }

    /// The key of its call would be too long as the id of another run.
    @Test func aRunWithTheLongestIDCanAskAnotherAgent() async throws {
        try await RunFixture.with { fixture in
            let ask = AnyTool.agent(name: "ask", description: "Asks.", agent: "expert", runs: fixture.runs)
            let context = ToolContext(runID: String(repeating: "r", count: 200), step: 1, index: 0)
            do {
                _ = try await ask.call(["input": "Why?"], context: context)
                Issue.record("the call waits for no run")
            } catch ToolWait.run(let id) {
                let child = try await fixture.runs.info(id)
                #expect(child?.parent == context.runID)
            }
        }
    }

    @Test func untilAnotherAgentHasTakenOver() async throws {
        try await RunFixture.with { fixture in
            let pass = AnyTool.agent(
                name: "pass", description: "Passes on.", agent: "expert", runs: fixture.runs, takesOver: true)
            let boss = try Agent.scripted([pass], .init(calls: [.init("pass", ["input": "Why?"])]))
            let expert = Agent(model: PricedModel(answer: "Because."), tools: .empty)
            try await fixture.runs.start("boss", "go", id: "r")
            try await fixture.serving({ $0.agent == "boss" ? boss : expert }) { try await fixture.until(.completed) }
            #expect(try await fixture.end()?.text == "Because.")
        }
    }

    /// Suspended runs are records in the store, and nothing else.
    @Test func manyAtOnceHoldNothing() async throws {
        try await RunFixture.with { fixture in
            let agent = try Agent.scripted(
                [tool("pay", CallLog(), approval: .always)], .init(calls: [.init("pay")]), .init(say: "paid"))
            for number in 1...200 { try await fixture.runs.start("test", "go", id: "r\(number)") }
            try await fixture.serving({ _ in agent }) {
                try await eventually { try await fixture.runs.list([.waiting], limit: 1000).count >= 200 }
            }
            let queue = Queue(fixture.runs.queue, client: fixture.client)
            let counts = try await queue.counts()
            #expect(counts.queued + counts.started + counts.scheduled + counts.deferred == 0)
            #expect(try await fixture.runs.approvals(limit: 1000).count == 200)
        }
    }

    @Test func whoWatchesLearnsThatNoWorkerKnowsTheAgent() async throws {
        try await RunFixture.with { fixture in
            try await fixture.runs.start("stranger", "hi", id: "r")
            let (watching, told) = (Gate(), Gate())
            async let worker: Void = {
                try await watching.pass()
                try await fixture.serving({ _ in nil }) { try await told.pass() }
            }()
            await #expect(throws: Delay(reason: "a worker says: this worker does not know the agent stranger")) {
                try await fixture.runs.follow("r", onDelay: { throw Delay(reason: $0) }) { _ in
                    watching.open()
                    return true
                }
            }
            told.open()
            try await worker
        }
    }

    @Test(arguments: [("maxmemory", "OOM"), ("min-replicas-to-write", "NOREPLICAS")])
    func aResultOutlastsAStoreThatRefusesWrites(setting: String, refusal: String) async throws {
        try await RunFixture.with { fixture in
            let (log, client) = (CallLog(), fixture.client)
            let pay = tool("pay", log, .unprotected(onUnknown: .fail)) { _, _ in
                try await client.send(RedisCommand("CONFIG", "SET", RedisArgument(setting), "1"))
                return "paid"
            }
            let agent = try Agent.scripted([pay], .init(calls: [.init("pay")]), .init(say: "done"))
            async let end = fixture.run(agent)
            // Several refusals, because the worker's own scripts are refused too.
            try await eventually {
                let errors = try await client.send(RedisCommand("INFO", "errorstats")).text ?? ""
                return errors.firstMatch(of: try Regex("errorstat_\(refusal):count=([4-9]|\\d\\d)")) != nil
            }
            try await client.send(RedisCommand("CONFIG", "SET", RedisArgument(setting), "0"))
            #expect(try await end.status == .completed && log.all.count == 1)
        }
    }
}

/// Answers everything in one way, for ten tokens.
struct PricedModel: Model {
    let answer: String

    func complete(_ request: ModelRequest) async throws(ModelError) -> ModelResponse {
        ModelResponse(text: answer, usage: TokenUsage(input: 7, output: 3))
    }
}
