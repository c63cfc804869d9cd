import HoldfastAgents
import HoldfastRuntime
import RedisFixture
import Testing

@Suite("People decide about calls", .timeLimit(.minutes(1))) struct RunDecisionTests {
    private static let pay = ScriptedModel.Turn(calls: [.init("look"), .init("pay", ["amount": 5]), .init("look")])

    /// A run that waits for permission to pay, with two calls beside it that need none.
    private static func waiting(_ fixture: RunFixture, _ log: CallLog, _ approval: ToolApproval) async throws -> Agent {
        let agent = try Agent.scripted(
            [tool("look", log, .pure), tool("pay", log, approval: approval)], pay, .init(say: "done"))
        #expect(try await fixture.run(agent).status == .waiting)
        return agent
    }

    @Test func theOthersResultsAreKeptAndNothingRunsTwice() async throws {
        try await RunFixture.with { fixture in
            let log = CallLog()
            let agent = try await Self.waiting(fixture, log, .always)
            #expect(Set(log.all) == ["r:1:0 1 {}", "r:1:2 1 {}"])
            let open = try await fixture.runs.approvals()
            #expect(open.map(\.id) == ["r:1:1"])
            #expect(open.first?.question.arguments == ["amount": 5])
            try await fixture.runs.decide("r:1:1", RunDecision(.approve(arguments: ["amount": 3]), by: "eve"))
            #expect(try await fixture.resume(agent).status == .completed)
            #expect(log.all.count == 3)
            #expect(log.all.last == #"r:1:1 1 {"amount":3}"#)
        }
    }

    /// A repeated call must not fall back to the arguments that the person has replaced.
    @Test func changedArgumentsHoldForEveryAttempt() async throws {
        try await RunFixture.with { fixture in
            let log = CallLog()
            let pay = tool("pay", log, approval: .always) { _, context in
                if context.attempt == 1 { throw ToolWait.until(LiveRuntime().wallTime) }
                return "paid"
            }
            let agent = try Agent.scripted([pay], .init(calls: [.init("pay", ["amount": 500])]), .init(say: "done"))
            #expect(try await fixture.run(agent).status == .waiting)
            try await fixture.runs.decide("r:1:0", RunDecision(.approve(arguments: ["amount": 5]), by: "eve"))
            #expect(try await fixture.resume(agent).status == .completed)
            #expect(log.all == [#"r:1:0 1 {"amount":5}"#, #"r:1:0 2 {"amount":5}"#])
        }
    }

    @Test func theFirstAnswerCounts() async throws {
        try await RunFixture.with { fixture in
            let log = CallLog()
            let agent = try await Self.waiting(fixture, log, .always)
            let answers: [RunDecision] = (1...8).map { number in
                RunDecision(number.isMultiple(of: 2) ? .approve(arguments: nil) : .deny(reason: "no"), by: "p\(number)")
            }
            let counted: [RunDecision] = await withTaskGroup(of: RunDecision?.self) { group in
                for answer in answers {
                    group.addTask {
                        do { try await fixture.runs.decide("r:1:1", answer) } catch { return nil }
                        return answer
                    }
                }
                return await group.reduce(into: []) { if let answer = $1 { $0.append(answer) } }
            }
            // The same answer again is no contradiction.
            #expect(counted.count == 4)
            #expect(Set(counted.map(\.verdict)).count == 1)
            #expect(try await fixture.events().count { if case .decided = $0 { true } else { false } } == 1)
            #expect(try await fixture.resume(agent).status == .completed)
            #expect(log.all.count { $0.hasPrefix("r:1:1") } == (counted[0].verdict == .deny(reason: "no") ? 0 : 1))
        }
    }

    /// A request that is sent again, or a page that was not updated, must not repeat a call.
    @Test func anAnswerDoesNotCountForALaterQuestion() async throws {
        try await RunFixture.with { fixture in
            let (runs, log) = (fixture.runs, CallLog())
            let mail = tool("mail", log, .unprotected(onUnknown: .askHuman), approval: .always) { _, _ in
                throw ToolError.outcomeUnknown("the line went dead")
            }
            let agent = try Agent.scripted([mail], .init(calls: [.init("mail", ["amount": 500])]), .init(say: "done"))
            #expect(try await fixture.run(agent).status == .waiting)
            let first = try #require(try await runs.approvals().first)
            let answer = RunDecision(.approve(arguments: ["amount": 5]), by: "eve")
            for _ in 1...2 { try await runs.decide(first.id, asked: first.asked, answer) }
            #expect(try await fixture.resume(agent).status == .waiting)
            let second = try #require(try await runs.approvals().first)
            // The person reads what the call was made with.
            #expect(second.id == first.id + ".2" && second.question.arguments == ["amount": 5])
            await #expect(throws: RunError.self) { try await runs.decide(first.id, asked: first.asked, answer) }
            await #expect(throws: RunError.self) { try await runs.decide(first.id, answer) }
            #expect(try await runs.approvals() == [second])
            try await runs.decide(second.id, RunDecision(.settle(result: "sent"), by: "eve"))
            #expect(try await fixture.resume(agent).status == .completed)
            #expect(log.all == [#"r:1:0 1 {"amount":5}"#])
        }
    }

    @Test func anAnswerAfterTheEndIsRefused() async throws {
        try await RunFixture.with { fixture in
            let log = CallLog()
            let agent = try await Self.waiting(fixture, log, .always)
            #expect(try await fixture.runs.cancel("r", reason: "wrong customer", by: "eve"))
            #expect(try await fixture.resume(agent).status == .cancelled)
            #expect(try await fixture.end()?.reason == "cancelled: wrong customer")
            #expect(try await fixture.runs.approvals().isEmpty)
            await #expect(throws: RunError.self) {
                try await fixture.runs.decide("r:1:1", RunDecision(.approve(arguments: nil), by: "eve"))
            }
            #expect(!log.all.contains { $0.hasPrefix("r:1:1") })
        }
    }

    @Test func aQuestionExpires() async throws {
        try await RunFixture.with { fixture in
            let log = CallLog()
            let model = TranscriptModel(.init(calls: [.init("pay")]), .init(say: "not paid"))
            let pay = tool("pay", log, approval: ToolApproval(expires: .milliseconds(200)) { _ in true })
            let agent = Agent(model: model, tools: try ToolSet([pay]))
            try await fixture.runs.start("test", "go", id: "r")
            // Nobody answers, and the run goes on by itself.
            try await fixture.serving({ _ in agent }) { try await fixture.until(.completed) }
            #expect(log.all.isEmpty)
            #expect(
                model.requests.last?.last
                    == .tool(callID: "call_0_0", content: "Error: Nobody allowed the call in time."))
            await #expect(throws: RunError.self) {
                try await fixture.runs.decide("r:1:0", RunDecision(.approve(arguments: nil), by: "eve"))
            }
        }
    }

    @Test func permissionIsAskedWhereTheArgumentsMatch() async throws {
        try await RunFixture.with { fixture in
            let log = CallLog()
            let approval = ToolApproval.when(["amount": .integer(10...Int64.max)])
            let agent = try Agent.scripted(
                [tool("pay", log, approval: approval)], .init(calls: [.init("pay", ["amount": 9])]),
                .init(calls: [.init("pay", ["amount": 10])]), .init(say: "done"))
            #expect(try await fixture.run(agent).status == .waiting)
            #expect(log.all == [#"r:1:0 1 {"amount":9}"#])
            #expect(try await fixture.runs.approvals().map(\.id) == ["r:2:0"])
        }
    }

    @Test func aCancelLetsACallThatRunsEndAndRecordsIt() async throws {
        try await RunFixture.with { fixture in
            let log = CallLog()
            let pay = tool("pay", log) { _, context in
                try await fixture.runs.cancel(context.runID)
                return "paid"
            }
            let model = CountingModel(.init(calls: [.init("pay"), .init("pay")]), .init(say: "done"))
            let agent = Agent(model: model, tools: try ToolSet([pay]))
            #expect(try await fixture.run(agent, thread: "t").status == .cancelled)
            let results = try await fixture.events().filter { if case .ended = $0 { true } else { false } }
            #expect(results.contains(.ended(CallPlace(step: 1, index: 0), .succeeded("paid"), spent: TokenUsage())))
            // The conversation stays valid: every call has a result.
            let next = TranscriptModel(.init(say: "unused"), .init(say: "hello"))
            #expect(
                try await fixture.run(Agent(model: next, tools: .empty), "And?", id: "s", thread: "t").status
                    == .completed)
            let messages = try #require(next.requests.last)
            #expect(messages.count { if case .tool = $0 { true } else { false } } == 2)
        }
    }

    @Test func anUnprotectedCallWhoseOutcomeIsUnknownWaitsForAPerson() async throws {
        try await RunFixture.with { fixture in
            let log = CallLog()
            let mail = tool("mail", log, .unprotected(onUnknown: .askHuman)) { _, _ in
                throw ToolError.outcomeUnknown("the line went dead")
            }
            let model = TranscriptModel(.init(calls: [.init("mail")]), .init(say: "done"))
            let agent = Agent(model: model, tools: try ToolSet([mail]))
            #expect(try await fixture.run(agent).status == .waiting)
            let open = try #require(try await fixture.runs.approvals().first)
            #expect(open.question.reason == .unknownOutcome("the line went dead"))
            try await fixture.runs.decide(open.id, RunDecision(.settle(result: ["sent": true]), by: "eve"))
            #expect(try await fixture.resume(agent).status == .completed)
            #expect(log.all.count == 1)
            #expect(model.requests.last?.last == .tool(callID: "call_0_0", content: #"{"sent":true}"#))
        }
    }
}
