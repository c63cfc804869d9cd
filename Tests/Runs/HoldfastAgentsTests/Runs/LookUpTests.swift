import Foundation
import HoldfastJobs
import HoldfastProcess
import HoldfastRuntime
import TestWorld
import Testing

@testable import HoldfastAgents
@testable import HoldfastModels
@testable import HoldfastRunCore
@testable import HoldfastWorkflows
@testable import HoldfastRunStore

@Suite("Look-ups of unknown outcomes", .timeLimit(.minutes(3))) struct LookUpTests {
    private static let asks = ToolEffect.unprotected(onUnknown: .askHuman)

    /// An agent whose tool fails so often, and whose model expects this of the result.
    private func payer(_ log: CallLog, failures: Int, _ lookUp: LookUp, expects: String? = nil) throws -> Agent {
        var pay = tool("pay", log, Self.asks) { _, context in
            if context.attempt <= failures { throw Unexpected("no answer") }
            return "paid"
        }
        pay.lookUp = lookUp
        return try Agent.scripted(
            [pay], .init(calls: [.init("pay", ["amount": 5])]), .init(say: "done", expect: expects))
    }

    private func question(_ fixture: RunFixture) async throws -> String {
        "\(try #require(try await fixture.runs.approvals().first).question.reason)"
    }

    @Test func foundSettlesTheCall() async throws {
        try await RunFixture.with { fixture in
            let log = CallLog()
            let lookUp = LookUp { arguments, call in .found("\(call.idempotencyKey) \(arguments.text)".json) }
            let expected = "A look-up found that it took effect, with this result:\nr:1:0 {\"amount\":5}"
            #expect(try await fixture.run(payer(log, failures: 1, lookUp, expects: expected)).status == .completed)
            #expect(log.all.count == 1)
            let said = try await fixture.events().compactMap { event in
                if case .lookUp(_, let entry) = event { entry.summary } else { nil }
            }
            #expect(said.last == "settled by look-up")
        }
    }

    @Test func aRequestThatLandsLateIsFoundAndNotRepeated() async throws {
        try await RunFixture.with { fixture in
            let (log, landing) = (CallLog(), Kept<WallTime?>(nil))
            var pay = tool("pay", log, Self.asks) { _, _ in
                landing.change { $0 = LiveRuntime().wallTime.advanced(by: .milliseconds(300)) }
                throw Unexpected("no answer")
            }
            pay.lookUp = LookUp(landsWithin: .milliseconds(300)) { _, _ in
                landing.value.map { $0 <= LiveRuntime().wallTime } == true ? .found("paid") : .notFound
            }
            let agent = try Agent.scripted([pay], .init(calls: [.init("pay")]), .init(say: "done"))
            #expect(try await fixture.run(agent).status == .completed)
            #expect(log.all.count == 1)
        }
    }

    @Test(arguments: [false, true]) func notFoundPermitsAnotherAttempt(fences: Bool) async throws {
        try await RunFixture.with { fixture in
            let log = CallLog()
            let lookUp = LookUp(landsWithin: fences ? nil : .milliseconds(20), fences: fences) { _, _ in .notFound }
            let agent = try payer(log, failures: 1, lookUp, expects: "an earlier try had no effect.\npaid")
            #expect(try await fixture.run(agent).status == .completed)
            #expect(log.all.map { $0.prefix(7) } == ["r:1:0 1", "r:1:0 2"])
        }
    }

    @Test(arguments: [
        (LookUp.Answer.notFound, nil, 1, "does not say how long"),
        (.notFound, Duration.zero, 3, "attempts are used up"),
        (.uncertain("the bank is away"), .zero, 1, "could not tell (the bank is away)"),
    ])
    func aPersonReadsWhatTheLookUpSaid(
        answer: LookUp.Answer, span: Duration?, attempts: Int, words: String
    ) async throws {
        try await RunFixture.with { fixture in
            let log = CallLog()
            let agent = try payer(log, failures: 9, LookUp(landsWithin: span) { _, _ in answer })
            #expect(try await fixture.run(agent).status == .waiting)
            #expect(try await question(fixture).contains(words))
            #expect(log.all.count == attempts)
        }
    }

    @Test func aStepOfAWorkflowIsLookedUp() async throws {
        try await RunFixture.with { fixture in
            let workflow = Workflow<String, Int>("steps") { run, _ in
                try await run.step("pay", lookUp: LookUp { _, _ in .found(7) }) { _ -> Int in
                    throw Unexpected("no answer")
                }
            }
            let request = RunRequest(agent: "steps", input: "go")
            let begun = try await fixture.runs.begin(request, id: "r", policy: .reject, by: "")
            _ = try await fixture.runs.perform(begun, observe: { _ in }, performer: { _ in .program(workflow.program) })
            #expect(try await fixture.end()?.text == "7")
        }
    }

    /// What follows "not found" for a call that another worker has begun. The events are those after `called`.
    private func verdict(
        began: Int64, isSenderGone: Bool, after more: [RunEvent] = [], answer: LookUp.Answer = .notFound
    ) -> [RunEvent] {
        var pay = tool("pay", CallLog(), Self.asks)
        pay.lookUp = LookUp(landsWithin: .microseconds(10)) { _, _ in .notFound }
        let order = CallOrder(tool: pay, arguments: [:], retry: .steps) { _ in .succeeded("paid") }
        var table = CallTable(caller: .model)
        table.append([CallTable.Call(wanted: ToolCall(id: "1", tool: "pay", arguments: "{}"))])
        let place = table.place(0)
        for event in [.lookUp(place, LookUpEvent(.sender("p"))), .called(place, attempt: 1)] + more {
            table.apply(event, at: WallTime(microseconds: 0))
        }
        table.apply(table.inquire(0, order, "lost").event, at: WallTime(microseconds: 0))
        var last: [RunEvent] = []
        // The first look-up ends at 100, and the later ones long after the time of the other side.
        for (start, end) in [(Int64(0), Int64(100)), (began, 1000), (began, 1000)] {
            guard case .lookingUp = table[0].stage else { break }
            last = table.events(
                after: answer, 0, order, began: WallTime(microseconds: start), isSenderGone: isSenderGone,
                now: WallTime(microseconds: end)
            ).map(\.event)
            for event in last { table.apply(event, at: WallTime(microseconds: end)) }
        }
        return last
    }

    @Test func onlyALookUpThatBeganAfterTheLastPossibleLandingCounts() {
        let place = CallPlace(step: 1, index: 0)
        let absent = [RunEvent.lookUp(place, LookUpEvent(.absent))]
        #expect(verdict(began: 110, isSenderGone: true) == absent)
        #expect(verdict(began: 109, isSenderGone: true).first?.json["state"] == "planned")
        #expect("\(verdict(began: 900, isSenderGone: false))".contains("not known to have stopped"))
        // The tool was idempotent then, so its second attempt followed without any proof.
        let again: [RunEvent] = [.lookUp(place, LookUpEvent(.sender("q"))), .called(place, attempt: 2)]
        #expect("\(verdict(began: 900, isSenderGone: true, after: again))".contains("an earlier attempt may still"))
    }

    @Test func afterALossOfTheStoreAKeyProvesNothing() {
        var question = RunQuestion(reason: .unknownOutcome("lost"), tool: "pay", arguments: [:])
        question.lostActivations = [WallTime(microseconds: 1)]
        let asked = RunEvent.asked(CallPlace(step: 1, index: 0), question)
        #expect(verdict(began: 900, isSenderGone: true, after: [asked], answer: .found(1)).map(\.kind) == ["asked"])
    }

    @Test func aPausedProcessHasNotEnded() async throws {
        let child = try await ChildProcess.start(Command("sleep", ["600"]))
        let name = ProcessWatch.name(of: child.pid) ?? ""
        child.signal(.stop)
        #expect(!ProcessWatch.live.hasEnded(name))
        child.signal(.kill)
        _ = await child.wait()
        #expect(ProcessWatch.live.hasEnded(name))
        #expect(!ProcessWatch.live.hasEnded("another-boot" + name))
    }

    @Test func secretsOfALookUpAreMasked() async throws {
        var pay = tool("pay", CallLog(), Self.asks)
        pay.lookUp = LookUp { _, _ in .found("the key is sk-12345678") }
        let masked = SecretMask(["KEY"]) { _ in "sk-12345678" }.protect(pay).lookUp
        let answer = await masked?.answer([:], ToolContext(runID: "r", step: 1, index: 0), LiveRuntime())
        #expect(answer == .found("the key is ${KEY}"))
    }
}

extension String {
    fileprivate var json: JSONValue { .string(self) }
}
