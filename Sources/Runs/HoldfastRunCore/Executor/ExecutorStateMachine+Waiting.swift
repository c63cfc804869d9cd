import HoldfastRuntime

/// The last part of a pass: it waits for the tasks and the code, or lets the run give up its worker.
extension ExecutorStateMachine {
    /// A workflow keeps its worker during a pause of this length, because another one would replay all its steps.
    static let longestPauseOfCode = Duration.seconds(1)
    /// The same between two attempts, if the code is not blocked meanwhile.
    static let longestPauseOfCall = Duration.seconds(5)
    private static let pollInterval = Duration.milliseconds(100)

    mutating func exchangeWithCode(retry: Instant?, _ calls: CallTable) -> Action {
        enter(.exchanging(open: calls.open, retry: retry), .exchange)
    }

    /// Drops the pure tasks whose results nobody needs, because their steps or the run are cancelled. An attempt with
    /// an effect always runs to its end.
    /// - Parameter hasChanged: Whether the exchange has added, ended or cancelled calls.
    mutating func react(hasChanged: Bool, retry: Instant?, _ calls: CallTable, _ facts: Facts) -> Action {
        guard hasChanged || calls.cancellation != nil else { return unwindBlockedCode(retry: retry, calls, facts) }
        let unwanted = active.keys.sorted().filter { index in
            isRunning(index) && facts.orders[index].tool.effect == .pure
                && (calls[index].isWithdrawn || calls.cancellation != nil)
        }
        for index in unwanted { active[index] = nil }
        guard hasChanged else { return enter(.dropping(retry: retry), .release(unwanted)) }
        agenda.first = code.firstChange ?? .max
        return unwanted.isEmpty ? beginPass(calls, facts) : enter(.restarting, .release(unwanted))
    }

    mutating func unwindBlockedCode(retry: Instant?, _ calls: CallTable, _ facts: Facts) -> Action {
        if active.isEmpty || hasCodeLeft { return wait(retry: retry, calls, facts) }
        return enter(.unwinding(retry: retry), .unwindBlockedCode)
    }

    mutating func wait(retry: Instant?, _ calls: CallTable, _ facts: Facts) -> Action {
        let mustStop = mustStop(calls, facts)
        // The last result is written together with the next event, which saves a round trip.
        if active.isEmpty, mustStop || !mustStay(retry: retry, calls, facts) { return enter(.endingTasks, .endTasks) }
        if let time = facts.writeTime, time <= facts.now || facts.isCutOff { return enter(.restarting, .commit) }
        if facts.isCancellationAnnounced, !agenda.hasReadCancellation {
            agenda.hasReadCancellation = true
            return enter(.restarting, .readNews)
        }
        var times = [facts.writeTime]
        if !mustStop {
            // Nothing tells a worker of a person's answer, or of the end of a job or a child.
            if agenda.poll == nil, active.isEmpty || facts.isIndependent && calls.open > active.count {
                agenda.poll = facts.now.advanced(by: Self.pollInterval + .milliseconds(calls.open))
            }
            let alarm = facts.isIndependent ? agenda.alarm : nil
            times += [retry, agenda.poll, code.due.map(facts.instant), alarm.map(facts.instant)]
        }
        let end = times.compactMap(\.self).min()
        return enter(.waiting(until: end, retry: retry), .wait(until: end))
    }

    mutating func settle(_ index: Int, isConclusive: Bool, _ calls: CallTable, _ facts: Facts) -> Action {
        // The task was dropped.
        guard let call = active[index], call.isRunning else { return pollIfDue(calls, facts) }
        guard facts.isCutOff, !isConclusive else { return enter(.settling(index), .settle(index)) }
        // A task that the worker has cut off says nothing. An attempt stays recorded as begun, and keeps its locks. The
        // next worker decides by its effect.
        active[index] = nil
        guard case .checking = call.activity else { return beginPass(calls, facts) }
        return enter(.restarting, .release([index]))
    }

    mutating func wake(from end: Instant?, retry: Instant?, _ calls: CallTable, _ facts: Facts) -> Action {
        guard isOnWorker, active.isEmpty, retry != nil, let end, end <= facts.now else {
            return pollIfDue(calls, facts)
        }
        return enter(.checkingBacklog, .checkBacklog)
    }

    mutating func pollIfDue(_ calls: CallTable, _ facts: Facts) -> Action {
        guard let time = agenda.poll, time <= facts.now, calls.open > 0, !facts.isCutOff else {
            return beginPass(calls, facts)
        }
        agenda.poll = nil
        return enter(.polling, .readNews)
    }

    /// The job that would wake the run for a job's result may have no worker.
    mutating func pollJobs(_ calls: CallTable) {
        for index in calls.openIndexes {
            guard case .deferred(.job) = calls[index].stage else { continue }
            polled.reset(calls.place(index))
            agenda.first = min(agenda.first, index)
        }
    }

    /// Whether the run keeps its worker although no task runs.
    private func mustStay(retry: Instant?, _ calls: CallTable, _ facts: Facts) -> Bool {
        let soon = facts.wallTime.advanced(by: facts.skipsTime ? .zero : Self.longestPauseOfCode)
        if calls.open > 0, !code.isIdle || code.due.map({ $0 <= soon }) == true { return true }
        return retry != nil && !yieldsSlot(calls, facts)
    }

    /// Whether the run gives up its worker even for a short pause between attempts.
    func yieldsSlot(_ calls: CallTable, _ facts: Facts) -> Bool {
        let isRetrying = calls.openIndexes.contains { if case .retrying = calls[$0].stage { true } else { false } }
        // A call that is ready waits for the rest of its answer, and no alarm would wake the run for that.
        guard isRetrying, !calls.isInsideBlock(facts.orders), schedule.nextPass(calls, now: facts.now) == nil else {
            return false
        }
        return isSlotWanted || parking(calls, facts)?.probe != nil
    }

    /// Nil if the run meets no obstacle.
    func parking(_ calls: CallTable, _ facts: Facts) -> Parking? {
        var parking = calls.parking(
            facts.orders, codeDue: code.dueBesideOutage, errorType: facts.lastErrorType, now: facts.wallTime)
        // The run's group must not depend on a run that no other process can execute.
        if !isOnWorker { parking?.probe = nil }
        return parking
    }
}

extension CallTable {
    /// Whether the code holds a lock, a transaction or a thread around an open call.
    package func isInsideBlock(_ orders: [CallOrder]) -> Bool {
        openIndexes.contains { $0 < orders.count && orders[$0].isInsideBlock }
    }
}
