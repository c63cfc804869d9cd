import HoldfastRuntime

/// Runs the attempts of a position side by side, and decides when the run gives up its worker.
extension CallExecutor {
    /// Why ``execute(_:)`` has returned.
    enum Progress: Sendable, Hashable {
        /// All calls have ended, one has an unknown outcome that ends the run, or the code has stopped.
        case ended
        case cancelled(String)
        case timeUp
        case left(RunExit)
    }

    private enum Signal: Sendable {
        case checked(Int, Result<WriteCheck.Verdict, RunError>)
        case ended(AttemptEnd)
        case lookedUp(LookUpEnd)
        case timer
        case news
        case stop
    }

    /// A workflow keeps its worker during a pause of this length, because another one would replay all its steps.
    var shortWait: Duration { runtime.pauseOnWorker(usually: .seconds(1)) }
    private static var pollInterval: Duration { .milliseconds(100) }

    /// Makes the calls of the table's last position, until they have ended or the run cannot go on here.
    mutating func execute(_ source: inout some CallSource<State>) async throws(RunError) -> Progress {
        await host.locks.endTurn(before: state.calls.steps.count)
        code = CodeStatus()
        isSlotWanted = false
        while true {
            if hasCodeLeft {
                try await commit()
                return .left(.interrupted)
            }
            if state.calls.open == 0 { return .ended }
            if let reason = state.calls.cancellation { return .cancelled(reason) }
            if state.calls.fatal != nil || code.isStopped { return .ended }
            if runtime.now >= deadline { return .timeUp }
            if isLeaving {
                try await commit()
                if state.calls.cancellation == nil { return .left(.interrupted) }
                continue
            }
            try await makeCalls(&source)
            if state.calls.open == 0 || mustStop { continue }
            try await returnReservations()
            source.prepareWait(&self)
            // A kept execution would return by its lane, ahead of the runs that wait.
            if yieldsSlot(source.orders) { journal.keeper = nil }
            try await commit()
            if state.calls.open == 0 || mustStop { continue }
            let waits: OpenWaits = state.calls.waits
            let due: WallTime? = [waits.due, code.due].compactMap(\.self).min()
            let event = RunEvent.waiting(waits.reason, isOutage: false)
            if try await suspend(event, until: due, after: polled.wakes, parking: parking(source.orders)) {
                return .left(.waiting)
            }
        }
    }

    /// Whether no attempt may begin.
    var mustStop: Bool {
        state.calls.cancellation != nil || state.calls.fatal != nil || code.isStopped || isLeaving
            || runtime.now >= deadline
    }

    /// Whether the run keeps its worker although no attempt runs.
    private var mustStay: Bool {
        guard state.calls.open > 0, !mustStop else { return false }
        return !code.isIdle || code.due.map { $0 <= runtime.wallTime.advanced(by: shortWait) } == true
    }

    /// Makes all attempts that can begin, and returns when they have ended.
    private mutating func makeCalls(_ source: inout some CallSource<State>) async throws(RunError) {
        let failure: RunError? = await withTaskGroup(of: Signal.self) { group in
            defer { group.cancelAll() }
            var running: Set<Int> = []
            // The calls that have passed their check, and hold their locks.
            var passed: [Int: CallAccess] = [:]
            var agenda: CallAgenda = CallAgenda()
            var timer: Instant?
            var (isListening, isWatching): (Bool, Bool) = (false, false)
            do throws(RunError) {
                while true {
                    try await returnReservations()
                    await narrowPolls(&agenda)
                    let choice: Choice = try await choose(from: source, running, &agenda)
                    let (prepared, checks): ([AgentLoop.PlannedCall], [(index: Int, check: WriteCheck)]) =
                        await prepare(choice.attempts, source.orders, &passed)
                    for index in choice.lookUps {
                        running.insert(index)
                        let work: @Sendable () async -> LookUpEnd = lookUpWork(index, source.orders[index])
                        group.addTask { [caller = source.orders[index].caller] in .lookedUp(await caller.run(work)) }
                    }
                    for (index, check) in checks {
                        running.insert(index)
                        group.addTask {
                            do throws(RunError) { return .checked(index, .success(try await check.run())) } catch {
                                return .checked(index, .failure(error))
                            }
                        }
                    }
                    guard let attempts = try await passControls(prepared, source.orders, &passed) else { continue }
                    if !attempts.isEmpty, try await !announce(attempts, source.orders) { continue }
                    for attempt in attempts {
                        let index: Int = attempt.context.index
                        running.insert(index)
                        passed[index] = nil
                        let work: @Sendable () async -> AttemptEnd = work(of: attempt, source.orders[index])
                        group.addTask { [caller = source.orders[index].caller] in .ended(await caller.run(work)) }
                    }
                    let open: Int = state.calls.open
                    code = try await source.exchange(with: &self)
                    if code.firstChange != nil || state.calls.open != open {
                        agenda.first = code.firstChange ?? .max
                        await drop(&running, source.orders)
                        continue
                    }
                    if state.calls.cancellation != nil { await drop(&running, source.orders) }
                    if !running.isEmpty, !hasCodeLeft {
                        hasCodeLeft = source.unwindBlockedCode(state.calls, running: running)
                    }
                    // The last outcome is written together with the next event, which saves a round trip.
                    if running.isEmpty, !mustStay, choice.retry == nil || yieldsSlot(source.orders) { return nil }
                    if journal.hasPending, writeTime <= runtime.now {
                        try await commit()
                        continue
                    }
                    let next: Instant? = nextLook(
                        &agenda, choice.retry, isIndependent: source.isIndependent, running.count)
                    if let next, timer.map({ next < $0 }) ?? true {
                        timer = next
                        group.addTask { [runtime] in
                            try? await runtime.sleep(until: next)
                            return .timer
                        }
                    }
                    if let news = source.news, !isListening, !Task.isCancelled {
                        isListening = true
                        group.addTask {
                            await news.wait()
                            return .news
                        }
                    }
                    // A request to stop is news too, so most steps need no task for it.
                    if !isWatching, !isListening || host.stop.isRequested {
                        isWatching = true
                        group.addTask { [stop = host.stop] in
                            await stop.wait()
                            return .stop
                        }
                    }
                    switch await group.next() {
                    case .stop?: if host.stop.isRequested { apply((try? await journal.poll()) ?? []) }
                    case .checked(let index, let verdict)?:
                        guard running.remove(index) != nil else { break }
                        passed[index] = try await apply(try verdict.get(), index, source.orders[index])
                    case .ended(let end)?:
                        guard running.remove(end.attempt.context.index) != nil else { break }
                        recordWithdrawal(before: end, by: source)
                        try await ended(end, source.orders[end.attempt.context.index])
                        // After a failure, the run's next result, wait or end does this.
                        if case .succeeded = end.outcome { try? await unpark() }
                    case .lookedUp(let end)?:
                        running.remove(end.index)
                        try await lookedUp(end, source.orders[end.index])
                    case .news?: isListening = false
                    case .timer?, nil:
                        timer = nil
                        if running.isEmpty, choice.retry != nil { isSlotWanted = await host.hasBacklog?() == true }
                        if Task.isCancelled { try await commit() } else { try await poll(&agenda) }
                    }
                }
            } catch {
                return error
            }
        }
        if let failure { throw failure }
    }

