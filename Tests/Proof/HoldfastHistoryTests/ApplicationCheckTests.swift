import HoldfastHistory
import Testing

@Suite struct ApplicationCheckTests {
    private func verdict(_ guarantee: String, _ facts: (String, HistoryValue)...) throws -> Verdict? {
        let history = try Script.history { script in for (f, value) in facts { script.witness(f, value) } }
        return ApplicationCheck.judge(history).first { $0.guarantee == guarantee }?.verdict
    }

    @Test func onlyZeroAndOneAreVerdictsOfTheCheck() throws {
        let statuses: [HistoryValue] = [0, 1, 127, .null]
        let verdicts = try statuses.map { try verdict(ApplicationCheck.data, ("checked", ["check", $0, ["words"]])) }
        #expect(verdicts == [.valid, .invalid, .unknown, .unknown])
        #expect(try verdict(ApplicationCheck.data) == .unknown)
    }

    @Test func anAcceptedRunMustEndOrAsk() throws {
        let accepted: (String, HistoryValue) = ("admitted", ["r"])
        #expect(try verdict(ApplicationCheck.runs, accepted, ("standing", ["r", "completed", "ended"])) == .valid)
        #expect(try verdict(ApplicationCheck.runs, accepted, ("standing", ["r", "waiting", "asks"])) == .valid)
        #expect(try verdict(ApplicationCheck.runs, accepted, ("standing", ["r", "queued", "unfinished"])) == .invalid)
        #expect(try verdict(ApplicationCheck.runs, accepted) == .invalid)
        #expect(try verdict(ApplicationCheck.runs) == nil)
    }

    @Test func aCallBeginsAgainOnlyIfItsJournalAllowsThat() throws {
        let began: (String, HistoryValue) = ("began", ["r", "1:0"])
        #expect(try verdict(ApplicationCheck.calls, began, ("began", ["r", "2:0"])) == .valid)
        #expect(try verdict(ApplicationCheck.calls, began, began) == .invalid)
        #expect(try verdict(ApplicationCheck.calls, began, began, ("cleared", ["r", "2:0", "why"])) == .invalid)
        #expect(try verdict(ApplicationCheck.calls, began, began, ("cleared", ["r", "1:0", "why"])) == .valid)
        #expect(try verdict(ApplicationCheck.calls) == nil)
    }
}
