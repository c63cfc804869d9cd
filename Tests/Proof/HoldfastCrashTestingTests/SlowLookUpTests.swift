import Foundation
import HoldfastAgents
import HoldfastHistory
import TestTags
import Testing

@testable import HoldfastCrashTesting

@Suite("Crash tests of look-ups", .timeLimit(.minutes(10)), .lane(.heavy)) struct SlowLookUpTests {
    /// A program that does not wait is too early however busy the machine is, because its bank takes an hour.
    @Test(arguments: [
        ("", "late", Outcome.right), ("", "pause-before", .right), ("", "503", .right), ("", "kill-after", .right),
        ("no-wait", "late", .twice), ("no-lock", "pause-before", .twice),
    ])
    func aProgramThatRepeatsTooEarlyIsFound(flaw: String, fault: String, outcome: Outcome) async throws {
        let yaml = """
            start: LANDS_WITHIN=0.1 exec \(try await Payer.program("looker.py")) {run} {dir} \(flaw)
            effects: [{variable: BANK_URL, request: POST /transfer}]
            reads:
              - {variable: BANK_URL, request: GET /transfers, lists: POST /transfer, under: data,
                 lands_within: \(flaw == "no-wait" ? "1h" : "100ms")}
            takeover: \(flaw.isEmpty ? "100ms" : "1m")
            """
        let report = try await Payer.test(yaml, nil, only: [fault])
        #expect(report["\(fault)@effect-1"]?.outcome == outcome, "\(report.runs)")
    }

    /// The row of docs/evidence/systems-compared.md. Only a worker that is paused before it sends still needs a person.
    @Test func anAgentFileWithALookUpNeedsNoPerson() async throws {
        let program = URL(filePath: "/proc/self/exe").resolvingSymlinksInPath().deletingLastPathComponent()
            .appending(path: "holdfast").path
        let test = try await Payer.run(
            [
                program, "verify", "agent", "agent-look-up.yml", "--model", "scripted:plan.json", "--json", "--only",
                "kill-before@effect-1,late,pause-before",
            ], in: Payer.root + "/Benchmarks/other-agents")
        let runs = try JSONValue(text: test.output)["runs"]?.array ?? []
        #expect(runs.prefix(3).map { $0["outcome"] } == ["right", "right", "right"], "\(test)")
        // On a busy machine the first copy may wake up before the second has asked.
        #expect(runs.count == 4 && ["waits", "right"].contains(runs.last?["outcome"]?.string ?? ""), "\(test)")
    }
}
