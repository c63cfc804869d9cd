import HoldfastMeasurement
import HoldfastRuntime
import Testing

/// The search, the verdict of a stage and the bottleneck, on systems whose answers are known.
@Suite struct CapacityTests {
    private func instant(_ seconds: Double) -> Instant { Instant(nanoseconds: Int64(seconds * 1e9)) }

    /// A first-in, first-out queue before `slots` slots. Nothing begins during `stall`.
    private func stage(
        _ rate: Double, slots: Int = 8, work: Double = 0.1, kind: LoadTraits.Kind = .jobs,
        limit: Duration = .seconds(5), gap: Double = 0,
        stall: Range<Double> = 0..<0, failing: Int = 0, use: ResourceUse = ResourceUse(), submitsLate: Bool = false
    ) -> CapacityStage {
        var free = Array(repeating: 0.0, count: slots)
        let operations = (0..<Int(rate * 3)).map { number in
            let due = Double(number) / rate
            if number < failing {
                return TimedOperation(due: instant(due), submitted: instant(due), outcome: .failed(reason: "boom"))
            }
            let ready = max(due, free[number % slots])
            let began = stall.contains(ready) ? stall.upperBound : ready
            free[number % slots] = began + work + gap
            return TimedOperation(
                due: instant(due), submitted: instant(submitsLate ? began : due),
                outcome: .done(began: instant(began), ended: instant(began + work)))
        }
        return CapacityStage(
            rate: rate, phase: .raising, operations, use: use, kind: kind, limit: limit, usual: .seconds(work))
    }

    private func search(
        from start: Double = 5, ceiling: Double = 100_000, holds: (Double, CapacitySearch.Phase) -> Bool
    ) -> (capacity: Double?, rates: [Double]) {
        var search = CapacitySearch(from: start, ceiling: ceiling)
        var rates: [Double] = []
        while let (rate, phase) = search.next, rates.count < 100 {
            rates.append(rate)
            let held = holds(rate, phase)
            if held, phase == .confirming { return (rate, rates) }
            search.record(held: held)
        }
        return (nil, rates)
    }

    @Test func theSearchEndsJustBelowAnyCapacity() throws {
        for step in 0..<400 {
            let truth = 0.4 * (0..<step).reduce(1.0) { product, _ in product * 1.03 }
            let (capacity, rates) = search { rate, _ in rate <= truth }
            #expect((truth / 1.11...truth).contains(try #require(capacity)), "\(truth): \(rates)")
            #expect(rates.count <= 23 && rates.max() ?? 0 <= max(5, 2 * truth), "\(truth): \(rates)")
        }
    }

    @Test func theCeilingIsNeverPassed() {
        let (capacity, rates) = search(ceiling: 333) { _, _ in true }
        #expect(capacity == 333 && rates.max() == 333)
        #expect(search(from: 100, ceiling: 7) { _, _ in true }.rates == [7, 7])
    }

    @Test func oneStallDoesNotEndTheAscent() {
        var stages = 0
        let (capacity, _) = search { rate, _ in
            stages += 1
            return stages != 3 && rate <= 1000
        }
        #expect(capacity ?? 0 > 900)
    }

    @Test func onlyAConfirmedRateCounts() throws {
        let lasting = try #require(search { rate, phase in rate <= (phase == .confirming ? 700 : 1000) }.capacity)
        #expect((600...700).contains(lasting))
        #expect(search { rate, phase in phase != .confirming && rate < 1000 }.capacity == nil)
        #expect(search { _, _ in false }.capacity == nil)
    }

    @Test func aGrowingBacklogBreaksAStageLongBeforeItsLatencyDoes() throws {
        #expect(stage(80).verdict == .held && stage(82).verdict == .backlog)
        let capacity = try #require(search { rate, _ in stage(rate).verdict == .held }.capacity)
        #expect((76...80).contains(capacity))
    }

    @Test func failuresAndSlowOperationsShareOnePercent() {
        #expect(stage(70, failing: 2).verdict == .held && stage(70, failing: 3).verdict == .errors)
        #expect(stage(70, limit: .milliseconds(99)).verdict == .slow)
    }

    @Test func aStallIsAnOutageAndSlowWorkIsNone() {
        let stalled = stage(200, work: 0.001, limit: .milliseconds(100), stall: 1..<2)
        #expect(stalled.verdict == .slow && (990...1010).contains(stalled.outage.milliseconds))
        #expect(stage(1, work: 2).outage < .milliseconds(2))
    }

    @Test func theTimeInTheQueueIsApartFromTheTimeAtWork() {
        let overloaded = stage(160)
        #expect(overloaded.working.percentile(99)?.milliseconds == 100)
        #expect(overloaded.waiting.percentile(50) ?? .zero > .seconds(1) && (79...83).contains(overloaded.perSecond))
    }

