import HoldfastHistory
import Testing

@Suite struct TokenCheckTests {
    @Test func concurrentAcquisitionsMayFinishInAnyOrder() throws {
        let history = try Script.history { script in
            script.acquire("l", 2, 0, 10)
            script.acquire("l", 1, 1, 20)
            script.acquire("l", 3, 21, 30)
            script.acquire("other", 1, 40, 50)
        }
        let judgement = TokenCheck.judge(history)
        #expect(judgement.verdict == .valid && judgement.figure("issued") == 4)
    }

    @Test func aTokenIssuedTwiceIsFound() throws {
        let history = try Script.history { script in
            script.acquire("l", 4, 1, 10)
            script.acquire("l", 4, 2, 20)
        }
        let judgement = TokenCheck.judge(history)
        #expect(judgement.verdict == .invalid && judgement.figure("issued twice") == 1)
        #expect(judgement.violations[0].sentence == "l: token 4 was issued twice")
    }

    @Test func onlyReadersShareAToken() throws {
        func judge(_ reader: HistoryValue) throws -> Judgement {
            TokenCheck.judge(
                try Script.history { script in
                    script.operation("acquire", ["l", .null], 1, 10, .ok, ["l", 3, "a"])
                    script.operation("acquire", ["l", .null], 11, 20, .ok, ["l", 3, reader])
                })
        }
        #expect(try judge("b").verdict == .valid)
        #expect(try judge(.null).figure("issued twice") == 1)
    }

    @Test func aTokenThatDoesNotGrowIsFoundWithItsWindowAndTheFaultsAroundIt() throws {
        let history = try Script.history { script in
            script.acquire("l", 9, 20_000, 20_001)
            script.nemesis("fault", [1, "kill", "node-1", "SIGKILL"], at: 20_005)
            script.nemesis("heal", [1], at: 20_006)
            script.acquire("l", 4, 30_000, 30_010)
            script.acquire("l", 3, 30_011, 30_020)
            script.nemesis("fault", [2, "pause", "w", "SIGSTOP"], at: 40_021)
        }
        let judgement = TokenCheck.judge(history)
        #expect(judgement.verdict == .invalid && judgement.figure("out of order") == 2)
        // Each is held against the largest that was known.
        let violation = judgement.violations[0]
        #expect(violation.from == 20_000_000_000 && violation.to == 30_010_000_000)
        #expect(
            violation.operations.count == 2 && violation.faults == ["kill node-1 (SIGKILL), from 20.005 s to 20.006 s"])
    }
}

@Suite struct NothingGrantedTests {
    @Test func whatWasNeverGrantedShowsNothing() throws {
        let history = try Script.history { script in
            script.operation("acquire", ["l", .null], 0, 10, .fail, error: "no majority")
        }
        #expect(TokenCheck.judge(history).verdict == .unknown)
        #expect(TenureCheck.judge(history).verdict == .unknown)
    }

    @Test func aTenureThatCannotBeJudgedShowsNothing() throws {
        let history = try Script.history { script in
            script.acquire("l", 1, 0, 10, until: 500, client: "a")
            script.nemesis("fault", [1, "kill", "a", "SIGKILL"], at: 20)
        }
        #expect(TenureCheck.judge(history).verdict == .unknown && TokenCheck.judge(history).verdict == .valid)
    }
}

@Suite struct TenureCheckTests {
    @Test func oneAfterTheOtherIsValid() throws {
        let history = try Script.history { script in
            script.acquire("l", 1, 0, 10, until: 500)
            script.operation("release", ["l", 1], 20, 25)
            script.acquire("l", 2, 11, 22, until: 600)
            script.operation("release", ["l", 2], 700, 710, .fail, error: "it expired")
            script.acquire("l", 3, 601, 650, until: 900)
        }
        let judgement = TenureCheck.judge(history)
        #expect(judgement.verdict == .valid && judgement.figure("tenures") == 3)
    }

    @Test func anOverlapIsFound() throws {
        let history = try Script.history { script in
            script.acquire("l", 1, 0, 10, until: 500)
            script.acquire("l", 2, 490, 499, until: 900)
        }
        #expect(TenureCheck.judge(history).verdict == .invalid)
        let counted = TenureCheck.judge(history, isPromised: false)
        #expect(counted.verdict == .valid && counted.figure("overlaps") == 1)
    }

