import Foundation
import HoldfastHistory
import Testing

/// Histories that are long, incomplete or unusual must not get a wrong verdict.
@Suite struct OddHistoryTests {
    @Test(arguments: [true, false]) func unansweredWritesCostFewSteps(_ isValid: Bool) throws {
        let history = try Script.history { script in
            for round in Int64(1)...2000 {
                let time = round * 10
                script.operation("raise", ["x", .null], time, time + 1, token: round)
                script.operation("write", ["x", 1], time + 2, nil, token: round)
            }
            if !isValid { script.operation("read", ["x", 7], 30_000, 30_001) }
        }
        #expect(LinearizabilityCheck.judge(history, budget: 20_000).verdict == (isValid ? .valid : .invalid))
    }

    @Test func aGrantAfterTheEndOfItsLeaseOverlapsNothing() throws {
        let history = try Script.history { script in
            script.acquire("a", 1, 0, 1000, until: 800, client: "paused")
            script.acquire("a", 2, 850, 860, until: 1650)
        }
        #expect(TenureCheck.judge(history).verdict == .valid)
    }

    @Test func aRenewalAfterTheReleaseExtendsNothing() throws {
        let history = try Script.history { script in
            script.acquire("a", 1, 0, 1, until: 800)
            script.operation("release", ["a", 1], 300, 310)
            script.operation("renew", ["a", 1], 301, 302, until: 1100)
            script.acquire("a", 2, 320, 321, until: 1120, client: "next")
        }
        #expect(TenureCheck.judge(history).verdict == .valid)
    }

    @Test func whatWasNotReadAtTheEndIsUnknown() throws {
        let history = try Script.history { script in
            script.witness("opening", ["a", 5], at: 0)
            script.operation("start", ["run", 1], 1, 2)
        }
        #expect(LedgerCheck.judge(history).verdict == .unknown)
        #expect(RunCheck.judge(history, isDrained: false).verdict == .unknown)
    }

    @Test func extremeNumbersAreJudged() throws {
        let history = try Script.history { script in
            script.operation("seek", ["a", .number(.max)], 1, 2)
            script.operation("increment", ["c", .null], 1, 2, .ok, ["c", 1])
            script.witness("final", ["c", .number(.min)])
        }
        #expect(LivenessCheck.judge(history, within: .seconds(1)).verdict == .valid)
        #expect(UpdateCheck.judge(history).verdict == .invalid)
    }
}
