import HoldfastJobs
import HoldfastLocks
import HoldfastRedis
import Logging
import HoldfastRuntime
import Synchronization

extension AgentRuns.Service {
    /// A caller has asked for a run that belongs to other code of the same name.
    private struct OtherCode: Error { let refusal: String }

    /// - Parameter opening: The run, if the caller has just read it.
    /// - Throws: `HandBack` if the owner stops, and `RetryLater`.
    func execute(
        _ run: String, in store: RunStore, _ owner: LeaseHolder,
        _ opening: (record: RunRecord, entries: [RunEntry])? = nil
    ) async throws -> RunExit {
        do {
            try await store.checkServer()
            return try await proceed(with: run, in: store, owner, opening)
        } catch RunError.store(let error) {
            if Task.isCancelled { throw CancellationError() }
            // A caller that executes its own run would otherwise wait for an operator without knowing it.
            if owner.job == nil, error.source != .server, !error.isPassing { throw RunError.store(error) }
            ServerWaits.note(error, store.client.runtime)
            // If the job failed, no worker would continue the run. So the job is retried: when the store works again,
            // any worker can continue from the journal.
            throw RetryLater(after: .seconds(1), maximum: .max, "\(error)")
        }
    }

    private func proceed(
        with run: String, in store: RunStore, _ owner: LeaseHolder, _ opening: (record: RunRecord, entries: [RunEntry])?
    ) async throws -> RunExit {
        if let exit = try await resume(run, in: store, owner) { return exit }
        var known: (record: RunRecord, entries: [RunEntry])? = opening
        while true {
            if known == nil { known = try await read(run, in: store) }
            guard let (record, entries) = known.take() else { return .interrupted }
            guard case .created(var request)? = entries.first?.event else {
                throw RunError.damaged("the journal does not begin with a request")
            }
            request.context.secrets = try await store.secrets(of: record)
            guard let (performer, failure) = try await performer(of: request, in: store, record, entries, owner) else {
                journals.remove(run)
                return .interrupted
            }
            let crashes = owner.job?.crashes ?? 0
            let mistake = crashes >= Lua.mostCrashesOfRun ? "it has crashed its workers \(crashes) times" : failure
            let admission: RunAdmission = RunAdmission(request, performer.limits, entries, isAttached: owner.job == nil)
            let setting: KeptExecution.Setting = KeptExecution.Setting(
                request: request, performer: performer, admission: admission, locks: RunLocks(runs.client.runtime),
                stop: RunStop())
            let exit: RunExit? = try await supervise(record, setting, owner, store) {
                try await drive(setting, mistake, record, entries, owner, store)
            }
            if case .unfit(let reason)? = exit {
                return try await pass(on: record, setting, because: reason, owner, store)
            }
            if let exit { return exit }
        }
    }

    /// Continues the execution that this process has kept.
    /// - Returns: nil if the journal must be replayed.
    private func resume(_ run: String, in store: RunStore, _ owner: LeaseHolder) async throws -> RunExit? {
        guard let kept, let execution = kept.take(run) else { return nil }
        // After a failure, the replay reads the record again and reports that.
        guard let record = try? await store.storedRecord(of: run), !record.status.isOver,
            let secrets = try? await store.secrets(of: record),
            await execution.prepare(for: owner, record, secrets: secrets)
        else {
            await execution.release()
            return nil
        }
        let exit: RunExit? = try await supervise(record, execution.setting, owner, store) {
            try await kept.keeping(execution, for: owner) { () async throws(RunError) -> RunExit in
                try await execution.resume(as: owner, record)
            }
        }
        guard case .unfit(let reason)? = exit else { return exit }
        return try await pass(on: record, execution.setting, because: reason, owner, store)
    }

    /// Passes on a run that this code does not fit.
    /// - Throws: ``Misfit`` in a caller's process.
    private func pass(
        on record: RunRecord, _ setting: KeptExecution.Setting, because reason: String, _ owner: LeaseHolder,
        _ store: RunStore
    ) async throws -> RunExit {
        guard let job = owner.job, let router else { throw Misfit(parent: setting.request.parent, description: reason) }
        try await router.refuse(record, by: owner, deadline: setting.admission.deadline, in: store)
        log(AgentRuns.advice(onMisfit: record.run, of: record.agent, reason), job)
        return .interrupted
    }

    /// Traces one activation, watches its run for a cancellation, and frees its locks after a failure.
    /// - Returns: nil if the store has lost entries. The caller must read what it has kept, and continue from there.
    private func supervise(
        _ record: RunRecord, _ setting: KeptExecution.Setting, _ owner: LeaseHolder, _ store: RunStore,
        _ body: () async throws -> RunExit
    ) async throws -> RunExit? {
        let (run, request, spans): (String, RunRequest, AgentSpans) = (record.run, setting.request, .system)
        let exit: RunExit
        do {
            exit = try await spans.continuing(owner.job == nil ? record.trace : nil) {
                try await spans.invoke(run, agent: request.agent, thread: request.thread, by: setting.performer) {
                    try await store.watching(run, deadline: setting.admission.deadline, setting.stop, body)
                }
            }
        } catch {
            await setting.locks.releaseAll()
            if case RunError.forgotten = error { return nil }
            guard case RunError.lostOwnership = error else { throw error }
            // Another worker has the run and continues it. The store refuses the outcome of this execution.
            if Task.isCancelled { throw CancellationError() }
            return .interrupted
        }
        if exit == .interrupted { throw HandBack() }
        if exit != .waiting { journals.remove(run) }
        await store.noteChangeForIndex()
        return exit
    }