    /// An attempt may fail because the code has cancelled its step. Without that in the journal, repaired code would
    /// get the failure as the step's own.
    private mutating func recordWithdrawal(before end: AttemptEnd, by source: some CallSource<State>) {
        if case .succeeded = end.outcome { return }
        let place: CallPlace = state.calls.place(end.attempt.context.index)
        guard source.hasWithdrawal(at: place), !state.calls[place].isWithdrawn else { return }
        record(.withdrawn(place))
    }

    /// Gives up the pure attempts whose results nobody needs, because the code or the run is cancelled.
    private func drop(_ running: inout Set<Int>, _ orders: [CallOrder]) async {
        for index in running where orders[index].tool.effect == .pure {
            guard state.calls[index].isWithdrawn || state.calls.cancellation != nil else { continue }
            running.remove(index)
            await host.locks.release(state.calls.place(index))
        }
    }

    /// When the executor must look at its calls again, if nothing happens before.
    private func nextLook(
        _ agenda: inout CallAgenda, _ retry: Instant?, isIndependent: Bool, _ running: Int
    ) -> Instant? {
        var times: [Instant?] = [retry, journal.hasPending ? writeTime : nil]
        if !mustStop {
            // Nothing tells a worker of an answer, or of the end of a job or a child.
            if agenda.poll == nil, running == 0 || isIndependent && state.calls.open > running {
                agenda.poll = runtime.now.advanced(by: Self.pollInterval + .milliseconds(state.calls.open))
            }
            times += [
                agenda.poll, code.due.map(runtime.instant), isIndependent ? agenda.alarm.map(runtime.instant) : nil,
            ]
        }
        return times.compactMap(\.self).min()
    }

    private mutating func poll(_ agenda: inout CallAgenda) async throws(RunError) {
        guard let time = agenda.poll, time <= runtime.now else { return }
        agenda.poll = nil
        // The running attempts must not be given up for this. Their results wait for the store when they are written.
        guard let entries = try? await journal.poll() else { return }
        apply(entries)
        // The job that would wake the run may have no worker.
        for index in state.calls.openIndexes {
            guard case .deferred(.job) = state.calls[index].stage else { continue }
            polled.reset(state.calls.place(index))
            agenda.first = min(agenda.first, index)
        }
    }

    /// After a wake, makes only the calls due whose children have ended. Otherwise all calls are polled again.
    mutating func narrowPolls(_ agenda: inout CallAgenda) async {
        let wakes: Int = journal.wakes
        guard polled.wakes < wakes, polled.count > 1, state.calls.open > 1,
            let ended = try? await WakeCauses.children(of: run, wakes: (polled.wakes + 1)...wakes, in: store)
        else { return }
        let due: [CallPlace] = state.calls.openIndexes.compactMap { index in
            guard case .deferred(.run(let child)) = state.calls[index].stage, ended.contains(child) else { return nil }
            return state.calls.place(index)
        }
        polled.advance(to: wakes, resetting: due)
        agenda.first = 0
    }
}
