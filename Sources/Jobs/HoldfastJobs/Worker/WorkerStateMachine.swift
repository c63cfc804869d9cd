import DequeModule
import HoldfastRuntime

/// Decides what a worker does next: which jobs it starts, when it talks to the server, and when it ends.
///
/// A value without side effects: ``Worker`` asks it, does what it says, and reports what happened. The life of an
/// execution: it is added (the server has claimed the job for this worker), started (a handler runs), its handler
/// returns, and its outcome is recorded. Then it is removed.
struct WorkerStateMachine {
    enum Phase { case working, draining, stopping }

    enum Step {
        /// Record these outcomes and take up to this many jobs, in one round trip to a partition.
        case roundTrip([Completion], take: Int, partition: Int)
        /// Nothing to do until something happens, or until this time.
        case wait(until: Instant?)
        case end
    }

    struct Entry {
        enum Handler {
            case notStarted
            case running(HandlerRunner, since: Instant)
            case returned
        }

        enum Recording { case none, pending, done }

        let execution: Execution
        var handler = Handler.notStarted
        var recording = Recording.none
        var interruption: Execution.Interruption?
        /// When the worker stops waiting for a handler that was told to stop.
        var abandonAt: Instant?
        var needsRenewal = true

        var isUnstarted: Bool { if case .notStarted = handler { recording == .none } else { false } }
    }

    /// The part of the configuration that decides the next step.
    struct Limits {
        var concurrency: Int
        var burst = false
        var maximumJobs: Int?
        var maximumIdle: Duration?
        var unwinding: Duration = .seconds(2)
    }

    let limits: Limits
    var phase = Phase.working
    /// The handlers that only wait, and so occupy no slot.
    var waitingCount: Int = 0
    /// Why the worker starts no job for now.
    var obstacle: String?
    var prefetch = Prefetch()
    var entries: [String: Entry] = [:]
    /// Taken but not started, in the order in which they were taken.
    var prefetched = Deque<Execution>()
    /// The outcomes that are not sent yet, for each partition.
    var completions: [Deque<Completion>]
    var turns: PartitionTurns
    /// Whether outcomes went to another partition than the next take, which then replaces their jobs.
    private var isRefillDue: Bool = false
    /// Whether jobs have ended since a burst last looked at all partitions. They may have enqueued others anywhere.
    private var isLastLookDue: Bool = false
    private var recordedSinceTake: Int = 0
    var runningCount = 0
    var takenCount = 0
    var idleSince: Instant
    /// Events that observers have not seen yet.
    var pendingEvents: [WorkerEvent] = []
    /// Executions that were deleted or stopped, and whose handlers have returned.
    var revoked: [Execution] = []
    /// The earliest deadline that the worker's timer knows of.
    var nextDeadline: Instant?

    init(_ limits: Limits, partitions: Int = 1, now: Instant) {
        self.limits = limits
        completions = Array(repeating: [], count: partitions)
        turns = PartitionTurns(partitions)
        idleSince = now
    }

    /// Outcomes in one round trip. Bounds how long one script blocks the server.
    static let maximumBatch = 256
    /// Bytes of the outcomes in one round trip. A single outcome may exceed it.
    static let maximumBatchBytes = 2 << 20
    /// How long an outcome waits for others to share its round trip, while all slots are busy.
    static let linger: Duration = .milliseconds(1)
    /// The age at which an execution's lease is renewed for the first time. Most jobs end before it, and then RQ's
    /// records of the execution are never written.
    static let firstRenewalAge: Duration = .milliseconds(200)
    /// How long a prefetched job may wait for a free slot before it is returned to its queue.
    static let maximumPrefetchWait: Duration = .seconds(1)

    var isIdle: Bool { runningCount == 0 }

    /// How many handlers may run at once.
    var slots: Int { limits.concurrency + waitingCount }

    var renewable: [Execution] {
        entries.values.filter { $0.needsRenewal && $0.recording != .done }.map(\.execution)
    }

    /// The executions whose lease should be renewed now: those with less than two thirds of it left, and those that
    /// reached ``firstRenewalAge``. RQ's tools see an execution from its first renewal on.
    func renewable(_ now: Instant, lease: Duration) -> [Execution] {
        renewable.filter { execution in
            execution.lease.deadline < now.advanced(by: lease * 2 / 3)
                || (!execution.lease.isRenewed && execution.arrivedAt.advanced(by: Self.firstRenewalAge) <= now)
        }
    }

    /// The executions whose handler has not returned, or has not been called yet.
    var running: [Execution] {
        entries.values.compactMap { if case .returned = $0.handler { nil } else { $0.execution } }
    }

    // MARK: - The next step

    /// The checks take constant time, because a worker may have thousands of executions.
    private func assertInvariants() {
        assert(runningCount >= 0 && runningCount + prefetched.count <= entries.count, "each execution has an entry")
        assert(takenCount <= limits.maximumJobs ?? .max, "a worker takes no more jobs than it may")
        assert(phase == .working || prefetched.isEmpty, "a worker that ends has returned its prefetched jobs")
    }

