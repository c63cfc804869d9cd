import HoldfastJobs
import HoldfastRedis
import HoldfastRuntime
import RedisFixture
import TestWorld
import Testing

@testable import HoldfastAgents
@testable import HoldfastModels
@testable import HoldfastRunCore
@testable import HoldfastRunStore

/// Which events count as done, not done and unknown, and the guards around a call.
@Suite("The outcomes of calls", .timeLimit(.minutes(1))) struct CallOutcomeTests {
    private struct Empty: Decodable {}

    private let approval = RunDecision(.approve(arguments: nil), by: "eve")

    /// Runs an agent with one job tool beside a worker of that job, until the run has ended or asks.
    private func withJob(
        _ effect: ToolEffect? = nil, function: String = "f",
        handler: @escaping @Sendable (JobContext) throws -> String,
        _ body: @escaping @Sendable (RunFixture) async throws -> Void
    ) async throws {
        try await RunFixture.with { fixture in
            let queue = try Queue("jobs", client: fixture.client)
            let job: AnyTool =
                effect.map {
                    .job(
                        name: "j", description: "j", parameters: .object(), function: function, queue: queue, effect: $0
                    )
                } ?? .job(name: "j", description: "j", parameters: .object(), function: function, queue: queue)
            let agent = try Agent.scripted([job], .init(calls: [.init("j")]), .init(say: "done"))
            var handlers = HandlerRegistry()
            handlers.register("f") { (_: Empty, context: JobContext) in try handler(context) }
            try await Worker(queues: [queue.name], client: fixture.client, handlers: handlers).run {
                try await fixture.run(agent)
                try await fixture.serving({ _ in agent }) { try await body(fixture) }
            }
        }
    }

    private func outcome(_ fixture: RunFixture) async throws -> CallOutcome? {
        for case .ended(_, let outcome, _) in try await fixture.events() { return outcome }
        return nil
    }

    @Test(arguments: ["f", "unknown"]) func aJobThatDidNothingIsAFailure(function: String) async throws {
        struct Refused: Error {}
        try await withJob(function: function, handler: { _ in throw Refused() }) { fixture in
            guard case .failed? = try await outcome(fixture) else { throw Unexpected(try await fixture.events()) }
        }
    }

    @Test func aSubclassOfARefusalIsOne() async throws {
        class Refused: Error, @unchecked Sendable {}
        final class TooMuch: Refused, @unchecked Sendable {}
        try await withJob(handler: { _ in throw TooMuch() }) { fixture in
            guard case .failed? = try await outcome(fixture) else { throw Unexpected(try await fixture.events()) }
        }
    }

    @Test func aFailureThatOnlyReadsLikeARefusalIsUnknown() async throws {
        try await withJob(handler: { _ in throw PermanentFailure("the arguments do not fit the second half") }) {
            fixture in
            let questions = try await fixture.runs.approvals()
            #expect(questions.count == 1)
        }
    }

    /// RQ's workers and those of earlier releases write no such field.
    @Test(arguments: [("shop.Refused: too much", true), ("ValueError: Refused", false)])
    func aResultWithoutTheFieldIsJudgedByItsText(text: String, isRefusal: Bool) async throws {
        try await withJob(handler: { _ in throw PermanentFailure(text) }) { fixture in
            let queue = try Queue("jobs", client: fixture.client)
            let keys = try await fixture.client.send(RedisCommand("KEYS", "rq:results:*")).array ?? []
            var judged: [Bool] = []
            for key in keys.compactMap(\.text) {
                let id = try JobID(existing: String(key.dropFirst("rq:results:".count)))
                guard try await queue.result(of: id)?.failure == text else { continue }
                let script = """
                    local fields = redis.call('XREVRANGE', KEYS[1], '+', '-', 'COUNT', 1)[1][2]
                    for i = 1, #fields, 2 do if fields[i] == 'hf_refused' then fields[i] = 'other' end end
                    return redis.call('XADD', KEYS[1], '*', unpack(fields))
                    """
                try await fixture.client.send(RedisCommand("EVAL", RedisArgument(script), 1, RedisArgument(key)))
                let outcome = try await fixture.runs.store.first.result(
                    ofJob: id, in: queue.name, effect: .idempotent, mayHaveActed: false)
                if case .failed? = outcome?.outcome { judged.append(true) } else { judged.append(false) }
            }
            #expect(judged == [isRefusal])
        }
    }

    @Test func aFailedJobRunsAgainOnlyIfAPersonSaysSo() async throws {
        let log = CallLog()
        let handler: @Sendable (JobContext) throws -> String = { context in
            log.add(context.jobID.text)
            if log.all.count == 1 { throw Unexpected("cut") }
            return "sent"
        }
        try await withJob(handler: handler) { fixture in
            #expect(try await fixture.runs.approvals().count == 1)
            #expect(log.all.count == 1)
            try await fixture.runs.decide("r:1:0", approval)
            try await fixture.until(.completed)
            #expect(try await outcome(fixture) == .succeeded("sent"))
        }
        #expect(log.all.count == 2 && Set(log.all).count == 1)
    }

    @Test func anIdempotentJobIsRepeatedAndItsResultIsCut() async throws {
        let tries = Counter()
        let handler: @Sendable (JobContext) throws -> String = { _ in
            if tries.increment() == 1 { throw Unexpected("cut") }
            return String(repeating: "x", count: RunJournal.largestResult + 1)
        }
        try await withJob(.idempotent, handler: handler) { fixture in
            guard case .succeeded(.string(let text))? = try await outcome(fixture) else { throw Unexpected(nil) }
            #expect(text.hasSuffix("bytes in all]") && tries.value == 2)
        }
    }

    @Test(arguments: [22, 24]) func aKeyIsGoodOnlyForItsLifetime(hours: Int64) {
        let (pay, place) = (tool("pay", CallLog()), CallPlace(step: 1, index: 0))
        var table = CallTable(caller: .model)
        table.append([CallTable.Call(wanted: ToolCall(id: "a", tool: "pay", arguments: "{}"))])
        table.apply(.called(place, attempt: 1), at: WallTime(microseconds: 0))
        let order = CallOrder(tool: pay, arguments: [:], retry: .steps) { _ in .failed("") }
        switch table.action(for: 0, order, twin: nil, now: WallTime(microseconds: hours * 3_600_000_000)) {
        case .begin: #expect(hours == 22)
        case .record(let entry): #expect(entry.event.kind == "asked" && hours == 24)
        case let other: Issue.record("\(other)")
        }
    }

    /// An earlier release recorded a job that was killed after its effect as a failure.
    @Test(arguments: [true, false]) func onlyAProvenFailureStartsNewWork(isOfEarlierRelease: Bool) {
        var (state, request) = (StepState(), RunRequest(agent: "a", input: ""))
        if isOfEarlierRelease { request.format = 0 }
        let place = CallPlace(step: 1, index: 0)
        let events: [RunEvent] = [
            .created(request), .planned([ToolCall(id: "", tool: "pay", arguments: "{}")]), .called(place, attempt: 1),
            .ended(place, .failed("killed"), spent: TokenUsage()), .reopened(turns: 1, by: ""),
        ]
        for event in events { state.apply(event, at: WallTime(microseconds: 0)) }
        #expect(state.calls[0].attempts.generation == (isOfEarlierRelease ? 0 : 1))
    }

    @Test func aRefusalThatCoversAllAttemptsIsAFailure() async throws {
        try await RunFixture.with { fixture in
            let pay = tool("pay", CallLog()) { _, context in
                throw context.attempt == 1 ? ToolError.outcomeUnknown("cut") : .neverApplied("no money")
            }
            try await fixture.run(try .scripted([pay], .init(calls: [.init("pay")]), .init(say: "no")))
            #expect(try await outcome(fixture) == .failed("no money"))
        }
    }

    @Test(arguments: [RepeatPolicy.allow, .askHuman, .firstResult])
    func anEqualCallIsGuarded(_ policy: RepeatPolicy) async throws {
        try await RunFixture.with { fixture in
            let log = CallLog()
            var mail = tool("mail", log)
            mail.onRepeat = policy
            let (same, other) = (ScriptedModel.Turn.Call("mail", ["amount": 1]), ScriptedModel.Turn.Call("mail"))
            let agent = try Agent.scripted(
                [mail], .init(calls: [same, same, other]), .init(calls: [same]), .init(say: "ok"))
            let info = try await fixture.run(agent)
            #expect(log.all.count == (policy == .allow ? 4 : 2))
            #expect(info.status == (policy == .askHuman ? .waiting : .completed))
            if policy == .askHuman { #expect(try await fixture.runs.approvals().first?.question.note != nil) }
            _ = try await agent.run("go")
            #expect(log.all.count == (policy == .allow ? 8 : 4))
        }
    }

    @Test func anApprovalOutlastsAWorkerThatCannotMakeTheAgent() async throws {
        try await RunFixture.with { fixture in
            let log = CallLog()
            let model = TranscriptModel(.init(calls: [.init("pay", ["amount": 9])]), .init(say: "paid"))
            let agent = Agent(model: model, tools: try ToolSet([tool("pay", log, approval: .always)]))
            try await fixture.run(agent)
            try await fixture.runs.decide("r:1:0", RunDecision(.approve(arguments: ["amount": 4]), by: "eve"))
            _ = try await fixture.runs.resume("r") { _ in throw Unexpected("the MCP server is down") }
            #expect(try await fixture.end()?.unused == ["the approval of pay (1:0)"])
            try await fixture.runs.reopen("r")
            #expect(try await fixture.resume(agent).status == .completed)
            #expect(log.all == [#"r:1:0 1 {"amount":4}"#])
            let read = "A person changed the arguments of this call to {\"amount\":4}.\ndone"
            #expect(model.requests.last?.last == .tool(callID: "call_0_0", content: read))
        }
    }
}
