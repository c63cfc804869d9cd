import HoldfastRuntime
import HoldfastValues
import Testing

@testable import HoldfastRunCore

@Suite("Entries of earlier releases") struct JournalUpgradeTests {
    private func read(_ kind: String, _ json: JSONValue) throws -> RunEntry {
        try RunEntry(number: 1, at: WallTime(microseconds: 0), kind: kind, json: json)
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
        guard case .asked(_, let question) = asked.event else { throw RunError.damaged("another kind") }
        #expect(question.lostActivations == [time])
        let reason = "boom\nNot undone: ship, pay. Resume the run to try again. The undo failed: no"
        guard case .finished(let end) = try read("finished", ["status": "failed", "reason": .string(reason)]).event
        else { throw RunError.damaged("another kind") }
        #expect(end.notUndone == ["ship", "pay"])
    }

    @Test func aRetryAndARequestGetTheirOwnKinds() throws {
        let wait: [String: JSONValue] = ["call": "1:0", "attempt": 1, "wait": ["until": 5]]
        let event: [String: JSONValue] = ["name": "paid", "by": ""]
        let entries = try [
            read("deferred", .object(wait)), read("deferred", .object(wait.merging(["unknown": "lost"]) { $1 })),
            read("sent", .object(event)), read("sent", .object(event.merging(["request": "r"]) { $1 })),
        ]
        #expect(entries.map(\.event.kind) == ["deferred", "retrying", "sent", "requested"])
    }

    @Test func aRecordedFactIsNotReadFromTheText() throws {
        let message: JSONValue = "a person refused the step: it may have taken effect"
        let details = try read("ended", ["call": "1:0", "failed": message, "mayHaveTakenEffect": false]).details
        #expect(details == CallDetails(mayHaveTakenEffect: false))
    }

    @Test func theCopiedStepsOfAnEarlierForkAreUpgradedToo() throws {
        let step: JSONValue = ["id": "", "tool": "pay", "arguments": "{}", "failed": "the step was cancelled"]
        guard case .created(let request) = try read("created", ["agent": "w", "input": "", "steps": [[step]]]).event
        else { throw RunError.damaged("another kind") }
        let details = try #require(request.steps?.first?.first?.details)
        #expect(details.wasCancelled && !details.mayHaveTakenEffect)
    }
}
