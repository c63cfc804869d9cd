import HoldfastHistory
import Testing

@Suite struct OvertakingCheckTests {
    /// `w1` waits from 1000 to 2000, while `other` asks three times from `start` on.
    private func judge(
        start: Int64 = 1500, other: String = "w2", lock: String = "l", outcome: HistoryEvent.Kind = .ok,
        fault: String? = nil, mostTurns: Int = 2
    ) throws -> Judgement {
        let history = try Script.history { script in
            script.operation("seek", ["l", 5000], 1000, 2000, client: "w1")
            for turn in [start, start + 10, start + 20] {
                script.operation("seek", [.text(lock), 5000], turn, turn + 5, outcome, client: other)
            }
            script.operation("seek", ["l", 5000], 9000, 9001, client: "w3")
            if let fault { script.nemesis("fault", [1, "kill", .text(fault), "SIGKILL"], at: 900) }
        }
        return OvertakingCheck.judge(history, mostTurns: mostTurns, margin: .milliseconds(500), aftermath: .seconds(1))
    }

    @Test func aLaterClientMayBeServedFirstOnlySoOften() throws {
        let judgement = try judge()
        #expect(judgement.verdict == .invalid && judgement.figure("most turns of a later client") == 3)
        #expect(try judge(mostTurns: 3).verdict == .valid)
    }

    @Test func onlyLaterGrantsOfTheSameLockToOthersCount() throws {
        for judgement in [
            try judge(start: 1499), try judge(start: 1980), try judge(other: "w1"), try judge(lock: "m"),
            try judge(outcome: .fail),
        ] {
            #expect(judgement.verdict == .valid)
        }
    }

    @Test func aFaultOfAnotherClientIsNoExcuse() throws {
        #expect(try judge(fault: "node-1").verdict == .valid)
        #expect(try judge(fault: "w1").verdict == .valid)
        #expect(try judge(fault: "w3").verdict == .invalid)
    }

    @Test func withoutRequestsNothingIsShown() throws {
        let history = try Script.history { _ in }
        #expect(OvertakingCheck.judge(history, mostTurns: 2, margin: .zero, aftermath: .zero).verdict == .unknown)
    }
}
