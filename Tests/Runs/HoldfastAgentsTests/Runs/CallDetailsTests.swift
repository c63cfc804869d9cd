import HoldfastJobs
import HoldfastRuntime
import HoldfastWorkflows
import TestWorld
import Testing

@testable import HoldfastAgents
@testable import HoldfastRunCore

@Suite("Outcomes are data", .timeLimit(.minutes(1))) struct CallDetailsTests {
    private func read(_ kind: String, _ json: JSONValue) throws -> RunEntry {
        RunEntry(number: 1, at: WallTime(microseconds: 0), event: try RunEvent(kind: kind, json: json), stored: json)
    }

    @Test func aMessageDecidesNothing() async throws {
        try await RunFixture.with { fixture in
            let seen = Log<Bool>()
            let workflow = Workflow("test") { (run, _: String) in
                do {
                    try await run.step("pay") { () -> Int in throw ToolError.refused("the rise may have taken effect") }
                } catch let failure as StepFailure { seen.add(failure.mayHaveTakenEffect) }
                _ = try await run.ask("go on", about: 1)
            }
            #expect(try await fixture.runs.run(workflow, "go", id: "r").status == .waiting)
            try await fixture.runs.decide("r:2:0", RunDecision(.approve(arguments: nil), by: "eve"))
            #expect(try await fixture.runs.resume("r", workflow).status == .completed)
            #expect(seen.all == [false, false])
        }
    }

    @Test(arguments: [
        ("no funds", false, false), ("a person refused the step: no", false, true),
        ("nobody allowed the step in time", false, true),
        ("a person refused to repeat the step, which may have taken effect: no", true, false),
        ("The run c did not complete. These calls of it have taken effect and must not be made again: a", true, false),
    ])
    func earlierFailuresAreReadFromTheirText(message: String, mayHaveActed: Bool, isDenied: Bool) throws {
        let details = try read("ended", ["call": "1:0", "failed": .string(message)]).details
        #expect(details?.mayHaveTakenEffect == mayHaveActed && details?.isDenied == isDenied)
    }

    @Test func earlierQuestionsAndEndsAreReadFromTheirText() throws {
        let time = WallTime(microseconds: 1_700_000_000_123_456)
        let message =
            "the store has lost a part of this run, or its id was used before: a worker that took it at "
            + "\(RQTime.format(time)) had begun pay (call 1:0). This call may repeat one of them"
        let asked = try read("asked", ["call": "1:0", "tool": "pay", "arguments": [:], "unknown": .string(message)])
        guard case .asked(_, let question) = asked.event else { throw Unexpected(nil) }
        #expect(question.lostActivations == [time])
        let reason = "boom\nNot undone: ship, pay. Resume the run to try again. The undo failed: no"
        guard case .finished(let end) = try read("finished", ["status": "failed", "reason": .string(reason)]).event
        else { throw Unexpected(nil) }
        #expect(end.notUndone == ["ship", "pay"])
    }
}