    @Test func whoWasKilledMayHaveReleasedUnseen() throws {
        func judge(killedAt: Int64) throws -> Judgement {
            TenureCheck.judge(
                try Script.history { script in
                    script.acquire("l", 1, 0, 10, until: 500, client: "a")
                    script.nemesis("fault", [1, "kill", "a", "SIGKILL"], at: killedAt)
                    script.acquire("l", 2, 20, 30, until: 600, client: "b")
                })
        }
        #expect(try judge(killedAt: 25).verdict == .valid)
        #expect(try judge(killedAt: 25).figure("tenures of killed holders, not judged") == 1)
        #expect(try judge(killedAt: 5).verdict == .invalid, "another one of that name was killed before")
    }

    /// The token is the only mistake here: its first holder had released the lock.
    @Test func aTokenThatWasIssuedTwiceIsNoOverlap() throws {
        let history = try Script.history { script in
            script.acquire("l", 1, 0, 10, until: 500, client: "a")
            script.operation("release", ["l", 1], 20, 21, client: "a")
            script.acquire("l", 1, 15, 30, until: 600, client: "b")
            script.operation("release", ["l", 1], 40, 41, client: "b")
        }
        #expect(TenureCheck.judge(history).verdict == .valid)
        #expect(TokenCheck.judge(history).figure("issued twice") == 1)
        let both = try Script.history { script in
            script.acquire("l", 1, 0, 10, until: 500, client: "a")
            script.acquire("l", 1, 15, 30, until: 600, client: "b")
            script.operation("release", ["l", 1], 35, 36, client: "b")
            script.operation("release", ["l", 1], 40, 41, client: "a")
        }
        #expect(TenureCheck.judge(both).figure("overlaps") == 1)
    }

    @Test func aViolationLongAfterTheLastFaultNamesIt() throws {
        let history = try Script.history { script in
            script.nemesis("fault", [1, "pause", "w", ""], at: 100)
            script.nemesis("heal", [1], at: 200)
            script.nemesis("fault", [2, "kill", "node-1", ""], at: 300)
            script.acquire("l", 2, 50_000, 50_001)
            script.acquire("l", 1, 50_002, 50_003)
        }
        #expect(TokenCheck.judge(history).violations[0].faults == ["kill node-1, at 0.3 s"])
    }

    @Test func aRenewalLengthensTheTenure() throws {
        let history = try Script.history { script in
            script.acquire("l", 1, 0, 10, until: 500)
            script.operation("renew", ["l", 1], 300, 301, until: 800)
            script.acquire("l", 2, 600, 700, until: 900)
        }
        #expect(TenureCheck.judge(history).figure("overlaps") == 1)
    }
}

@Suite struct ReadersTenureTests {
    private func read(_ script: inout Script, _ reader: HistoryValue, _ from: Int64, until: Int64) {
        script.operation("acquire", ["l", .null], from, from + 10, .ok, ["l", 1, reader], until: until)
    }

    @Test func readersMayOverlapAndWritersMayNot() throws {
        let history = try Script.history { script in
            read(&script, "a", 0, until: 500)
            read(&script, "b", 100, until: 300)
            script.operation("release", ["l", 1, "a"], 200, 205)
            script.acquire("l", 2, 150, 310, until: 600)
        }
        #expect(TenureCheck.judge(history).verdict == .valid)
        let early = try Script.history { script in
            read(&script, "a", 0, until: 500)
            read(&script, "b", 100, until: 300)
            script.acquire("l", 2, 150, 310, until: 600)
        }
        #expect(TenureCheck.judge(early).figure("overlaps") == 1, "a has not ended when the writer begins")
    }

    @Test func aReaderBehindAWriterIsHeldAgainstItThoughOtherReadersCameBetween() throws {
        let history = try Script.history { script in
            script.acquire("l", 2, 0, 10, until: 500)
            read(&script, "a", 600, until: 900)
            read(&script, "b", 700, until: 800)
            script.acquire("l", 4, 850, 901, until: 2000)
            read(&script, "c", 950, until: 3000)
            read(&script, "d", 1000, until: 1500)
        }
        #expect(TenureCheck.judge(history).figure("overlaps") == 2)
    }
}

