import HoldfastAgents
import HoldfastJobs
import HoldfastRedis
import RedisFixture
import TestWorld
import Testing

/// Limits that hold across workers, and schedules.
@Suite(.timeLimit(.minutes(2))) struct SharedLimitTests {
    @Test func oneCustomersRunsDoNotStarveAnothers() async throws {
        try await RunFixture.with { fixture in
            let (log, gate) = (Log<String>(), Gate())
            let work = tool("work", CallLog()) { _, call in
                log.add("+" + call.runID)
                try await gate.pass()
                log.add("-" + call.runID)
                return "done"
            }
            var limited = try Agent.scripted([work], .init(calls: [.init("work")]), .init(say: "end"))
            limited.concurrency = RunConcurrency(runs: 3, perContext: ["customer": 2])
            let agent = limited
            let ids = (0..<30).map { "ann-\($0)" } + ["bob-0", "bob-1"]
            for id in ids { try await fixture.runs.start(RunRequest(of: String(id.prefix(3))), id: id) }
            try await fixture.serving({ _ in agent }) {
                try await fixture.serving({ _ in agent }) {
                    try await eventually { try await fixture.runs.list([.waiting]).count == ids.count - 3 }
                    await log.wait { $0.count == 3 }
                    #expect(log.all.count { $0.hasPrefix("+bob") } >= 1)
                    let waiting = try #require(try await fixture.runs.list([.waiting]).first { $0.id.hasPrefix("ann") })
                    try await fixture.runs.cancel(waiting.id)
                    try await fixture.until(.cancelled, id: waiting.id)
                    gate.open()
                    try await eventually { try await fixture.runs.list([.completed]).count == ids.count - 1 }
                }
            }
            var running: Set<Substring> = []
            for line in log.all {
                if line.hasPrefix("+") { running.insert(line.dropFirst()) } else { running.remove(line.dropFirst()) }
                #expect(running.count <= 3 && running.count { $0.hasPrefix("ann") } <= 2)
            }
            #expect(try await fixture.keys(containing: ":hf:slot") == [])
        }
    }

    /// A run that seemed abandoned has lost its customer's slot, and still has the agent's.
    @Test func twoRunsNeverWaitForEachOthersSlot() async throws {
        try await RunFixture.with { fixture in
            var limited = try Agent.scripted([], .init(say: "end"))
            limited.concurrency = RunConcurrency(runs: 1, perContext: ["customer": 1])
            let (agent, keys) = (limited, fixture.runs.keys)
            let queue = RedisArgument(keys.queue(fixture.runs.queue))
            for id in ["late", "next"] { try await fixture.runs.start(RunRequest(of: "ann"), id: id) }
            let job = try #require(try await fixture.client.send(RedisCommand("LPOP", queue)).text)
            try #require(job.contains("late"))
            try await fixture.client.send(RedisCommand("SADD", RedisArgument("\(keys.prefix):hf:slots:test"), "late"))
            try await fixture.serving({ _ in agent }) {
                try await fixture.until(.waiting, id: "next")
                try await fixture.client.send(RedisCommand("RPUSH", queue, RedisArgument(job)))
                for id in ["late", "next"] { try await fixture.until(.completed, id: id) }
            }
        }
    }

    @Test func aRunThatWaitsForItsChildFreesItsSlot() async throws {
        try await RunFixture.with { fixture in
            let ask = AnyTool.agent(name: "ask", description: "Asks.", agent: "test", runs: fixture.runs)
            try await fixture.runs.start("test", "go", id: "r")
            let directory: AgentRuns.Directory = { request in
                var agent =
                    request.parent == nil
                    ? try Agent.scripted([ask], .init(calls: [.init("ask", ["input": "x"])]), .init(say: "end"))
                    : try Agent.scripted([], .init(say: "yes"))
                agent.concurrency.runs = 1
                return agent
            }
            try await fixture.serving(directory) { try await fixture.until(.completed) }
        }
    }

    @Test func workersShareTheModelsRate() async throws {
        try await RunFixture.with { fixture in
            let model = CountingModel(.init(say: "end"))
            var limited = Agent(model: model)
            limited.modelRate = ModelRate(name: "m", requests: 3, per: .seconds(3600))
            let agent = limited
            for number in 0..<8 { try await fixture.runs.start("test", "go", id: "r\(number)") }
            try await fixture.serving({ _ in agent }) {
                try await fixture.serving({ _ in agent }) {
                    try await eventually { try await fixture.runs.list([.completed, .waiting]).count == 8 }
                }
            }
            #expect(try await fixture.runs.list([.completed]).count == 3)
            #expect(model.asked.increment() == 4)
        }
    }

    @Test func runsGoOnWhenTheirTurnComes() async throws {
        try await RunFixture.with { fixture in
            var limited = try Agent.scripted([], .init(say: "end"))
            limited.modelRate = ModelRate(name: "m", requests: 1, per: .milliseconds(600))
            let agent = limited
            for number in 0..<3 { try await fixture.runs.start("test", "go", id: "r\(number)") }
            try await fixture.serving({ _ in agent }) {
                try await eventually { try await fixture.runs.list([.completed]).count == 3 }
            }
        }
    }

    @Test func aScheduleStartsRunsWithItsContext() async throws {
        try await RunFixture.with { fixture in
            try await fixture.runs.schedule("tick", try CronSchedule("@every 1s", zone: "UTC"), RunRequest(of: "ann"))
            let agent = try Agent.scripted([], .init(say: "end"))
            try await fixture.serving({ _ in agent }) {
                try await withThrowingTaskGroup(of: Void.self) { group in
                    group.addTask { try await CronScheduler(client: fixture.client).run() }
                    try await eventually { try await !fixture.runs.list([.completed]).isEmpty }
                    group.cancelAll()
                }
            }
            var filter = RunFilter()
            filter.context = ["customer": "ann"]
            #expect(try await fixture.runs.find(filter).runs.first?.info.id.hasPrefix("tick-") == true)
            #expect(try await fixture.runs.unschedule("tick"))
            #expect(try await fixture.runs.schedules() == [])
        }
    }
}
