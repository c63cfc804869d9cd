import HoldfastHistory
import Testing

@Suite struct RunCheckTests {
    /// A run with one effect, which completes and is innocent unless `write` says otherwise.
    private func judge(
        isDrained: Bool = true, status: String? = "completed", effects: Int = 1,
        _ entries: [(kind: String, about: String)] = [("answered", "1"), ("answered", "2"), ("finished", "")]
    ) throws -> Judgement {
        let history = try Script.history { script in
            script.operation("start", ["x", 1], 0, 1)
            if let status { script.witness("status", ["x", .text(status)]) }
            for (index, entry) in entries.enumerated() {
                script.witness("entry", ["x", .number(Int64(index + 1)), .text(entry.kind), .text(entry.about)])
            }
            for _ in 0..<effects { script.witness("effect", ["x", "1:0", "notify"]) }
        }
        return RunCheck.judge(history, isDrained: isDrained)
    }

    @Test func aRunThatCompletesWithItsEffectIsValid() throws {
        let judgement = try judge()
        #expect(judgement.verdict == .valid && judgement.figure("effects outside the ledger") == 1)
    }

    @Test func aSecondEffectNeedsAPersonsPermission() throws {
        #expect(try judge(effects: 2).figure("effects repeated without permission") == 1)
        #expect(try judge(effects: 2).verdict == .invalid)
        #expect(try judge(effects: 2, [("approved", "1:0"), ("finished", "")]).verdict == .valid)
        #expect(try judge(effects: 2, [("approved", "2:0"), ("finished", "")]).verdict == .invalid)
        #expect(try judge(effects: 3, [("approved", "1:0"), ("finished", "")]).verdict == .invalid)
    }

    @Test func aMissingEffectIsFound() throws {
        let judgement = try judge(effects: 0)
        #expect(judgement.verdict == .invalid && judgement.figure("completed without an effect") == 1)
    }

    @Test func anAnswerThatIsRecordedTwiceIsFound() throws {
        let judgement = try judge([("answered", "1"), ("answered", "1"), ("finished", "")])
        #expect(judgement.verdict == .invalid && judgement.figure("answers recorded twice") == 1)
    }

    @Test func anEntryBehindTheEndIsFound() throws {
        let judgement = try judge([("answered", "1"), ("finished", ""), ("ended", "1:0")])
        #expect(judgement.verdict == .invalid && judgement.figure("written behind the end") == 1)
    }

    @Test func aRunThatDoesNotCompleteIsFound() throws {
        #expect(try judge(status: nil).figure("runs lost") == 1)
        #expect(try judge(status: nil).verdict == .invalid)
        #expect(try judge(status: "failed").verdict == .invalid)
        #expect(try judge(status: "waiting").verdict == .invalid)
        #expect(try judge(isDrained: false, status: "waiting").verdict == .unknown)
        #expect(try judge(isDrained: false, status: "failed").verdict == .invalid)
    }

    @Test func whereNoRunWasStartedNothingIsShown() throws {
        #expect(RunCheck.judge(try Script.history { _ in }).verdict == .unknown)
    }

    @Test func aHistoryThatIsCutOffLosesNoRun() throws {
        #expect(try judge(status: nil, []).verdict == .unknown)
    }
}
