import HoldfastRuntime
import Testing

@testable import HoldfastAgents
@testable import HoldfastGateway
@testable import HoldfastRunCore

/// The values are those that the adapters of the release 963d7aab record. Python's tests have real runs of today.
@Suite struct FrameworkRunTests {
    private static let pydantic = """
        {"parts": [{"content": "I will look.", "part_kind": "text"}, {"tool_name": "look", "args": {"order": 7},
        "part_kind": "tool-call"}], "usage": {"input_tokens": 30, "output_tokens": 5}, "kind": "response"}
        """
    private static let openAI = """
        {"output": [{"type": "message", "content": [{"type": "output_text", "text": "I will look."}]},
        {"type": "function_call", "name": "look", "arguments": "{\\"order\\":7}"}],
        "usage": {"input_tokens": 30, "output_tokens": 5}}
        """

    private func step(_ number: Int, _ name: String, _ outcome: CallOutcome) -> [RunEvent] {
        let place = CallPlace(step: number, index: 0)
        return [
            .planned([ToolCall(id: "", tool: name, arguments: "{}")]), .called(place, attempt: 1),
            .ended(place, outcome, spent: TokenUsage()),
        ]
    }

    private func entries(_ events: [RunEvent]) -> [RunEntry] {
        events.enumerated().map { RunEntry(number: $0 + 1, at: WallTime(microseconds: Int64($0)), event: $1) }
    }

    @Test(arguments: [pydantic, openAI, "{\"type\": \"response.completed\", \"response\": \(openAI)}"])
    func aRequestIsShownAsTheModelsTurn(answer: String) {
        let journal = entries(
            step(1, "session.get_items", .succeeded("[]")) + step(2, "model", .succeeded(.string(answer)))
                + step(3, "look", .succeeded(["$returned": "\"open\""])))
        let timeline = RunTimeline(journal)
        let shown = timeline.steps.filter { !$0.isHidden }
        #expect(shown.map(\.subject) == ["calls look", "look"] && shown.first?.detail == "I will look.")
        #expect(shown.last?.result == "open" && timeline.turns.usage == TokenUsage(input: 30, output: 5))
        #expect(RunTalk(journal).lines.map(\.text) == ["I will look.", "open"])
    }

    @Test func aReportedTurnIsShownOnceWithOrWithoutItsStep() {
        let response = ModelResponse(text: "I will look.", usage: TokenUsage(input: 30, output: 5))
        let report = RunEvent.reported(ReportedTurn(key: "1", model: "small", response: response, cost: nil))
        let timeline = RunTimeline(entries(step(1, "model", .succeeded(.string(Self.pydantic))) + [report, report]))
        #expect(timeline.steps.map(\.kind) == [.model, .model] && timeline.turns.usage.input == 60)
    }

    @Test func aUsersOwnStepAndAFailedSessionStayVisible() {
        let events = step(1, "model", .succeeded("a cube")) + step(2, "session.add_items", .failed("the disk is full"))
        let shown = RunTimeline(entries(events)).steps.filter { !$0.isHidden }
        #expect(shown.map(\.subject) == ["model", "session.add_items"] && shown.allSatisfy { $0.kind == .tool })
    }

    @Test(arguments: [
        (#"{"kind": "result", "text": "paid", "value": "msgpack:gaF4AQ=="}"#, "paid"),
        (#"{"kind": "result", "text": "", "value": "msgpack:gaF4AQ=="}"#, "(only LangGraph can read this)"),
        (#"{"result": "caf\u00e9", "kind": "tool_return"}"#, "café"),
        (#"{"kind": "tool_return", "result": "long…"#, "long…"), (#"{"kind": "cat"}"#, #"{"kind":"cat"}"#),
    ])
    func aToolsResultIsUnpacked(returned: String, shown: String) {
        #expect(FrameworkValues.toolResult(["$returned": .string(returned)])?.plain == shown)
        #expect(FrameworkValues.toolResult(["$returned": .string(returned), "shown": "own"]) == "own")
    }

    @Test(arguments: [
        (#"{"messages":["Hi"]}"#, "Hi"), (#"{"messages":[["user","Hi"]]}"#, "Hi"),
        (#"[{"content":[{"text":"Hi","type":"input_text"}],"role":"user"}]"#, "Hi"),
        (#"{"messages":[{"content":"A \"cut\" text\u00"#, "A \"cut\" text"),
        (#"{"begins":"\"A long text","digest":"1"}"#, "A long text…"),
        (#"{"goto":[],"resume":true,"update":null}"#, "Resumes with true"),
        (#"{"messages":["Hi"],"user":7}"#, #"{"messages":["Hi"],"user":7}"#), ("[urgent] Pay", "[urgent] Pay"),
    ])
    func theTaskIsTheLastMessage(input: String, task: String) { #expect(FrameworkValues.task(input) == task) }

    @Test(arguments: [(#"{"details":"{}","output":"Done."}"#, "Done."), ("null", nil), ("plain", "plain")])
    func theAnswerIsTheOutput(result: String, answer: String?) {
        #expect(RunEnd(.completed, reason: "completed", text: result).answer == answer)
    }
}
