import HoldfastHistory
import Testing

@testable import HoldfastRaces

/// The verdict of a suite of which one race was decided.
@Suite struct SuiteReportTests {
    private func report(beside doubt: String, known: KnownFindings = .init(), partial: Bool = false) -> SuiteReport {
        let races = [("POST /pay", nil), ("POST /bill", doubt)].map { name, doubt in
            let operation = SuiteOperation(
                name: name, kind: .request, test: "test_shop", number: 1, command: "", answer: nil, statements: [],
                redisCommands: [], obstacle: nil)
            return SuiteReport.Race(operation: operation, result: OperationSearch.Result(doubt: doubt))
        }
        return SuiteReport(races, known: known, passedTests: [], accepts: false, acceptsPartial: partial, seconds: 1)
    }

    @Test func aRaceForWhichTheTimeDidNotLastLeavesNoVerdict() {
        let late = report(beside: OperationSearch.lateDoubt)
        #expect(!late.hasPassed && late.headline.contains("Not tested: POST /bill in test_shop"))
        #expect(late.junit.contains(#"errors="1""#) && late.html.contains("summary unknown"))
    }

    @Test func theUserOrABaselineAcceptsAPartialTest() {
        let accepted = report(beside: OperationSearch.lateDoubt, partial: true)
        #expect(accepted.hasPassed && accepted.headline.hasPrefix("Partial test of 1 of 2 cases (50%)"))
        #expect(report(beside: OperationSearch.lateDoubt, known: KnownFindings(unraced: ["POST /bill"])).hasPassed)
    }

    @Test func aCallThatCannotBeRacedIsOnlyCounted() {
        let refused = report(beside: "its database is SQLite")
        #expect(refused.hasPassed && refused.headline.contains("1 of 2 races"))
    }
}
