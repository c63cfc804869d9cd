import HoldfastHistory
import Testing

/// The checkers of maintenance, on histories whose leases last 4 s.
@Suite struct MaintenanceHistoryTests {
    private func leader(_ write: (inout Script) -> Void) throws -> Judgement {
        let history = try Script.history { script in
            script.acquire("leader", 2, 0, 10)
            script.operation("renew", ["leader", 2], 500, 510)
            write(&script)
        }
        return LeaderCheck.judge(history, ttl: .seconds(4), within: .seconds(5))
    }

    private func freeLocks(_ write: (inout Script) -> Void) throws -> Judgement {
        FreeLockCheck.judge(try Script.history(write), within: .seconds(5))
    }

    private func steps(_ write: (inout Script) -> Void) throws -> Judgement {
        let history = try Script.history { script in
            script.witness("doctor", ["move all nodes", 20], at: 900)
            write(&script)
        }
        return MaintenanceStepCheck.judge(history)
    }

    @Test(arguments: [("reboot", 5500, Verdict.invalid), ("freeze", 2500, .invalid), ("freeze", 3500, .unknown)])
    func onlyAFreezeThatLastedTooLongExcusesALoss(_ kind: String, _ end: Int64, _ verdict: Verdict) throws {
        let judgement = try leader { script in
            script.step(kind, 1000, end)
            script.operation("release", ["leader", 2], 4400, 4400, .fail)
            script.acquire("leader", 4, 5000, 6000, client: "standby")
        }
        #expect(judgement.verdict == verdict)
    }

    @Test(arguments: [("w", 2000, Verdict.valid), ("w", 900, .invalid), ("restarted", 6000, .invalid)])
    func aMoveEndsOnlyTheLeasesOfTheOldList(_ client: String, _ loss: Int64, _ verdict: Verdict) throws {
        let judgement = try leader { script in
            script.move(1000, 5000)
            script.operation("release", ["leader", 2], loss, loss, .fail, client: client)
            script.acquire("leader", 4, 6000, 7000, client: "restarted")
        }
        #expect(judgement.verdict == verdict)
    }

    @Test(arguments: [(Int64(6000), Verdict.unknown), (11_000, .invalid)])
    func somebodyMustLeadAtTheEnd(_ end: Int64, _ verdict: Verdict) throws {
        let judgement = try leader { script in
            script.move(1000, 5000)
            script.witness("final", ["leader", 0], at: end)
        }
        #expect(judgement.verdict == verdict)
    }

    @Test(arguments: [(Int64(7000), Verdict.valid), (10_500, .invalid)])
    func theRequestsForAFreeLockAddUpWithoutTheFreeze(_ grant: Int64, _ verdict: Verdict) throws {
        let judgement = try freeLocks { script in
            script.step("freeze", 1000, 2500)
            script.operation("seek", ["free-1", 4000], 1000, 6000, .fail)
            script.operation("seek", ["free-1", 4000], 6000, grant)
        }
        #expect(judgement.verdict == verdict)
        #expect(judgement.figure("longest wait in ms") == grant - 2500)
    }

    @Test func aRebootIsNoReasonToWait() throws {
        let judgement = try freeLocks { script in
            script.step("reboot", 1000, 7000)
            script.operation("seek", ["free-1", 9000], 1000, 7100)
        }
        #expect(judgement.violations.map(\.sentence) == ["free-1 was free, but was not granted for 6100 ms"])
    }

    @Test(arguments: [(Int64(9100), Verdict.valid), (15_000, .invalid)])
    func onlyTheOldListMayWaitAfterAMove(_ grant: Int64, _ verdict: Verdict) throws {
        let judgement = try freeLocks { script in
            script.move(1000, 5000)
            script.operation("seek", ["free-1", 9000], 900, 8900, .fail)
            script.operation("seek", ["free-1", 9000], 9000, grant, client: "restarted")
        }
        #expect(judgement.verdict == verdict)
    }

    @Test func aFreeLockThatWasNotGrantedAfterTheLastStepIsUndecided() throws {
        let judgement = try freeLocks { script in
            script.operation("seek", ["free-1", 4000], 100, 200)
            script.step("freeze", 1000, 2500)
        }
        #expect(judgement.verdict == .unknown)
    }

    @Test func aDoctorWhoObjectsAndAMoveThatFailsAreFindings() throws {
        let objection = try steps { $0.witness("doctor", ["reboot node", 23_000], error: "a lease is at risk") }
        #expect(
            objection.violations.map(\.sentence)
                == ["the doctor did not allow 'reboot node' within 23000 ms: a lease is at risk"])
        let failure = try steps { $0.witness("moved", ["w"], error: "a node is down") }
        #expect(failure.violations.map(\.sentence) == ["the move failed: a node is down"])
    }

    @Test(arguments: [("w", HistoryEvent.Kind.fail, Verdict.valid), ("w", .ok, .invalid), ("restarted", .ok, .unknown)])
    func theOldListMustAskInVain(_ client: String, _ outcome: HistoryEvent.Kind, _ verdict: Verdict) throws {
        let judgement = try steps { script in
            script.move(1000, 5000)
            script.operation("acquire", ["free-1", .null], 5100, 5200, outcome, client: client)
        }
        #expect(judgement.verdict == verdict)
    }
}

extension Script {
    fileprivate mutating func step(_ kind: String, _ from: Int64, _ to: Int64) {
        nemesis("fault", [1, .text(kind), "node-1", ""], at: from)
        nemesis("heal", [1], at: to)
    }

    /// The client `w` keeps the old list.
    fileprivate mutating func move(_ from: Int64, _ to: Int64) {
        step("move", from, to)
        witness("moved", ["w"], at: to)
    }
}