@Suite struct LossCheckTests {
    private func judge(_ client: String, at time: Int64) throws -> Judgement {
        LossCheck.judge(
            try Script.history { script in
                script.operation("renew", ["l", 1, "a"], 10, 11, client: "w1")
                script.operation("renew", ["l", 1, "b"], 10, 11, client: "w2")
                script.nemesis("fault", [1, "kill", "node-1", "SIGKILL"], at: 1000)
                script.nemesis("heal", [1], at: 2000)
                script.nemesis("fault", [2, "pause", "w1", "SIGSTOP"], at: 9000)
                script.nemesis("heal", [2], at: 9500)
                script.operation("release", ["l", 1, "a"], time, time + 5, .fail, client: client)
            }, aftermath: .milliseconds(500))
    }

    @Test func aLossNeedsAFaultOfTheNodesOrOfItsHolder() throws {
        for (client, time) in [("w1", 999), ("w1", 2501), ("w2", 9100), ("w1", 10_001)] as [(String, Int64)] {
            let judgement = try judge(client, at: time)
            #expect(judgement.verdict == .invalid, "\(client) at \(time)")
            #expect(judgement.figure("leases lost without a fault") == 1)
        }
        for (client, time) in [("w1", 1000), ("w2", 2500), ("w1", 9100), ("w1", 10_000)] as [(String, Int64)] {
            #expect(try judge(client, at: time).verdict == .valid, "\(client) at \(time)")
        }
    }

    @Test func whereNothingWasRenewedNothingIsShown() throws {
        #expect(LossCheck.judge(try Script.history { _ in }, aftermath: .zero).verdict == .unknown)
    }
}

@Suite struct AcceptanceCheckTests {
    @Test func risingTokensAreValidAndRefusalsCounted() throws {
        let history = try Script.history { script in
            for token in [1, 1, 3] as [Int64] { script.witness("accepted", ["r", .number(token)]) }
            script.witness("refused", ["r", 1, 3])
        }
        let judgement = AcceptanceCheck.judge(history)
        #expect(judgement.verdict == .valid && judgement.figure("stale writes refused") == 1)
    }

    @Test func aStaleWriteThatWasAcceptedIsFound() throws {
        let history = try Script.history { script in
            for token in [2, 5, 4] as [Int64] { script.witness("accepted", ["r", .number(token)]) }
            script.witness("accepted", ["s", 1])
        }
        let judgement = AcceptanceCheck.judge(history)
        #expect(judgement.verdict == .invalid && judgement.figure("stale writes accepted") == 1)
    }

    @Test func nothingAcceptedIsNothingShown() throws {
        #expect(AcceptanceCheck.judge(try Script.history { _ in }).verdict == .unknown)
    }
}

@Suite struct LivenessCheckTests {
    private func history(grantAt: Int64?, end: Int64) throws -> History {
        try Script.history { script in
            script.nemesis("fault", [1, "kill", "node-1", ""], at: 100)
            script.nemesis("heal", [1], at: 1000)
            if let grantAt {
                script.acquire("l", 1, 500, grantAt)
            } else {
                script.operation("acquire", ["l", .null], 500, nil)
            }
            script.witness("final", ["x", 1], at: end)
        }
    }

    @Test func aGrantInTimeIsValid() throws {
        #expect(LivenessCheck.judge(try history(grantAt: 1500, end: 9000), within: .seconds(1)).verdict == .valid)
    }

    @Test func aGrantThatComesLateOrNeverIsFound() throws {
        #expect(LivenessCheck.judge(try history(grantAt: 2500, end: 9000), within: .seconds(1)).verdict == .invalid)
        #expect(LivenessCheck.judge(try history(grantAt: nil, end: 9000), within: .seconds(1)).verdict == .invalid)
    }

    @Test func anEndBeforeTheBoundIsNoVerdict() throws {
        #expect(LivenessCheck.judge(try history(grantAt: nil, end: 1500), within: .seconds(1)).verdict == .unknown)
        #expect(LivenessCheck.judge(try Script.history { _ in }, within: .seconds(1)).verdict == .unknown)
    }

