import HoldfastJobs
import HoldfastRuntime

/// Performs the actions of the ``ExecutorStateMachine``, and tells it their results. It decides nothing.
extension CallExecutor {
    private typealias Action = ExecutorStateMachine.Action
    private typealias Event = ExecutorStateMachine.Event

    /// Makes the calls of the table's last position, until they have ended or the run cannot go on here.
    mutating func execute(_ source: inout some CallSource<State>) async throws(RunError) -> ExecutorStateMachine.Outcome
    {
        await host.locks.endTurn(before: state.calls.steps.count)
        var action = nextAction(after: .began, &source)
        while true {
            if case .leave(let outcome) = action { return outcome }
            let last: Result<Action, RunError> = await withDiscardingTaskGroup { group in
                defer { group.cancelAll() }
                let tasks = CallTasks(signalling: news)
                do throws(RunError) {
                    while let event = try await perform(action, &source, tasks, &group) {
                        action = nextAction(after: event, &source)
                    }
                    return .success(action)
                } catch {
                    return .failure(error)
                }
            }
            if case .endTasks = try last.get() { action = nextAction(after: .done, &source) }
        }
    }

    private mutating func nextAction(after event: Event, _ source: inout some CallSource<State>) -> Action {
        var facts = ExecutorStateMachine.Facts(
            orders: source.orders, now: host.runtime.now, wallTime: host.runtime.wallTime)
        facts.width = source.width
        facts.isIndependent = source.isIndependent
        facts.hasAnswers = source.hasAnswers
        facts.deadline = deadline
        facts.writeTime = journal.hasPending ? writeTime : nil
        facts.wakes = journal.wakes
        facts.hasControls = !journal.controls.isEmpty
        facts.lastErrorType = lastErrorType
        facts.isStopping = host.isStopping()
        facts.isCutOff = Task.isCancelled
        facts.isCancellationAnnounced = host.stop.isRequested
        facts.skipsTime = testClock?.isSkipping == true
        return machine.receive(event, state.calls, facts)
    }

    /// - Returns: nil for an action that ends the task group.
    private mutating func perform(
        _ action: Action, _ source: inout some CallSource<State>, _ tasks: CallTasks, _ group: inout DiscardingTaskGroup
    ) async throws(RunError) -> Event? {
        switch action {
        case .returnReservations: try await returnReservations()
        case .readWakeCauses(let wakes):
            guard let ended = try? await WakeCauses.children(of: run, wakes: wakes, in: store) else { return .declined }
            return .foundEndedChildren(ended, wakes: wakes.upperBound)
        case .advance(let index):
            let order = source.orders[index]
            return .advanced(try await advance(index, order), names: names(of: index, order))
        case .record(let entry, let index): try await note(entry, index)
        case .release(let indexes): for index in indexes { await host.locks.release(state.calls.place(index)) }
        case .prepare(let candidates, let lookUps):
            return await prepare(candidates, lookUps, source.orders, tasks, &group)
        case .applyControls(let attempts): return try await applyControls(attempts, source.orders)
        case .recordStarts(let attempts): for entry in startEntries(of: attempts, source.orders) { record(entry) }
        case .commitStarts(let attempts):
            return try await commitStartsAndLock(attempts, source.orders) ? .done : .declined
        case .takeBack(let attempts):
            await releaseEarlyLocks(of: attempts)
            for context in attempts.map(\.context) {
                record(.deferred(state.calls.place(context.index), .until(runtime.wallTime), attempt: context.attempt))
            }
        case .markWitness(let attempts):
            guard witness != nil, try await !passWitness(attempts, source.orders) else { break }
            await releaseEarlyLocks(of: attempts)
            return .declined
        case .start(let attempts):
            for attempt in attempts {
                let index = attempt.context.index
                let work = work(of: attempt, source.orders[index])
                group.addTask { [caller = source.orders[index].caller] in
                    tasks.finish(index, .attempted(await caller.run(work)))
                }
            }
        case .exchange: return .exchanged(try await source.exchange(with: &self))
        case .unwindBlockedCode: return source.unwindBlockedCode(state.calls, machine.isRunning) ? .done : .declined
        case .commit: try await commit()
        case .readNews:
            // The running attempts must not be given up for this. Their results will wait for the store.
            guard let entries = try? await journal.poll() else { return .declined }
            apply(entries)
        case .wait(let end):
            guard let next = await tasks.next(until: end, timer) else { return .done }
            return .taskEnded(next.index, isConclusive: next.end.isConclusive)
        case .settle(let index): return try await settle(index, tasks.latest, source.orders[index], source)
        case .checkBacklog: return await host.hasBacklog?() == true ? .done : .declined
        case .prepareWait(let keepsExecution):
            try await returnReservations()
            source.prepareWait(&self, keepsExecution: keepsExecution)
            try await commit()
        case .suspend(let reason, let due, let wakes, let parking):
            let event = RunEvent.waiting(reason, isOutage: false)
            return try await suspend(event, until: due, after: wakes, parking: parking) ? .done : .declined
        case .endTasks, .leave: return nil
        }
        return .done
    }

    private func prepare(
        _ candidates: [ExecutorStateMachine.Candidate], _ lookUps: [Int], _ orders: [CallOrder], _ tasks: CallTasks,
        _ group: inout DiscardingTaskGroup
    ) async -> Event {
        for index in lookUps {
            let work = lookUpWork(index, orders[index])
            group.addTask { [caller = orders[index].caller] in tasks.finish(index, .lookedUp(await caller.run(work))) }
        }
        var attempts: [AgentLoop.PlannedCall] = []
        var checking: [Int] = []
        for candidate in candidates {
            let index = candidate.index
            if candidate.locks == nil, let check = check(of: index, orders[index]) {
                checking.append(index)
                group.addTask {
                    do throws(RunError) { tasks.finish(index, .checked(.success(try await check.run()))) } catch {
                        tasks.finish(index, .checked(.failure(error)))
                    }
                }
                continue
            }
            var attempt = attempt(index, orders[index], candidate.arguments)
            attempt.context.locking = candidate.locks
            if candidate.locks == nil { attempt.context.access = await access(of: index, orders[index]) }
            attempts.append(attempt)
        }
        return .prepared(attempts, checking: checking)
    }

    private mutating func settle(
        _ index: Int, _ result: CallTasks.End, _ order: CallOrder, _ source: some CallSource<State>
    ) async throws(RunError) -> Event {
        switch result {
        case .checked(let verdict):
            if let access = try await apply(try verdict.get(), index, order) { return .passedCheck(access) }
        case .attempted(let end):
            // An attempt may fail because the code has cancelled its step. Without that in the journal, repaired code
            // would get the failure as the step's own.
            let place = state.calls.place(index)
            if !end.outcome.isSuccess, source.hasWithdrawal(at: place) { recordWithdrawal(of: place) }
            try await ended(end, order)
            // After a failure, the run's next result, wait or end does this.
            if end.outcome.isSuccess, host.isParked { try? await unpark() }
        case .lookedUp(let end): try await lookedUp(end, order)
        }
        return .done
    }
}
