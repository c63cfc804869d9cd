import HoldfastRuntime
import Testing

@testable import HoldfastAgents
@testable import HoldfastGateway
@testable import HoldfastRunCore

@Suite struct RunTimelineTests {
    private static let first = CallPlace(step: 1, index: 0)
    private static let question = RunQuestion(reason: .permission, tool: "pay", arguments: ["cents": 5], expires: nil)

    /// One entry a second.
    private func entries(_ events: [RunEvent]) -> [RunEntry] {
        events.enumerated().map { index, event in
            RunEntry(number: index + 1, at: WallTime(microseconds: Int64(index) * 1_000_000), event: event)
        }
    }

    private func timeline(_ events: [RunEvent]) -> RunTimeline { RunTimeline(entries(events)) }

    private let opening: [RunEvent] = [
        .created(RunRequest(agent: "clerk", input: "Pay.")), .begun(worker: "one", opening: nil),
        .answered(
            ModelResponse(text: nil, calls: [ToolCall(id: "1", tool: "pay", arguments: "{\"cents\":5}")]), heard: 0),
    ]

    @Test func aCallIsOneStepWithItsDecisionAndItsAttempts() throws {
        let timeline = timeline(
            opening + [
                .asked(Self.first, Self.question),
                .decided(Self.first, RunDecision(.approve(arguments: nil), by: "anna")),
                .begun(worker: "two", opening: nil), .called(Self.first, attempt: 1),
                .ended(Self.first, .succeeded(["token": 7]), spent: TokenUsage()),
            ])
        let calls = timeline.steps.filter { $0.kind == .tool }
        let call = try #require(calls.first)
        #expect(calls.count == 1 && call.subject == "pay" && call.detail == "cents 5" && call.tone == .good)
        #expect(call.notes == ["approved by anna after 1.0 s", "token 7"])
        // The time that the person took is not the call's.
        #expect(call.began == WallTime(microseconds: 4_000_000) && call.ended == WallTime(microseconds: 7_000_000))
        #expect(call.texts.map(\.name) == ["Input", "Output"])
        // The run waited, so the first worker is not missed.
        #expect(timeline.steps.filter { $0.kind == .worker }.allSatisfy { $0.tone == .none })
    }

    @Test func aDeniedCallHasEnded() throws {
        let denied = RunEvent.decided(Self.first, RunDecision(.deny(reason: "no"), by: "anna"))
        let call = try #require(timeline(opening + [.asked(Self.first, Self.question), denied]).steps.last)
        #expect(call.notes == ["denied by anna after 1.0 s: no"] && call.ended == call.began && call.tone == .none)
    }

    @Test func aWorkerThatVanishedIsSaid() throws {
        let timeline = timeline(
            opening + [
                .called(Self.first, attempt: 1), .begun(worker: "two", opening: nil), .called(Self.first, attempt: 2),
            ])
        let rescue = try #require(timeline.steps.last { $0.kind == .worker })
        #expect(rescue.tone == .bad && rescue.detail == "takes over: the worker one is gone")
        let call = try #require(timeline.steps.first { $0.kind == .tool })
        #expect(call.notes == ["attempt 2"] && call.ended == nil)
    }

    @Test func onlyWhatWasSaidBeforeAQuestionExplainsIt() {
        let events: [RunEvent] = [
            .created(RunRequest(agent: "clerk", input: "Pay.")), .said("Only 5.", by: "anna"),
            .asked(Self.first, Self.question), .said("later", by: "anna"),
        ]
        let said = RunTalk(entries(events), before: Self.first)
        #expect(said.lines == [.init(who: "Task", text: "Pay."), .init(who: "anna", text: "Only 5.")])
    }
}
