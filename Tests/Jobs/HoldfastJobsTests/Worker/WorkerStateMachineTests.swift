import HoldfastRedis
import HoldfastRuntime
import Testing

@testable import HoldfastJobs

/// The tests set the time themselves, and need no server.
@Suite struct WorkerStateMachineTests {
    private func now(_ milliseconds: Int64) -> Instant { Instant(nanoseconds: milliseconds * 1_000_000) }

    private func execution(_ id: String, timeout: String = "180", sentAt: Int64 = 0, in partition: Int = 0) throws
        -> Execution
    {
        let terms: [RedisReply] = [
            .bytes(Array(timeout.utf8)), .integer(1), .integer(1), .integer(0), .bytes(Array("500".utf8)),
        ]
        return Execution(
            queue: QueueName(unchecked: "q"), job: JobID(unchecked: "job-\(id)"), id: id, data: [], waited: nil,
            terms: try #require(Execution.Terms(.array(terms))), claimedAt: WallTime(microseconds: 1_000_000),
            sentAt: now(sentAt), arrivedAt: now(sentAt), lease: .seconds(15), partition: partition)
    }

    private func machine(_ concurrency: Int, _ change: (inout WorkerStateMachine.Limits) -> Void = { _ in })
        -> WorkerStateMachine
    {
        var limits = WorkerStateMachine.Limits(concurrency: concurrency)
        change(&limits)
        return WorkerStateMachine(limits, now: now(0))
    }

    private func isRoundTrip(_ step: WorkerStateMachine.Step, completing: Int, taking: Int) -> Bool {
        if case .roundTrip(let completions, let take, _) = step {
            completions.count == completing && take == taking
        } else {
            false
        }
    }