    /// - Returns: nil if the run is over or gone.
    private func read(_ run: String, in store: RunStore) async throws -> (record: RunRecord, entries: [RunEntry])? {
        // Both reads share a round trip.
        async let early: [RunEntry]? = try? journals.entries(of: run, in: store)
        guard let record = try await store.storedRecord(of: run), !record.status.isOver else {
            _ = await early
            journals.remove(run)
            return nil
        }
        // The entries must not be older than the record. Newer ones count as news.
        if let entries = await early, entries.last?.number == record.entries { return (record, entries) }
        return (record, try await journals.entries(of: run, in: store))
    }

    /// The performer of a run, or else the reason why the run fails. Nil if the run has gone to other workers.
    /// - Throws: `RetryLater` if another worker may be able to execute it.
    private func performer(
        of request: RunRequest, in store: RunStore, _ record: RunRecord, _ entries: [RunEntry], _ owner: LeaseHolder
    ) async throws -> (RunPerformer, String?)? {
        var isUnknown: Bool = false
        do {
            try InternalWork.check(stored: request)
            if request.agent == UndoOrder.runName { return (.program(runs.effects.undoProgram), nil) }
            if let known = try await runs.effects.performer(of: request, in: directory) {
                router?.learn(request.agent)
                guard let reason = JournalKind(entries).stated.flatMap(known.mismatch) else { return (known, nil) }
                let refusal: String = "the run \(record.run) of \(request.agent) is left alone: \(reason)"
                guard let job = owner.job else { throw OtherCode(refusal: refusal) }
                log(refusal, job)
                throw RetryLater(after: .seconds(2), maximum: .max, refusal)
            }
            isUnknown = true
            throw RetryLater(after: .seconds(5), maximum: .max, "this worker does not know the agent \(request.agent)")
        } catch let error as OtherCode {
            throw RunError.invalid(error.refusal)
        } catch {
            if Task.isCancelled { throw CancellationError() }
            // Any worker can end a cancelled run, also if none can serve its agent any more.
            // Only the code of a workflow can undo its steps, though.
            let canEnd: Bool = !entries.haveUndoableSteps
            if record.isCancelled, canEnd, isUnknown, entries.mayCleanUp, let router, !router.knows(request.agent),
                try await router.offer(cancelled: record, from: owner.activation, in: store)
            {
                return nil
            }
            if record.isCancelled, canEnd { return (.placeholder(for: entries), "\(error)") }
            guard error is RetryLater else { return (.placeholder(for: entries), "\(error)") }
            // A worker that executes other runs of this name must stay at their queue, so it puts this one off.
            if isUnknown, let router, !router.knows(request.agent) {
                if try await !router.forward(record, from: owner.activation, needsCode: !canEnd, in: store) {
                    await explain(error, to: record.run, in: store)
                }
                return nil
            }
            await explain(error, to: record.run, in: store)
            // A cancellation may have come while this job was running, and then has not replaced it.
            if canEnd, try await store.isCancelled(record.run) { return (.placeholder(for: entries), "\(error)") }
            throw error
        }
    }

    private func reporter(of run: String, _ job: JobContext) -> @Sendable (ToolCall, any Error) -> Void {
        { call, error in log("the call \(call.tool) of the run \(run) has failed: \(error)", job) }
    }

    private func log(_ warning: String, _ job: JobContext) {
        if let warn { warn(warning) } else { job.logger.warning("\(warning)") }
    }

    private func explain(_ delay: any Error, to run: String, in store: RunStore) async {
        await store.announce(delay: "a worker says: \(delay)", of: run)
    }

    private func marks(of run: String, in store: RunStore, _ job: JobContext?) -> MarkLog? {
        guard let witness = runs.witness else { return nil }
        if let marks = witness.marks(of: run, in: store, workersLocks: job?.locks) { return marks }
        if let job, unwitnessed.isFirst() {
            job.logger.info("without lock nodes, a store that loses writes can make a run repeat an effect")
        }
        return nil
    }

