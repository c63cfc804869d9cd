import HoldfastJobs
import HoldfastRedis
import TestWorld
import Testing

@testable import HoldfastAgents
@testable import HoldfastRunCore

@Suite("The retention of an agent's runs", .timeLimit(.minutes(1))) struct RunRetentionTests {
    private func run(
        _ id: String, of name: String, _ retention: RunRetention, thread: String? = nil,
        _ fixture: RunFixture
    ) async throws {
        var agent = try Agent.scripted([], .init(say: "hello"))
        agent.retention = retention
        let request = RunRequest(agent: name, input: "go", thread: thread)
        _ = try await fixture.runs.run(request, id: id) { [agent] _ in agent }
    }

    private func number(_ command: String, _ key: String, _ fixture: RunFixture) async throws -> Int64 {
        try await fixture.client.send(RedisCommand(command, RedisArgument("rq:hf:" + key))).integer ?? -9
    }

    @Test func eachAgentHasItsOwnCount() async throws {
        try await RunFixture.with { fixture in
            try await run("other", of: "other", RunRetention(), fixture)
            for id in ["a", "b", "c"] {
                try await run(id, of: "brief", RunRetention(runs: 2), thread: "of \(id)", fixture)
                try await fixture.runs.updateIndex()
            }
            #expect(try await Set(fixture.runs.list().map(\.id)) == ["c", "b", "other"])
            #expect(try await number("HLEN", "index", fixture) == 3)
            #expect(try await number("EXISTS", "thread:of a", fixture) == 0)
            #expect(try await number("EXISTS", "thread:of b", fixture) == 1)
        }
    }

    /// The lists drop only their oldest runs by themselves, and here an older one stays.
    @Test func aRunThatHasExpiredLeavesTheLists() async throws {
        try await RunFixture.with { fixture in
            try await run("old", of: "other", RunRetention(), fixture)
            try await run("r", of: "brief", RunRetention(age: .seconds(3600)), thread: "t", fixture)
            try await fixture.runs.updateIndex()
            for key in ["run:r", "journal:r", "thread:t"] {
                #expect((1...3600).contains(try await number("TTL", key, fixture)))
            }
            // The hour passes.
            _ = try await fixture.client.send(RedisCommand("DEL", "rq:hf:run:r", "rq:hf:journal:r"))
            _ = try await fixture.client.send(RedisCommand("ZINCRBY", "rq:hf:expiring", "-3610", "completed:r"))
            try await fixture.runs.updateIndex()
            #expect(try await number("HLEN", "index", fixture) == 1)
            #expect(try await number("ZCARD", "runs:completed", fixture) == 1)
        }
    }

    @Test func aConversationStaysUntilSomebodySetsARetention() async throws {
        try await RunFixture.with { fixture in
            try await run("chat", of: "clerk", RunRetention(), thread: "t", fixture)
            try await run("single", of: "clerk", RunRetention(), fixture)
            for key in ["run:chat", "journal:chat", "thread:t"] { #expect(try await number("TTL", key, fixture) == -1) }
            #expect(try await number("TTL", "run:single", fixture) > 29 * 86_400)
            var runs = fixture.runs
            runs.retention = .span(.seconds(30 * 86_400))
            let agent = try Agent.scripted([], .init(say: "hello"))
            _ = try await runs.run(RunRequest(agent: "clerk", input: "Go.", thread: "limited")) { _ in agent }
            #expect(try await number("TTL", "thread:limited", fixture) > 29 * 86_400)
        }
    }

    @Test(arguments: [true, false])
    func aRunThatExpiresBehindAConversationLeavesTheLists(isListed: Bool) async throws {
        try await RunFixture.with { fixture in
            try await run("chat", of: "clerk", RunRetention(), thread: "t", fixture)
            try await run("single", of: "clerk", RunRetention(), fixture)
            try await fixture.runs.updateIndex()
            // The month passes.
            _ = try await fixture.client.send(RedisCommand("DEL", "rq:hf:run:single", "rq:hf:journal:single"))
            _ = try await fixture.client.send(RedisCommand("ZADD", "rq:hf:runs:completed", 1, "chat", 2, "single"))
            if isListed {
                try await fixture.runs.updateIndex()
                #expect(try await number("HLEN", "index", fixture) == 1)
            } else {
                try await run("later", of: "clerk", RunRetention(), fixture)
            }
            #expect(try await number("ZCARD", "runs:completed", fixture) == (isListed ? 1 : 2))
        }
    }

    /// A parent that missed the result would start the child again, and repeat its effects.
    @Test func aChildStaysUntilItsParentHasCompleted() async throws {
        try await RunFixture.with { fixture in
            let ask = AnyTool.agent(name: "ask", description: "Asks.", agent: "child", runs: fixture.runs)
            var confirm = AnyTool(name: "confirm", description: "Confirms.", parameters: .object([]), effect: .pure) {
                _, _ in 1
            }
            confirm.approval = .always
            let parent = try Agent.scripted(
                [ask, confirm], .init(calls: [.init("ask", ["input": "1"]), .init("ask", ["input": "2"])]),
                .init(calls: [.init("confirm")]), .init(say: "end"))
            var child = try Agent.scripted([], .init(say: "hello"))
            child.retention = RunRetention(age: .seconds(3600), runs: 1)
            try await fixture.runs.start("parent", "go", id: "r")
            try await fixture.serving({ [child] in $0.agent == "child" ? child : parent }) {
                try await eventually { try await !fixture.runs.approvals(of: "r").isEmpty }
                for id in ["r:1:0", "r:1:1"] { #expect(try await number("TTL", "run:\(id)", fixture) > 3600) }
                try await fixture.runs.decide("r:2:0", RunDecision(.approve(arguments: nil), by: "eve"))
                try await fixture.until(.completed)
            }
            let children = try await fixture.runs.list().filter { $0.agent == "child" }
            #expect(children.count == 1)
            #expect((1...3600).contains(try await number("TTL", "run:\(children[0].id)", fixture)))
        }
    }
}