    private func bottleneck(
        _ stages: [CapacityStage], _ kind: LoadTraits.Kind = .jobs, alone: Double = 0.1, isContended: Bool = false,
        roundTrip: Double = 0, sync: Double = 0
    ) -> Bottleneck.Kind? {
        var traits = LoadTraits(kind, "")
        traits.isContended = isContended
        var idle = Bottleneck.Idle(whole: .seconds(alone), working: .seconds(alone))
        idle.roundTrip = .seconds(roundTrip)
        idle.sync = .seconds(sync)
        return Bottleneck.of(stages, traits, idle: idle)?.kind
    }

    private func use(server: Double = 0, thread: Double = 0, machine: Double = 0, own: Double = 0) -> ResourceUse {
        var use = ResourceUse()
        use.busiestServer = "store"
        use.server = server
        use.generatorThread = thread
        use.machine = machine
        use.generator = own
        return use
    }

    @Test func fullSlotsAreTheCauseOnlyIfTheWorkTakesItsUsualTime() {
        #expect(stage(100).busySlots == 8 && stage(40).busySlots == nil)
        #expect(bottleneck([stage(40), stage(100, use: use(machine: 1))]) == .slots)
        #expect(bottleneck([stage(100, use: use(server: 0.95))], alone: 0.01) == .serverCPU)
        #expect(bottleneck([stage(100, use: use(server: 0.3, thread: 0.95))], alone: 0.01) == .generator)
        #expect(bottleneck([stage(100, use: use(machine: 0.95, own: 0.4))], alone: 0.01) == .generator)
        #expect(bottleneck([stage(100, use: use(machine: 0.95, own: 0.05))], alone: 0.01) == .machine)
        #expect(bottleneck([stage(100, use: use(server: 0.3, machine: 0.5))], alone: 0.01) == .unknown)
        #expect(bottleneck([stage(40)]) == nil)
    }

    @Test func otherProgramsOnTheMachineDoNotHideFullSlots() {
        let busy = use(machine: 1, own: 0.02)
        #expect(stage(16, slots: 2, work: 0.2, gap: 0.05).busySlots == 2)
        let knee = stage(9, slots: 2, work: 0.2, limit: .seconds(0.3), stall: 2.4..<2.7, use: busy)
        #expect(bottleneck([knee], alone: 0.2) == .machine)
        #expect(bottleneck([knee, stage(16, slots: 2, work: 0.2, use: busy)], alone: 0.2) == .slots)
    }

    @Test func slotsThatWaitForTheServersNameWhatTheyWaitFor() {
        #expect(bottleneck([stage(100)], roundTrip: 0.04, sync: 0.002) == .network)
        #expect(bottleneck([stage(100)], roundTrip: 0.002, sync: 0.04) == .fsync)
        #expect(bottleneck([stage(100)], roundTrip: 0.005, sync: 0.005) == .slots)
    }

    @Test func aBusyCommitLockExplainsFullSlotsAndFullCPUs() {
        var locked = use(machine: 1)
        locked.commitLock = 0.9
        #expect(bottleneck([stage(100, kind: .runs, use: locked)], .runs) == .commitLock)
        locked.commitLock = 0.3
        #expect(bottleneck([stage(100, kind: .runs, use: locked)], .runs) == .slots)
    }

    @Test func locksWaitForEachOtherOrForAClient() {
        let contended = stage(60, slots: 1, work: 0.02, kind: .locks, use: use(machine: 1))
        #expect(bottleneck([contended], .locks, alone: 0.02, isContended: true) == .contendedLock)
        let fewClients = stage(100, kind: .locks, submitsLate: true)
        #expect(bottleneck([fewClients], .locks) == .generator)
    }

    @Test func aStallAtALowRateIsNotTakenForTheBottleneck() {
        let stalled = stage(10, limit: .milliseconds(200), stall: 1..<2, use: use(machine: 1))
        #expect(stalled.verdict != .held && bottleneck([stalled, stage(70), stage(100)]) == .slots)
    }

    /// Operations that never wait. The first `slow` ones take three seconds, and the limit is one.
    private func sample(
        _ count: Int, at rate: Double = 10, slow: Int = 0, _ phase: CapacitySearch.Phase = .confirming,
        followUps: (now: Duration, alone: Duration) = (.zero, .zero)
    ) -> CapacityStage {
        let operations = (0..<count).map { number in
            let due = Double(number) / rate
            return TimedOperation(
                due: instant(due), submitted: instant(due),
                outcome: .done(began: instant(due), ended: instant(due + (number < slow ? 3 : 0.1))))
        }
        return CapacityStage(
            rate: rate, phase: phase, operations, use: use(machine: 1), kind: .jobs, limit: .seconds(1),
            usual: .seconds(0.1), followUps: followUps)
    }

    @Test func aRateHoldsOnlyWithEnoughSamples() {
        func finding(_ stages: CapacityStage...) -> RateEvidence.Finding { RateEvidence(for: 10, in: stages).finding }
        #expect(finding(sample(23)) == .open && finding(sample(148)) == .open)
        #expect(finding(sample(149)) == .holds && finding(sample(100), sample(49)) == .holds)
        #expect(finding(sample(235, slow: 1)) == .open && finding(sample(236, slow: 1)) == .holds)
        #expect(finding(sample(149, slow: 2)) == .broken && finding(sample(149, .raising)) == .open)
        #expect(finding(sample(1000, at: 5), sample(23)) == .open)
    }