    /// Executes a run until it is over, waits, or must be handed on.
    private func drive(
        _ setting: KeptExecution.Setting, _ mistake: String?, _ record: RunRecord, _ entries: [RunEntry],
        _ owner: LeaseHolder, _ store: RunStore
    ) async throws(RunError) -> RunExit {
        let (run, request, performer): (String, RunRequest, RunPerformer) = (
            record.run, setting.request, setting.performer
        )
        let (admission, locks): (RunAdmission, RunLocks) = (setting.admission, setting.locks)
        var journal = RunJournal(
            run: run, store: store, activation: owner.activation, most: runs.mostKept ?? -1, owned: record.owned,
            wakes: record.wakes, seen: entries.last?.number ?? 0)
        journal.retention = request.retention
        if case .agent(let agent) = performer { journal.retention = journal.retention.completed(by: agent.retention) }
        journal.retention = journal.retention.completed(by: runs.workerRetention)
        journal.token = record.token
        journal.thread = request.thread
        journal.deadline = admission.deadline
        journal.ended = { [ended] in ended(run, request.agent, $0) }
        let known: JournalKind = JournalKind(entries)
        let kind: RunKind = known.executed(as: performer.kind, request)
        var newKind: RunKind?
        // A worker that only ends the run may not have its code.
        if case .open = known, mistake == nil { newKind = kind }
        func host(_ runtime: any Runtime) -> RunHost {
            RunHost(
                name: owner.name, runtime: runtime, observe: { observe(run, $0) }, isStopping: owner.isStopping,
                marks: marks(of: run, in: store, owner.job),
                workWitness: runs.witness?.work(of: record, in: store, workersLocks: owner.job?.locks),
                nodes: runs.locks ?? runs.witness?.locks ?? owner.job?.locks, locks: locks, context: request.context,
                processes: runs.processes, stream: StreamWriter.Settings(journal.retention, record), newKind: newKind,
                stop: setting.stop, report: owner.job.map { reporter(of: run, $0) }, isParked: record.isParked,
                hasBacklog: router.map { router in { @Sendable in await router.hasBacklog(in: store) } })
        }
        switch performer {
        case .agent(let agent):
            let price: ModelPrice? = agent.price?.completed(for: agent.model)
            let state = RunState(runID: run, limits: agent.limits, output: agent.output, price: price)
            var driver = RunDriver(
                agent: agent, outage: outage,
                executor: CallExecutor(state, entries, journal, on: host(agent.runtime), timeLimit: agent.limits.time))
            if let mistake { driver.state.end(.failed, mistake) }
            guard try await driver.executor.admit(admission) else { return .waiting }
            let exit: RunExit = try await driver.drive()
            await locks.releaseAll()
            if case .over = exit { await agent.release?(run) }
            if exit == .interrupted, pauses, try await driver.executor.pause() { return .waiting }
            return exit
        case .program(let program):
            journal.movesLargeResults = true
            journal.bytes = journals.bytes(of: run) + entries.reduce(0) { $0 + ($1.omittedBytes ?? 0) }
            let whole: [RunEntry] = try await store.completed(entries, of: run)
            let state: StepState = StepState(
                budget: program.budget.completed(by: request.budget), framework: kind.framework)
            var executor = CallExecutor(state, whole, journal, on: host(runs.client.runtime))
            guard try await executor.admit(admission) else { return .waiting }
            // A framework holds connections and tasks while its code runs. A test that skips time should see replays.
            var execution: KeptExecution?
            if let kept, kind.form == .replayed, kind.framework == nil, !(runs.client.runtime is TestClock) {
                execution = KeptExecution(of: run, setting, owner, lane: kept.lane, runtime: runs.client.runtime)
            }
            // A parent would take the end of its child for a failure, and undo its own steps.
            let mayRefuse: Bool = owner.job != nil || request.inherited != nil
            let lacksCode = mistake != nil && entries.mayCleanUp
            // The closure must not keep a copy of the executor, or the first step would have to copy its tables.
            let handover = Mutex<CallExecutor<StepState>?>(executor)
            let body: @Sendable () async throws(RunError) -> RunExit = {
                [pauses, runs, execution] () async throws(RunError) in
                guard let executor = handover.withLock({ $0.take() }) else { preconditionFailure("the body runs once") }
                var driver = StepDriver(executor, runs: runs, kept: execution)
                driver.forward = { events throws(RunError) in try await runs.forward(events, of: run, request) }
                if lacksCode { driver.leftOut = [StepDriver.lackOfCode] }
                let exit: RunExit = try await driver.drive(
                    program, as: kind, mistake: mistake, mayRefuse: mayRefuse, trace: record.trace)
                await locks.releaseAll()
                // The run has ended anyway. After a failure here, its checkpoints stay until the thread's next end.
                if case .over = exit, kind.form == .checkpointed || kind.framework != nil {
                    try? await store.expireCheckpoints(of: run)
                }
                if exit == .interrupted, pauses, try await driver.executor.pause() { return .waiting }
                return exit
            }
            guard let kept, let execution else { return try await body() }
            return try await kept.keeping(execution, for: owner) { () async throws(RunError) -> RunExit in
                try await execution.start(on: program.executor, body)
            }
        }
    }
}

extension [RunEntry] {
    /// Whether the run's code has begun, and may have steps to make after a cancellation.
    fileprivate var mayCleanUp: Bool {
        if case .recorded(let kind) = JournalKind(self) { kind.cleansUp } else { false }
    }
}
