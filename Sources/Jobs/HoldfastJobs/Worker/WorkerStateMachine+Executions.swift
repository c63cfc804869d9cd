import DequeModule
import HoldfastRuntime

extension WorkerStateMachine {
    /// Adds executions that a take has brought.
    mutating func add(_ executions: [Execution], _ now: Instant) {
        for execution in executions {
            entries[execution.id] = Entry(execution: execution)
            pendingEvents.append(.taken(execution.info))
            if takenCount == limits.maximumJobs {
                // Several takes were in flight, and each of them could have brought the last jobs.
                returnUnstarted(execution, now)
            } else {
                takenCount += 1
                if execution.lease.deadline > now { prefetched.append(execution) } else { expire(execution, now) }
            }
        }
        // A shutdown was requested while the take was in flight.
        if phase != .working { returnPrefetched(now) }
    }

    /// Starts as many jobs as there are free slots, each with a runner of its own.
    /// - Returns: what to run, and whether the worker's timer must fire earlier than planned.
    mutating func start(_ now: Instant) -> (started: [(HandlerRunner, Execution)], isDeadlineEarlier: Bool) {
        var started: [(HandlerRunner, Execution)] = []
        var isDeadlineEarlier = false
        while runningCount < slots, phase == .working, obstacle == nil, let execution = nextPrefetched(now) {
            let runner = HandlerRunner()
            isDeadlineEarlier = start(execution, on: runner, now) || isDeadlineEarlier
            started.append((runner, execution))
        }
        return (started, isDeadlineEarlier)
    }

    private mutating func start(_ execution: Execution, on runner: HandlerRunner, _ now: Instant) -> Bool {
        assert(entries[execution.id]?.isUnstarted == true, "an execution starts once, and only without an outcome")
        update(execution) { $0.handler = .running(runner, since: now) }
        runningCount += 1
        let lease = execution.lease.deadline
        return addDeadline(execution.timeout.map { min(lease, now.advanced(by: $0)) } ?? lease)
    }

    /// The next prefetched job whose lease is still valid. After this process was frozen the leases of prefetched jobs
    /// may have expired, and other workers may run those jobs.
    private mutating func nextPrefetched(_ now: Instant) -> Execution? {
        while let execution = prefetched.popFirst() {
            if execution.lease.deadline > now { return execution }
            expire(execution, now)
        }
        return nil
    }

    private mutating func expire(_ execution: Execution, _ now: Instant) {
        if let event = interrupt(execution, .leaseExpired, now)?.event { pendingEvents.append(event) }
    }

    mutating func takePendingEvents() -> [WorkerEvent] {
        defer { pendingEvents = [] }
        return pendingEvents
    }

    mutating func takeRevoked() -> [Execution] {
        defer { revoked = [] }
        return revoked
    }

    /// A handler has returned.
    /// - Returns: what its runner does next (nil ends the runner), whether to wake the worker's loop, and whether its
    ///   timer must fire earlier than planned.
    mutating func handlerReturned(
        _ execution: Execution, _ outcome: Outcome, _ now: Instant
    ) -> (next: Execution?, wakesLoop: Bool, isDeadlineEarlier: Bool) {
        guard let entry = entries[execution.id], case .running(let runner, let since) = entry.handler else {
            preconditionFailure("a handler returns once, after it was started")
        }
        runningCount -= 1
        update(execution) { $0.handler = .returned }
        prefetch.handlerRan(for: since.duration(to: now))
        switch entry.interruption {
        case nil:
            complete(execution, outcome, since: since, now)
        case .leaseLost, .stopped: removeRevoked(execution, now)
        case .leaseExpired, .stopping, .timedOut, .killed:
            if entry.recording == .none { complete(execution, .unfinished(begun: true), since: since, now) }
            if entry.recording == .done { remove(execution, now) }
        }
        guard entry.interruption == nil, phase == .working, let next = nextPrefetched(now) else {
            return (nil, true, false)
        }
        let isDeadlineEarlier = start(next, on: runner, now)
        return (next, isLoopNeeded(completions[execution.partition].count) || !pendingEvents.isEmpty, isDeadlineEarlier)
    }

    /// Whether the outcome that was just added needs the worker's loop.
    private func isLoopNeeded(_ unsent: Int) -> Bool {
        unsent == 1 || unsent == Self.maximumBatch / 2 || prefetched.isEmpty
    }

    /// Adds an outcome that is to be recorded.
    mutating func complete(_ execution: Execution, _ outcome: Outcome, since: Instant, _ now: Instant) {
        assert(entries[execution.id].map { $0.recording == .none } ?? true, "an execution has one outcome")
        update(execution) { $0.recording = .pending }
        completions[execution.partition].append(
            Completion(
                execution: execution, outcome: outcome, begunAt: execution.serverTime(at: since),
                span: since.duration(to: now), endedAt: now,
                isReported: entries[execution.id]?.interruption == .leaseExpired))
    }

    /// Outcomes without an answer are sent again, before the others.
    mutating func resend(_ batch: [Completion]) {
        if let first = batch.first { completions[first.execution.partition].prepend(contentsOf: batch) }
    }

    /// The server has answered an outcome, or the worker has dropped it.
    mutating func outcomeRecorded(_ execution: Execution, _ now: Instant) {
        guard let entry = entries[execution.id] else { return }
        guard case .running = entry.handler else { return remove(execution, now) }
        update(execution) { ($0.recording, $0.needsRenewal) = (.done, false) }
    }

    /// For the path of every job: `entries[id]?.field = …` allocates three times.
    private mutating func update(_ execution: Execution, _ change: (inout Entry) -> Void) {
        guard var entry = entries[execution.id] else { return }
        change(&entry)
        entries.updateValue(entry, forKey: execution.id)
    }

    mutating func removeRevoked(_ execution: Execution, _ now: Instant) {
        revoked.append(execution)
        remove(execution, now)
    }

    private mutating func remove(_ execution: Execution, _ now: Instant) {
        entries.removeValue(forKey: execution.id)
        if entries.isEmpty { idleSince = now }
    }

    // MARK: - Returning jobs that were not started

    /// Returns the prefetched jobs to their queues if they wait too long behind slow ones.
    mutating func returnStalled(_ now: Instant) {
        guard let oldest = prefetched.first, oldest.arrivedAt.advanced(by: Self.maximumPrefetchWait) < now else {
            return
        }
        prefetch.reset()
        returnPrefetched(now)
    }

    mutating func returnPrefetched(_ now: Instant) {
        while let execution = nextPrefetched(now) { returnUnstarted(execution, now) }
    }

    private mutating func returnUnstarted(_ execution: Execution, _ now: Instant) {
        entries[execution.id]?.handler = .returned
        complete(execution, .unfinished(begun: false), since: now, now)
    }
}
