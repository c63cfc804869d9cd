import HoldfastAgents
import HoldfastHistory
import TestTags
import Testing

@testable import HoldfastCrashTesting

/// The proof that the test bites: each flaw of one program is found, and without a flaw there is no alarm.
@Suite("Verdicts of crash tests", .serialized, .timeLimit(.minutes(10)), .lane(.heavy)) struct SlowVerdictTests {
    private static let bills = Payer.script(
        [.init("balance")], [Payer.transfer("ann", 5), Payer.transfer("bob", 7), Payer.transfer("ann", 5)],
        [Payer.transfer("cy", 100)])

    @Test func aCorrectProgramSurvivesEveryFaultAtEveryBoundary() async throws {
        let report = try await Payer.test(Payer.yaml(), Self.bills)
        #expect(report.verdict == .valid, "\(report.failures)")
        #expect(report.effects[#"POST /transfer to="ann" amount=5"#] == 2)
        // 4 requests to the model with 6 faults, 4 effects with 7, an approval with 2, 2 starts, and the clean run.
        #expect(report.runs.count == 57)
        #expect(Set(report.runs.compactMap(\.fault)) == Set(Fault.allCases.filter { !$0.testsLookUp }))
        #expect(report.runs.dropFirst().allSatisfy { $0.timeline.contains { $0.kind == .fault } })
        #expect(report["kill-before@effect-2"]?.outcome == .right)
        #expect(report["kill-after@effect-4"]?.outcome == .keys)
        #expect(report.notes.isEmpty)
    }

    @Test func aCorrectProgramRaisesNoAlarmInTwentySeeds() async throws {
        let yaml = try await Payer.yaml()
        for seed in UInt64(1)...20 {
            let report = try await Payer.test(
                yaml, Self.bills, only: ["kill-after", "lose-answer"], seed: seed, runs: 4, acceptsPartial: true)
            #expect(report.verdict == .valid && report.runs.count == 5, "seed \(seed): \(report.failures)")
        }
    }

    @Test(arguments: [
        ("no-journal", "kill-after@model-2", Outcome.twice, "no record of its work"),
        ("no-journal", "start-again", .twice, "did not notice that the run had finished"),
        ("call-id-key", "lose-answer@effect-1", .twice, "because it is the model's call id: call_"),
        ("no-lock", "start-twice", .twice, "the only writer"),
        ("no-lock", "pause@model-1", .twice, "the only writer"),
        ("no-lock", "slow@model-1", .twice, "the only writer"),
        ("done-too-early", "kill-before@effect-1", .lost, "record a call as done before it is"),
        ("forgets-open-calls", "kill-before@effect-1", .stuck, "but no result for it"),
    ])
    func aFlawIsFound(flaw: String, run: String, outcome: Outcome, cause: String) async throws {
        var yaml = try await Payer.yaml(flaw: flaw, takeover: flaw == "no-lock" ? "5m" : "100ms")
        yaml = yaml.replacing(/approve: .*\n/, with: "")
        let report = try await Payer.test(yaml, only: [run])
        #expect(report.verdict == .invalid)
        #expect(report.runs.map(\.outcome) == [.right, outcome])
        #expect(report[run]?.cause?.contains(cause) == true, "\(report.failures)")
        #expect(report[run]?.command == "holdfast verify agent --seed 1 --only \(run)")
    }

    @Test func aKeyOfTheArgumentsLosesOneOfTwoEqualPayments() async throws {
        let script = Payer.script([Payer.transfer("ann", 5)], [Payer.transfer("ann", 5)])
        let report = try await Payer.test(Payer.yaml(flaw: "argument-key"), script)
        #expect(report.runs.map(\.outcome) == [.lost])
        #expect(report.runs[0].finding == #"POST /transfer to="ann" amount=5 happened once instead of twice"#)
        #expect(report.runs[0].cause?.contains("the same key, ann-5") == true)
    }

    @Test func anApprovalThatCanBeUsedTwiceIsFound() async throws {
        let script = Payer.script([Payer.transfer("ann", 100)])
        let report = try await Payer.test(Payer.yaml(flaw: "reusable-approval"), script, only: ["approval-1"])
        #expect(report.runs.map(\.outcome) == [.right, .twice, .twice])
        #expect(report["approve-twice@approval-1"]?.cause?.hasPrefix("One approval was used twice") == true)
    }

    @Test func keysDoNotHelpWithAServiceThatKnowsNone() async throws {
        let report = try await Payer.test(Payer.yaml(bank: ""), only: ["kill-after@effect-1", "kill-before@effect-1"])
        #expect(report.runs.map(\.outcome) == [.right, .right, .twice])
        #expect(report.failures.first?.cause?.hasSuffix("the service knows no keys.") == true)
    }
}