    mutating func step(_ now: Instant) -> Step {
        assertInvariants()
        if limits.burst, isLastLookDue, entries.isEmpty, turns.areAllEmpty {
            isLastLookDue = false
            for partition in completions.indices { turns.expectJobs(in: partition) }
        }
        if entries.isEmpty && isOver(now) { return turns.isAnyUnderWay ? .wait(until: nil) : .end }
        if let taker = turns.taker(now), completions[taker].isEmpty, wanted > 0, hasFreeSlot || isRefillDue {
            return roundTrip([], take: wanted, to: taker, now)
        }
        var deadline: Instant? = idleEnd ?? turns.endOfPatience(after: now)
        for partition in completions.indices where !turns.isUnderWay(partition) {
            guard let first = completions[partition].first else { continue }
            if isUrgent(completions[partition], now) { return record(in: partition, now) }
            let due: Instant = first.endedAt.advanced(by: Self.linger)
            deadline = min(deadline ?? due, due)
        }
        return .wait(until: deadline)
    }

    private mutating func record(in partition: Int, _ now: Instant) -> Step {
        let batch: [Completion] = nextBatch(of: completions[partition])
        completions[partition].removeFirst(batch.count)
        // An outcome can fill an empty queue, with a retry or a dependent job.
        turns.expectJobs(in: partition)
        isLastLookDue = completions.count > 1
        guard turns.taker(now) == partition else {
            isRefillDue = true
            return roundTrip(batch, take: 0, to: partition, now)
        }
        // Taking more than is recorded would let the outcomes pile up.
        let count: Int = completions[partition].isEmpty ? wanted : min(wanted, batch.count)
        return roundTrip(batch, take: count, to: partition, now)
    }

    private mutating func roundTrip(_ batch: [Completion], take: Int, to partition: Int, _ now: Instant) -> Step {
        assert(take == 0 || phase == .working, "a worker that ends takes no job")
        assert(batch.count <= Self.maximumBatch, "a round trip has a bounded number of outcomes")
        if take > 0 { isRefillDue = false }
        turns.roundTripBegan(in: partition, takes: take > 0, now)
        return .roundTrip(batch, take: take, partition: partition)
    }

    /// Adjusts the prefetch. With several partitions, the outcomes between two takes travel in several round trips.
    mutating func roundTripTook(_ span: Duration, completed: Int, hasTaken: Bool) {
        recordedSinceTake += completed
        guard hasTaken || completions.count == 1 else { return }
        prefetch.roundTripTook(span, completed: recordedSinceTake, concurrency: limits.concurrency)
        recordedSinceTake = 0
    }

    private func nextBatch(of completions: Deque<Completion>) -> [Completion] {
        var bytes = 0
        var work: Int = 0
        var batch: [Completion] = []
        for completion in completions {
            // Retries, callbacks, webhooks and limits cost the server about four times as much as a plain success.
            if case .success = completion.outcome, !completion.execution.keep.isEmpty { work += 1 } else { work += 4 }
            bytes += completion.outcome.bytes
            if work > Self.maximumBatch || bytes > Self.maximumBatchBytes, !batch.isEmpty { break }
            batch.append(completion)
        }
        return batch
    }

    private func isOver(_ now: Instant) -> Bool {
        if phase != .working || takenCount == limits.maximumJobs { return true }
        if limits.burst && turns.areAllEmpty { return true }
        return idleEnd.map { $0 <= now } ?? false
    }

    private var idleEnd: Instant? {
        // A worker is idle only after it has looked at its queues and found nothing.
        guard entries.isEmpty, turns.areAllEmpty, let span = limits.maximumIdle else { return nil }
        return idleSince.advanced(by: span)
    }

    var hasFreeSlot: Bool { runningCount + prefetched.count < slots }

    private var wanted: Int { allowed(slots + prefetch.count - runningCount - prefetched.count) }

    /// How many jobs a take may bring that the server runs later, when a queue gets a job. The worker may be busy by
    /// then, so the server counts the worker's executions itself, up to ``slots``, and prefetches none.
    var maximumDelayedTake: Int { allowed(slots) }

    private func allowed(_ room: Int) -> Int {
        guard phase == .working, obstacle == nil else { return 0 }
        return max(0, min(room, limits.maximumJobs.map { $0 - takenCount } ?? .max, Self.maximumBatch))
    }

    /// Whether outcomes should be sent now: the worker has nothing else to do meanwhile, or they are many or old.
    private func isUrgent(_ completions: Deque<Completion>, _ now: Instant) -> Bool {
        if completions.count >= Self.maximumBatch / 2 || phase != .working { return true }
        if prefetched.isEmpty && runningCount < slots { return true }
        return completions[0].endedAt.advanced(by: Self.linger) <= now
    }
}
