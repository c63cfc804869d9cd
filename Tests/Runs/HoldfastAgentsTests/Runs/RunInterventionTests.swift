import HoldfastRuntime
import TestWorld
import Testing

@testable import HoldfastAgents
@testable import HoldfastRunCore

/// Runs that people answer late, cancel or resume, and calls whose outcome is in doubt.
@Suite(.timeLimit(.minutes(1))) struct RunInterventionTests {
    private let approval = RunDecision(.approve(arguments: nil), by: "eve")

    @Test func anExpiredQuestionCannotBeApprovedWithoutAWorkerEither() async throws {
        try await RunFixture.with { fixture in
            let pay = tool("pay", CallLog(), approval: ToolApproval(expires: .seconds(1)) { _ in true })
            try await fixture.run(try .scripted([pay], .init(calls: [.init("pay")]), .init(say: "no")))
            try await LiveRuntime().sleep(for: .seconds(1))
            await #expect(throws: RunError.self) { try await fixture.runs.decide("r:1:0", approval) }
        }
    }

    @Test func aCallThatEndedInAnUnfinishedTurnKeepsItsResult() async throws {
        try await RunFixture.with { fixture in
            let tools = [tool("look", CallLog(), .pure), tool("pay", CallLog(), approval: .always)]
            try await fixture.run(try .scripted(tools, .init(calls: [.init("look"), .init("pay")])))
            let copy = try await fixture.runs.fork("r", at: 1).request.opening
            #expect(copy?.contains(.tool(callID: "call_0_0", content: "done")) == true)
        }
    }

    @Test func noCallFollowsOneWhoseDoubtEndsTheRun() async throws {
        try await RunFixture.with { fixture in
            let log = CallLog()
            let bad = tool("bad", CallLog(), .unprotected(onUnknown: .fail)) { _, _ in throw Unexpected("cut") }
            let agent = try Agent.scripted([bad, tool("mail", log)], .init(calls: [.init("bad"), .init("mail")]))
            let info = try await fixture.run(agent)
            #expect(info.status == .failed && log.all.isEmpty)
        }
    }

    @Test func aRefusedRetryLeavesTheOutcomeUnknown() async throws {
        try await RunFixture.with { fixture in
            let pay = tool("pay", CallLog()) { _, context in
                throw context.attempt == 1 ? ToolError.outcomeUnknown("cut") : .refused("cannot connect")
            }
            let info = try await fixture.run(try .scripted([pay], .init(calls: [.init("pay")]), .init(say: "no")))
            #expect(info.status == .waiting)
        }
    }

    @Test(arguments: [true, false]) func aHandOffCanBeCancelledOrSpokenTo(_ cancels: Bool) async throws {
        try await RunFixture.with { fixture in
            let runs = fixture.runs
            let pass = AnyTool.agent(name: "pass", description: "p", agent: "expert", runs: runs, takesOver: true)
            let boss = try Agent.scripted([pass], .init(calls: [.init("pass", ["input": "?"])]), .init(say: "Heard."))
            let expert = try Agent.scripted(
                [tool("pay", CallLog(), approval: .always)], .init(calls: [.init("pay")]), .init(say: "Paid."))
            try await runs.start("boss", "go", id: "r")
            try await fixture.serving({ $0.agent == "boss" ? boss : expert }) {
                try await eventually { try await !runs.approvals().isEmpty }
                let question = try await runs.approvals()[0]
                if cancels {
                    try await runs.cancel("r")
                    return try await fixture.until(.cancelled, id: question.run)
                }
                try await runs.say("Hurry.", to: "r", by: "eve")
                try await runs.decide(question.id, approval)
                try await fixture.until(.completed)
                #expect(try await fixture.end()?.text == "Heard.")
            }
        }
    }

    @Test func aResumedRunGetsItsTokensAnew() async throws {
        struct Spender: Model {
            func complete(_ request: ModelRequest) async throws(ModelError) -> ModelResponse {
                var answer = try await SameIDModel().complete(request)
                answer.usage = TokenUsage(input: 60, output: 0)
                return answer
            }
        }
        try await RunFixture.with { fixture in
            let log = CallLog()
            var agent = Agent(model: Spender(), tools: try ToolSet([tool("look", log)]))
            agent.limits.tokens = 100
            try await fixture.run(agent)
            try await fixture.runs.reopen("r")
            #expect(try await fixture.resume(agent).status == .stopped)
            #expect(log.all.count == 4)
        }
    }

    @Test func neitherAnOlderRunNorOneThatNeverBeganErasesAThread() async throws {
        try await RunFixture.with { fixture in
            var slow = Agent(model: SilentModel(), tools: .empty)
            slow.limits.time = .seconds(1)
            try await fixture.run(slow, "1", id: "a", thread: "t")
            let echo = Agent(model: EchoModel(), tools: .empty)
            try await fixture.run(echo, "2", id: "b", thread: "t")
            try await fixture.runs.reopen("a")
            #expect(RunClock.active(try await fixture.runs.entries(of: "a")) == .zero)
            #expect(try await fixture.resume(echo, id: "a").status == .completed)
            let broken = RunRequest(agent: "test", input: "x", thread: "t")
            #expect(try await fixture.runs.run(broken) { _ in throw Unexpected("no agent") }.status == .failed)
            try await fixture.run(echo, "3", id: "c", thread: "t")
            #expect(try await fixture.end(of: "c")?.text == "1 2 3")
        }
    }

    @Test func theLastRunIsKeptWithAllItsMessages() {
        let said: [Message] = [.user("old"), .user("question"), .user("correction")]
        #expect(RunMemory.divide(said, tokens: 1, keeping: 2).forgotten == [.user("old")])
    }

    @Test(arguments: [true, false]) func aDoubtOutlastsPostponementsAndApprovals(_ isCut: Bool) async throws {
        try await RunFixture.with { fixture in
            let pay = tool("pay", CallLog()) { _, context in
                if context.attempt == 1, isCut { throw ToolError.outcomeUnknown("cut") }
                if context.attempt <= 2 { throw ToolWait.until(LiveRuntime().wallTime) }
                throw ToolError.refused("no")
            }
            var agent = try Agent.scripted([pay], .init(calls: [.init("pay")]), .init(say: "no"))
            agent.limits.attempts = 2
            #expect(try await fixture.run(agent).status == (isCut ? .waiting : .completed))
            guard isCut else { return }
            try await fixture.runs.decide("r:1:0", approval)
            #expect(try await fixture.resume(agent).status == .waiting)
        }
    }

    @Test func aCancelledRunKeepsAResultThatHadArrived() async throws {
        try await RunFixture.with { fixture in
            let runs = fixture.runs
            try await runs.start("test", "paid", id: "child")
            let ask = tool("ask", CallLog(), .pure) { _, _ in throw ToolWait.run("child") }
            let pay = tool("pay", CallLog(), approval: .always)
            let boss = try Agent.scripted([ask, pay], .init(calls: [.init("ask"), .init("pay")]))
            try await fixture.run(boss)
            _ = try await fixture.resume(Agent(model: EchoModel(), tools: .empty), id: "child")
            try await runs.cancel("r")
            #expect(try await fixture.resume(boss).status == .cancelled)
            let copy = try await runs.fork("r", at: 1).request.opening
            #expect(copy?.contains(.tool(callID: "call_0_0", content: "paid")) == true)
        }
    }
}
