import HoldfastHistory
import Testing

@Suite struct JobLeaseCheckTests {
    /// The worker `a` takes two jobs with a lease of 5 s and is paused. The worker `b` starts one again.
    private func judge(again: Int64, end: String?, isKilled: Bool = false, isPaused: Bool = true) throws -> Verdict {
        let history = try Script.history { script in
            script.operation("enqueue", ["x"], 0, 1)
            script.operation("run", ["x", 1], 10, end == nil ? nil : 9000, .info, error: end, client: "a")
            script.operation("enqueue", ["y"], 0, 1)
            script.operation("run", ["y", 1], 10, 30, client: "a")
            if isPaused { script.nemesis("fault", [1, "pause", "a", ""], at: 20) }
            // A kill is noted when the process has been collected, which may be after the takeover.
            if isKilled { script.nemesis("fault", [2, "kill", "a", ""], at: again + 5) }
            script.operation("run", ["x", 2], again, again + 10, client: "b")
        }
        return JobLeaseCheck.judge(history, lease: .seconds(5)).verdict
    }

    @Test(arguments: ["stale", nil]) func aPausedWorkerKeepsItsJobUntilTheLeaseEnds(end: String?) throws {
        #expect(try judge(again: 400, end: end) == .invalid)
        #expect(try judge(again: 5010, end: end) == .valid)
    }

    @Test func aDeadWorkerLosesItsJobAtOnce() throws {
        #expect(try judge(again: 400, end: nil, isKilled: true) == .valid)
    }

    @Test func aLaterKillExcusesNoTakeoverThatTheWorkerHasSurvived() throws {
        #expect(try judge(again: 400, end: "stale", isKilled: true) == .invalid)
    }

    @Test(arguments: ["returned", "failed: SIGKILL"]) func aWorkerMayGiveItsJobUp(end: String) throws {
        #expect(try judge(again: 400, end: end) == .valid)
    }

    @Test func aRunWithoutAPauseShowsNothing() throws {
        #expect(try judge(again: 400, end: nil, isKilled: true, isPaused: false) == .unknown)
    }
}
