import HoldfastAgents
import HoldfastHistory
import TestTags
import Testing

@testable import HoldfastCrashTesting

/// The proof that the test bites: Tests/Support/CrashTesting/clerk.py is found with each weak protection, and with no
/// good one.
@Suite("Verdicts of race tests", .serialized, .timeLimit(.minutes(10)), .lane(.heavy)) struct SlowRaceTests {
    private static let deposits = String(CrashFile.raceExample.replacing(/(?m)^start: .*/, with: ""))
    private static let checkedDeposits = deposits.replacing(
        #""PUT /accounts/{name}""#, with: #""PUT /accounts/{name}", version: If-Match"#)

    private static let refunds = """
        data: {ann: {refunded: false}}
        reads: [{variable: BANK_URL, request: "GET /accounts/{name}", record: "{name}"}]
        effects:
          - {variable: BANK_URL, request: "POST /accounts/{name}/refund", record: "{name}", sets: {refunded: true}}
        race:
          - task: Ann has written a letter.
            calls: [{read: get_account, with: {name: ann}}, {write: refund, with: {name: ann}, unless: "{refunded}"}]
          - task: Ann has called.
            calls: [{read: get_account, with: {name: ann}}, {write: refund, with: {name: ann}, unless: "{refunded}"}]
        """

    /// Each task takes money from its own account, if both together have enough.
    private static func withdrawals(_ more: String = "") -> String {
        let tasks = [("ann", "bob"), ("bob", "ann")].map { own, other in
            """
              - task: Pay \(own) out.
                calls:
                  - {read: get_account, with: {name: \(own)}, as: own}
                  - {read: get_account, with: {name: \(other)}, as: other}
                  - write: set_balance
                    with: {name: \(own), cents: "{own.cents} - 150"}
                    if: "{own.cents} + {other.cents} >= 150"

            """
        }
        return """
            \(more)
            data: {/accounts/ann: {cents: 100}, /accounts/bob: {cents: 100}}
            reads: [{variable: BANK_URL, request: "GET /accounts/{name}"}]
            effects: [{variable: BANK_URL, request: "PUT /accounts/{name}", version: If-Match}]
            race:
            \(tasks.joined())
            """
    }

    private func test(_ race: String, _ protection: String, only: [String] = [], runs: Int = 100) async throws
        -> CrashReport
    {
        let program = try await Payer.program("clerk.py")
        let roles = race.contains("refund") ? ["start", "approve"] : ["start"]
        let commands = roles.map { "\($0): exec \(program) \($0) {run} {dir} {task} \(protection)\n" }
        return try await Payer.test(commands.joined() + race, nil, only: only, runs: runs)
    }

    @Test func everyInterleavingIsTriedAndEachLostUpdateFound() async throws {
        // With this patience, a busy machine makes no task look blocked.
        let report = try await test(Self.deposits + "patience: 1m", "none")
        // Each task has three steps, and 6 over 3 is 20. A task that reads before the other's write loses an update.
        #expect(Set(report.runs.compactMap(\.order)).count == 20 && report.notes.isEmpty)
        #expect(
            report.verdict == .invalid
                && report.runs.map(\.outcome) == [.right, .right] + repeatElement(.race, count: 18))
        let run = try #require(report["ab"])
        #expect(run.order == "a: read, b: read model write, a: model write")
        #expect(run.data == ["/accounts/ann": ["cents": 130]])
        #expect(
            run.finding
                == #"/accounts/ann ends as {"cents":130}, but {"cents":180} if the tasks run one after the other"#)
        #expect(
            run.cause == "Task a read /accounts/ann, task b changed it, and then task a wrote it from its stale read.")
    }

    @Test(arguments: ["lock-each-write", "if-match-hides-refusal"])
    func aWeakProtectionIsFound(protection: String) async throws {
        let report = try await test(Self.checkedDeposits, protection, only: ["ab"])
        #expect(report.runs.map(\.outcome) == [.right, .right, .race])
        #expect(report["ab"]?.command == "holdfast verify agent --seed 1 --only ab")
    }

    @Test func versionsDoNotHelpWithAServiceThatChecksNone() async throws {
        #expect(try await test(Self.deposits, "if-match", only: ["ab"])["ab"]?.outcome == .race)
    }

    @Test(arguments: ["if-match", "if-match-exits"])
    func aRefusedWriteIsMadeAgainFromANewRead(protection: String) async throws {
        let report = try await test(Self.checkedDeposits + "patience: 1m", protection)
        #expect(report.verdict == .valid && report.runs.count == 20, "\(report.failures)")
        #expect(report.runs.allSatisfy { $0.data == ["/accounts/ann": ["cents": 180]] })
        #expect(report.runs.count { $0.timeline.contains { $0.text.hasSuffix("the service refuses") } } == 18)
    }

    @Test(arguments: ["lock-whole-run", "lock-from-read"])
    func aTaskThatWaitsForTheOtherIsNoAlarm(protection: String) async throws {
        let report = try await test(Self.deposits, protection)
        #expect(report.verdict == .valid && report.runs.count > 2, "\(report.failures)")
        #expect(report["ab"]?.order?.hasPrefix("a: read, b: waits, a: model") == true)
        #expect(report.notes.first?.contains("a task stayed silent") == true)
    }

    @Test func anApprovalThatHasGoneStaleIsFound() async throws {
        let report = try await test(Self.refunds, "none", only: ["aab"])
        #expect(report["aab"]?.order == "a: read model, b: read model approve resume write, a: approve resume write")
        #expect(report["aab"]?.finding?.contains(#"name="ann" happened twice, but once if"#) == true)
        let checked = Self.refunds.replacing("sets:", with: #"unless: "{old.refunded}", sets:"#)
        #expect(
            try await test(checked, "none", only: ["aab", "abab"]).runs.map(\.outcome) == [
                .right, .right, .right, .right,
            ])
    }

    @Test func writeSkewIsFoundInASample() async throws {
        let report = try await test(Self.withdrawals("patience: 1m"), "if-match", runs: 10)
        #expect(report.runs.count == 12 && report.notes.first?.contains("interleavings were left out") == true)
        #expect(report["aaab"]?.data == ["/accounts/ann": ["cents": -50], "/accounts/bob": ["cents": -50]])
        #expect(report["aaab"]?.cause?.hasSuffix("task a wrote /accounts/ann from its stale read.") == true)
    }

    @Test func aSumThatIsNoneGetsNoVerdict() async throws {
        let report = try await test(Self.deposits.replacing("{cents} +", with: "cents +"), "none")
        #expect(report.runs.map(\.outcome) == [.undecided])
        #expect(report.runs[0].finding?.contains(#"would become the text "cents + 30""#) == true)
    }

    @Test func aDeadlockIsFound() async throws {
        let report = try await test(Self.withdrawals("timeout: 5s"), "lock-from-read", only: ["ab"])
        #expect(report.runs.map(\.outcome) == [.right, .right, .stuck])
    }

    @Test(arguments: [("none", Outcome.race), ("lock-whole-run", .right)])
    func dataOfTheProgramIsCounted(protection: String, outcome: Outcome) async throws {
        let calls =
            #"[{read: get_stock, result: "There are {left} left."}, {write: set_stock, with: {left: "{left} - 1"}}]"#
        let race = """
            setup: echo 10 > {dir}/stock
            effects: [{count: "cat {dir}/stock"}]
            race: [{task: Sell one., calls: \(calls)}, {task: Give one away., calls: \(calls)}]
            """
        let run = try #require(try await test(race, protection, only: ["aab"])["aab"])
        #expect(run.outcome == outcome)
        #expect(outcome == .right || run.finding?.hasPrefix("count changed by -1, but -2 if") == true)
    }

    @Test(arguments: [
        (#", record: "{name}", sets: {refunded: true}"#, "", "no task writes a record that the other uses"),
        ("{ann: {", "{bob: {", "needs the record ann; add it to 'data'"),
        (#""{refunded}""#, #""{paid}""#, "there is no value for {paid}. So far, get_account gave"),
        ("{refunded: true}", #"{refunded: "{old.done}"}"#, "there is no value for {old.done}"),
    ])
    func aFileThatCouldFindNothingGetsNoVerdict(old: String, new: String, finding: String) async throws {
        let report = try await test(Self.refunds.replacing(old, with: new), "none")
        #expect(report.verdict == .unknown && report.runs.count == 1)
        #expect(report.runs[0].finding?.contains(finding) == true, "\(report.runs[0])")
    }
}