    @Test func aNewWorkerPrefetchesNothing() throws {
        var machine = machine(3)
        #expect(isRoundTrip(machine.step(now(0)), completing: 0, taking: 3))
        machine.add([try execution("1"), try execution("2")], now(1))
        #expect(machine.start(now(1)).started.count == 2)
        #expect(isRoundTrip(machine.step(now(1)), completing: 0, taking: 1))
        machine.turns.foundEmpty(0)
        guard case .wait(nil) = machine.step(now(1)) else { return #expect(Bool(false), "nothing is to be done") }
    }

    /// The partition of a round trip, and how many outcomes and jobs it is about.
    private func trip(_ step: WorkerStateMachine.Step) -> [Int]? {
        if case .roundTrip(let batch, let take, let partition) = step { [partition, batch.count, take] } else { nil }
    }

    @Test func aPartitionWithEndlessJobsStarvesNoOther() throws {
        var machine = WorkerStateMachine(.init(concurrency: 1), partitions: 2, now: now(0))
        #expect(trip(machine.step(now(0))) == [0, 0, 1])
        #expect(trip(machine.step(now(0))) == nil, "the only slot is asked for already")
        let job = try execution("1")
        machine.add([job], now(1))
        machine.turns.roundTripEnded(in: 0)
        _ = machine.start(now(1))
        _ = machine.handlerReturned(job, .success(nil), now(2))
        #expect([trip(machine.step(now(2))), trip(machine.step(now(2)))] == [[1, 0, 1], [0, 1, 0]])
    }

    @Test func aPartitionThatDoesNotAnswerHoldsTheOthersUpBriefly() {
        var machine = WorkerStateMachine(.init(concurrency: 2), partitions: 2, now: now(0))
        #expect(trip(machine.step(now(0))) == [0, 0, 2])
        guard case .wait(let end?) = machine.step(now(0)) else { return #expect(Bool(false), "it sets a timer") }
        #expect(trip(machine.step(end)) == [1, 0, 2])
    }

    @Test func aBellDuringATakeIsNotLost() {
        var machine = WorkerStateMachine(.init(concurrency: 1, burst: true), now: now(0))
        _ = machine.step(now(0))
        machine.turns.expectJobs(in: 0)
        machine.turns.foundEmpty(0)
        #expect(trip(machine.step(now(1))) == [0, 0, 1])
    }

    @Test func anIdleWorkerSendsOutcomesImmediatelyAndABusyOneInBatches() throws {
        var machine = machine(1)
        let jobs = try (1...5).map { try execution("\($0)") }
        machine.add(jobs, now(0))
        _ = machine.start(now(0))
        // The runner continues with the next prefetched job.
        #expect(machine.handlerReturned(jobs[0], .success(nil), now(5)).next === jobs[1])
        guard case .wait(let deadline) = machine.step(now(5)) else { return #expect(Bool(false), "it lingers") }
        #expect(deadline == now(5).advanced(by: WorkerStateMachine.linger))
        #expect(machine.handlerReturned(jobs[1], .success(nil), now(6)).next === jobs[2])
        #expect(isRoundTrip(machine.step(now(7)), completing: 2, taking: 0), "the oldest has waited long enough")
        for index in 2...4 { _ = machine.handlerReturned(jobs[index], .success(nil), now(8)) }
        #expect(isRoundTrip(machine.step(now(8)), completing: 3, taking: 1), "the slot is free: no reason to wait")
    }

    @Test func anOutcomeWithoutAnAnswerIsSentAgainAndItsLeaseRenewed() throws {
        var machine = machine(1)
        let job = try execution("1")
        machine.add([job], now(0))
        _ = machine.start(now(0))
        _ = machine.handlerReturned(job, .success(nil), now(1))
        guard case .roundTrip(let batch, _, _) = machine.step(now(1)) else { return #expect(Bool(false), "it is sent") }
        #expect(machine.entries.keys.sorted() == ["1"] && machine.renewable.count == 1)
        machine.resend(batch)
        #expect(isRoundTrip(machine.step(now(2)), completing: 1, taking: 1))
        machine.outcomeRecorded(job, now(3))
        #expect(machine.entries.isEmpty && machine.renewable.isEmpty)
    }

    @Test func aShutdownReturnsPrefetchedJobsAndLetsRunningOnesFinish() throws {
        var machine = machine(1)
        let jobs = try (1...3).map { try execution("\($0)") }
        machine.add(jobs, now(0))
        _ = machine.start(now(0))
        #expect(machine.requestShutdown(atOnce: false, now(1)).isEmpty)
        guard case .roundTrip(let batch, 0, _) = machine.step(now(1)) else { return #expect(Bool(false), "at once") }
        #expect(batch.map(\.execution.id) == ["2", "3"])
        #expect(batch.allSatisfy { $0.outcome == .unfinished(begun: false) })
        for completion in batch { machine.outcomeRecorded(completion.execution, now(2)) }
        #expect(machine.handlerReturned(jobs[0], .success(nil), now(3)).next == nil)
        guard case .roundTrip(let last, 0, _) = machine.step(now(3)) else { return #expect(Bool(false), "at once") }
        #expect(last[0].outcome == .success(nil))
        machine.outcomeRecorded(jobs[0], now(4))
        guard case .end = machine.step(now(4)) else { return #expect(Bool(false), "all is done") }
        // Jobs of a take that was in flight are returned as well.
        machine.add([try execution("4")], now(5))
        #expect(machine.start(now(5)).started.isEmpty)
        #expect(isRoundTrip(machine.step(now(5)), completing: 1, taking: 0))
    }

    @Test func onlyTheFirstInterruptionCounts() throws {
        var machine = machine(2)
        let jobs = [try execution("1", timeout: "1"), try execution("2")]
        machine.add(jobs, now(0))
        _ = machine.start(now(0))
        #expect(machine.nextDeadline == now(1000))
        guard case .interruption(let late, .timedOut)? = machine.due(now(1000)).first else {
            return #expect(Bool(false), "its time is over")
        }
        #expect(late === jobs[0] && machine.nextDeadline == now(15_000))
        #expect(machine.interrupt(late, .timedOut, now(1000))?.runner != nil)
        #expect(machine.interrupt(late, .leaseLost, now(1001)) == nil)
        #expect(machine.due(now(1002)).isEmpty)
        // The failure is recorded while the handler still runs. Its own outcome is ignored.
        guard case .roundTrip(let batch, _, _) = machine.step(now(1002)) else {
            return #expect(Bool(false), "it failed")
        }
        guard case .failure = batch[0].outcome else { return #expect(Bool(false), "it failed") }
        machine.outcomeRecorded(late, now(1003))
        #expect(machine.running.count == 2 && machine.renewable.map(\.id) == ["2"])
        #expect(machine.handlerReturned(late, .success(nil), now(2000)).next == nil)
        #expect(machine.completions[0].isEmpty && machine.entries.keys.sorted() == ["2"])
    }

    @Test func aHandlerThatDoesNotStopIsAbandonedAndHoldsItsSlot() throws {
        var machine = machine(1) { $0.unwinding = .milliseconds(50) }
        let job = try execution("1")
        machine.add([job], now(0))
        _ = machine.start(now(0))
        #expect(machine.requestShutdown(atOnce: true, now(1)).map(\.id) == ["1"])
        _ = machine.interrupt(job, .stopping, now(1))
        #expect(machine.nextDeadline == now(51))
        guard case .abandonment? = machine.due(now(51)).first else {
            return #expect(Bool(false), "the handler had enough time")
        }
        machine.abandon(job, now(51))
        guard case .roundTrip(let batch, 0, _) = machine.step(now(51)) else {
            return #expect(Bool(false), "it is returned")
        }
        #expect(batch[0].outcome == .unfinished(begun: true))
        machine.outcomeRecorded(job, now(52))
        guard case .wait = machine.step(now(52)) else { return #expect(Bool(false), "the handler still runs") }
        _ = machine.handlerReturned(job, .success(nil), now(60))
        guard case .end = machine.step(now(60)) else { return #expect(Bool(false), "all is done") }
    }

    @Test func prefetchedJobsBehindSlowOnesAreReturned() throws {
        var machine = machine(1)
        machine.add([try execution("1"), try execution("2")], now(0))
        _ = machine.start(now(0))
        machine.returnStalled(now(900))
        #expect(machine.completions[0].isEmpty)
        machine.returnStalled(now(1001))
        #expect(machine.completions[0].map(\.outcome) == [.unfinished(begun: false)])
        #expect(machine.prefetch.count == 0)
    }

    /// After the process was frozen, prefetched jobs may run elsewhere. The worker reports and drops each of them once.
    @Test func aPrefetchedJobDoesNotStartAfterItsLease() throws {
        var machine = machine(1)
        let jobs = try (1...3).map { try execution("\($0)") }
        machine.add(jobs, now(0))
        #expect(machine.start(now(0)).started.map(\.1.id) == ["1"])
        let end = machine.handlerReturned(jobs[0], .success(nil), now(15_000))
        #expect(end.next == nil && end.wakesLoop)
        let events = jobs.map { WorkerEvent.taken($0.info) } + [jobs[1], jobs[2]].map { .leaseLost($0.info) }
        #expect(machine.takePendingEvents() == events && machine.takePendingEvents().isEmpty)
        #expect(machine.completions[0].map(\.isReported) == [false, true, true])
        #expect(machine.completions[0].dropFirst().allSatisfy { $0.outcome == .unfinished(begun: false) })
        // The same is true for a take whose reply was read late.
        machine.add([try execution("4")], now(15_000))
        #expect(machine.start(now(15_000)).started.isEmpty && machine.takePendingEvents().count == 2)
        let fresh = try execution("5", sentAt: 14_000)
        machine.add([fresh], now(15_000))
        #expect(machine.start(now(15_000)).started.map(\.1.id) == ["5"])
        // If a lease ends while its handler runs, that is reported immediately, and not again with the outcome.
        #expect(machine.interrupt(fresh, .leaseExpired, now(29_000))?.event == .leaseLost(fresh.info))
        _ = machine.handlerReturned(fresh, .success(nil), now(29_001))
        #expect(machine.completions[0].last?.isReported == true)
    }

    /// The worker can be busy when the server runs such a take. Then a prefetched job would have to wait.
    @Test func aDelayedTakePrefetchesNothing() {
        var machine = machine(4)
        machine.prefetch.handlerRan(for: .microseconds(1))
        machine.prefetch.roundTripTook(.milliseconds(1), completed: 100, concurrency: 4)
        #expect(machine.prefetch.count > 0 && machine.maximumDelayedTake == 4)
    }

    /// Several delayed takes may each bring the last job.
    @Test func jobsBeyondTheMaximumAreReturned() throws {
        var machine = machine(4) { $0.maximumJobs = 1 }
        #expect(machine.maximumDelayedTake == 1)
        let (first, second) = (try execution("1"), try execution("2"))
        machine.add([first], now(0))
        machine.add([second], now(0))
        #expect(machine.maximumDelayedTake == 0 && machine.takenCount == 1)
        #expect(machine.start(now(0)).started.map(\.1.id) == ["1"])
        #expect(machine.completions[0].map(\.outcome) == [.unfinished(begun: false)])
    }

    @Test func itEndsAfterItsJobsAndAfterItsIdleTime() throws {
        var counted = machine(4) { $0.maximumJobs = 1 }
        #expect(isRoundTrip(counted.step(now(0)), completing: 0, taking: 1))
        let job = try execution("1")
        counted.add([job], now(0))
        _ = counted.start(now(0))
        guard case .wait = counted.step(now(0)) else { return #expect(Bool(false), "no second one") }
        _ = counted.handlerReturned(job, .success(nil), now(1))
        #expect(isRoundTrip(counted.step(now(1)), completing: 1, taking: 0))
        counted.outcomeRecorded(job, now(2))
        guard case .end = counted.step(now(2)) else { return #expect(Bool(false), "it has had its jobs") }

        var idle = machine(4) { $0.maximumIdle = .seconds(2) }
        idle.turns.foundEmpty(0)
        guard case .wait(let end) = idle.step(now(100)) else { return #expect(Bool(false), "it waits") }
        #expect(end == now(2000))
        guard case .end = idle.step(now(2000)) else { return #expect(Bool(false), "it has been idle") }

        // It must look at its queues once before it ends.
        var hasty = machine(4) { $0.maximumIdle = .zero }
        #expect(isRoundTrip(hasty.step(now(0)), completing: 0, taking: 4))
        hasty.turns.foundEmpty(0)
        guard case .end = hasty.step(now(0)) else { return #expect(Bool(false), "nothing was there") }
    }

    @Test func slowJobsPrefetchNothingAndFastOnesABoundedNumber() {
        var slow = Prefetch()
        slow.handlerRan(for: .seconds(10))
        slow.roundTripTook(.milliseconds(1), completed: 4, concurrency: 4)
        #expect(slow.count == 0)
        var fast = Prefetch()
        for _ in 0..<100 {
            fast.handlerRan(for: .microseconds(10))
            fast.roundTripTook(.milliseconds(1), completed: 4 + fast.count, concurrency: 4)
        }
        #expect((200...Prefetch.maximum).contains(fast.count), "4 slots begin 400 jobs of 10 us in a millisecond")
        // A frozen machine must not lead to a large prefetch.
        fast.roundTripTook(.seconds(60), completed: 3, concurrency: 4)
        #expect(fast.count == 6)
    }

    @Test func ordersOfQueues() throws {
        let runtime = LiveRuntime()
        let queues = try ["a", "b", "c"].map { try QueueName($0) }
        func first(_ order: QueueOrder, _ count: Int) -> [String] {
            var rotation = QueueRotation(queues, order)
            return (0..<count).map { _ in
                let next = rotation.next(runtime)
                #expect(Set(next) == Set(queues))
                return next[0].text
            }
        }
        #expect(first(.strict, 3) == ["a", "a", "a"])
        #expect(first(.roundRobin, 4) == ["a", "b", "c", "a"])
        #expect(Set(first(.random, 200)) == ["a", "b", "c"])
        let weighted = first(.weighted([1000, 1, 1]), 500)
        #expect(weighted.filter { $0 == "a" }.count > 400)
    }

    @Test func aKillReturnsAJobThatHasNotStarted() throws {
        var machine = machine(1)
        let jobs = try (1...2).map { try execution("\($0)") }
        machine.add(jobs, now(0))
        _ = machine.start(now(0))
        _ = machine.interrupt(jobs[1], .killed, now(1))
        guard case .roundTrip(let batch, _, _) = machine.step(now(100)) else {
            return #expect(Bool(false), "it is sent")
        }
        #expect(batch.map(\.outcome) == [.unfinished(begun: false)])
    }

    @Test func costlyOutcomesGoInSmallerBatchesAndDoNotPileUp() throws {
        var machine = machine(256)
        for index in 0..<200 {
            machine.complete(try execution("\(index)"), .failure(reason: "no", retry: .policy), since: now(0), now(1))
        }
        #expect(isRoundTrip(machine.step(now(5)), completing: 64, taking: 64))
    }
}