    @Test func aContraryStageMustBeOutweighed() {
        for contrary in [sample(40, at: 5, slow: 8, .raising), sample(40, at: 20, slow: 8)] {
            #expect(RateEvidence(for: 10, in: [contrary, sample(700)]).finding == .open)
            #expect(RateEvidence(for: 10, in: [contrary, sample(760)]).finding == .holds)
        }
        #expect(RateEvidence(for: 10, in: [sample(40, at: 20, slow: 8, .raising), sample(149)]).finding == .holds)
    }

    /// The work takes twice its usual time, either throughout or only while a backlog grows at the end of the stage.
    @Test(arguments: [(0, 0.0, CapacityStage.Verdict.slow), (120, 0.01, .backlog)])
    func anOverloadDoesNotCountAgainstALowerRate(first: Int, growth: Double, verdict: CapacityStage.Verdict) {
        let operations = (0..<200).map { number in
            let due = Double(number) / 20
            let began = due + Double(max(0, number - first)) * growth
            return TimedOperation(
                due: instant(due), submitted: instant(due),
                outcome: .done(began: instant(began), ended: instant(began + (number < first ? 0.1 : 0.2))))
        }
        let overload = CapacityStage(
            rate: 20, phase: .confirming, operations, use: use(machine: 1), kind: .runs, limit: .seconds(0.15),
            usual: .seconds(0.1))
        #expect(overload.verdict == verdict && !overload.isWorkSlow)
        #expect(RateEvidence(for: 10, in: [overload, sample(149)]).finding == .holds)
    }

    @Test func workThatIsSlowAtHalfTheRateEndsTheSearch() {
        var search = CapacitySearch(from: 8, ceiling: 8)
        search.record(held: true)
        search.recordSlowWork()
        #expect(search.next?.rate == 4)
        search.recordSlowWork()
        #expect(search.next == nil && bottleneck([sample(40, slow: 2)]) == .slowWork)
    }

    @Test func theJobsThatTheWorkEnqueuesCount() {
        let steady = sample(50, followUps: (.seconds(0.5), .seconds(0.5)))
        #expect(steady.verdict == .held && steady.latency.percentile(50)?.milliseconds == 600)
        let piled = sample(50, followUps: (.seconds(0.5), .seconds(0.1)))
        #expect(piled.verdict == .backlog && bottleneck([piled]) == .followUps)
    }

    @Test func operationsThatNeverBeganAreABacklogAndNoErrors() {
        let operations = (0..<200).map { number in
            let due = instant(Double(number) / 100)
            return TimedOperation(
                due: due, submitted: due, outcome: number < 190 ? .done(began: due, ended: due) : .omitted)
        }
        let overload = CapacityStage(
            rate: 100, phase: .raising, operations, use: use(machine: 1), kind: .locks, limit: .seconds(5), usual: .zero
        )
        #expect(overload.verdict == .backlog && overload.errors == 0 && overload.misses == 10)
        #expect(bottleneck([overload]) == .machine)
    }

    @Test func errorsDeathsAndQuotasAreNamedBeforeTheMachine() {
        var busy = use(machine: 1)
        #expect(bottleneck([stage(70, failing: 9, use: busy)]) == .errors)
        #expect(bottleneck([stage(100, use: busy), stage(120, failing: 9, use: busy)], alone: 0.01) == .errors)
        busy.throttled = 0.9
        #expect(bottleneck([stage(100, use: busy)], alone: 0.01) == .quota)
        busy.deadWorkers = ["w"]
        #expect(bottleneck([stage(100, use: busy)]) == .deadWorker)
    }

    @Test(arguments: [
        ("0::/pod/app\n", "/sys/fs/cgroup/pod/cpu.stat"), ("0::/\n", "/sys/fs/cgroup/cpu.stat"),
        ("4:memory:/a\n3:cpu,cpuacct:/docker/1\n", "/sys/fs/cgroup/cpu/cpu.stat"),
    ])
    func theQuotaOfAnyGroupAboveIsSeen(groups: String, file: String) {
        func quota(_ periods: Int, _ throttled: Int) -> CPUQuota {
            let files = ["/proc/self/cgroup": groups, file: "nr_periods \(periods)\nnr_throttled \(throttled)\n"]
            return CPUQuota { files[$0] ?? "" }
        }
        #expect(quota(30, 20).throttledShare(since: quota(10, 5)) == 0.75)
        #expect(quota(0, 0).throttledShare(since: quota(0, 0)) == 0)
    }

    @Test func theUsualLimitLeavesRoomForTheWork() {
        let limits = [1, 40, 101, 400].map { CapacityBenchmark.usualLimit(for: .milliseconds($0)).milliseconds }
        #expect(limits == [100, 200, 500, 2000])
    }
}