    /// A lock is granted to others again and again, and one waiter is forgotten.
    private func forgotten(end: Int64, answeredAt: Int64? = nil, killed: Bool = false) throws -> Judgement {
        let history = try Script.history { script in
            script.nemesis("fault", [1, "kill", "node-1", ""], at: 100)
            script.nemesis("heal", [1], at: 200)
            script.operation("seek", ["l", 600], 300, answeredAt, .fail, error: "held", client: "w1")
            script.acquire("l", 1, 400, 500, client: "w2")
            if killed { script.nemesis("fault", [2, "kill", "w1", ""], at: 400) }
            script.acquire("l", 2, 600, 700, client: "w2")
            script.witness("final", ["x", 1], at: end)
        }
        return LivenessCheck.judge(history, within: .seconds(1))
    }

    @Test func aWaiterThatIsNeitherGrantedNorRefusedIsFound() throws {
        #expect(try forgotten(end: 9000).verdict == .invalid)
        #expect(try forgotten(end: 9000).figure("requests without an answer in time") == 1)
        #expect(try forgotten(end: 9000, answeredAt: 5000).verdict == .invalid, "answered too late")
        #expect(try forgotten(end: 9000, answeredAt: 1800).verdict == .valid, "0.6 s and the limit")
        #expect(try forgotten(end: 9000, killed: true).verdict == .valid, "the dead are not waited for")
        #expect(try forgotten(end: 1500).verdict == .unknown, "it had time left")
    }

    @Test func aLockThatSomebodySeeksForEverIsFound() throws {
        let history = try Script.history { script in
            script.nemesis("fault", [1, "kill", "node-1", ""], at: 100)
            script.nemesis("heal", [1], at: 1000)
            // Longer than the run: only what came of the lock can tell.
            script.operation("seek", ["l", 60_000], 500, nil)
            script.witness("final", ["x", 1], at: 9000)
        }
        #expect(LivenessCheck.judge(history, within: .seconds(1)).verdict == .invalid)
    }

    @Test func aLockThatNobodyAskedForAfterTheFaultsIsNoVerdict() throws {
        let history = try Script.history { script in
            script.acquire("quiet", 1, 10, 20)
            script.nemesis("fault", [1, "kill", "node-1", ""], at: 100)
            script.nemesis("heal", [1], at: 1000)
            script.acquire("l", 1, 1100, 1200)
        }
        #expect(LivenessCheck.judge(history, within: .seconds(1)).verdict == .unknown)
    }

    @Test(arguments: [
        (nil, nil, Verdict.unknown), (nil, 5000, .unknown), (nil, 2095, .unknown), (3000, 5000, .invalid),
        (3000, nil, .invalid),
    ])
    func aRefusalCountsOnlyIfClientsKeepAsking(refusal: Int64?, grant: Int64?, _ verdict: Verdict) throws {
        let history = try Script.history { script in
            script.nemesis("fault", [1, "kill", "node-1", ""], at: 100)
            script.nemesis("heal", [1], at: 1000)
            script.operation("acquire", ["l", .null], 1100, 1200, .fail, error: "held")
            if let refusal { script.operation("acquire", ["l", .null], refusal, refusal + 10, .fail, error: "held") }
            if let grant { script.acquire("l", 1, grant, grant + 10) }
            script.witness("final", ["x", 1], at: 9000)
        }
        #expect(LivenessCheck.judge(history, within: .seconds(1)).verdict == verdict)
    }

    @Test func theDeadAreNotWaitedFor() throws {
        let history = try Script.history { script in
            script.operation("acquire", ["l", .null], 500, nil, client: "w1")
            script.nemesis("fault", [1, "kill", "w1", ""], at: 600)
            script.witness("final", ["x", 1], at: 9000)
        }
        #expect(LivenessCheck.judge(history, within: .seconds(1)).verdict == .unknown, "nobody alive asked")
    }
}

@Suite struct VerdictTests {
    @Test func oneViolationDecidesAndADoubtIsNeverValid() {
        #expect([Verdict.valid, .unknown, .invalid].combined == .invalid)
        #expect([Verdict.valid, .unknown].combined == .unknown)
        #expect([Verdict]().combined == .valid)
        #expect([Verdict.valid, .invalid, .unknown].map(\.exitStatus) == [0, 1, 2])
    }
}
