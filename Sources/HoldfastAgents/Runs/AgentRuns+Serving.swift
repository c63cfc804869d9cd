public import HoldfastJobs
import HoldfastRedis
import HoldfastRuntime

extension AgentRuns {
    /// Finds the agent for a run. Returns nil when these workers do not know the agent, so that other workers take the
    /// run.
    public typealias Directory = @Sendable (RunRequest) async throws -> Agent?

    /// Finds what executes a run, like ``Directory``.
    package typealias Performers = @Sendable (RunRequest) async throws -> RunPerformer?

    /// Registers the handlers that execute runs. The workers with these handlers must serve ``queue``.
    ///
    /// - Parameters:
    ///   - observe: Called at every step of every run, with the id of the run. It must not block.
    ///   - agent: Finds the agent, see ``Directory``. If it throws, the run fails.
    /// - Precondition: Call this once for `handlers`.
    public func serve(
        in handlers: inout HandlerRegistry, observe: @escaping @Sendable (String, AgentEvent) -> Void = { _, _ in },
        agent: @escaping Directory
    ) {
        serve(in: &handlers, Service(runs: self, directory: Self.performers(agent), observe: observe))
    }

    /// Registers the handlers for runs of agents and of other programs.
    package func serve(
        in handlers: inout HandlerRegistry, observe: @escaping @Sendable (String, AgentEvent) -> Void,
        performer: @escaping Performers
    ) {
        serve(in: &handlers, Service(runs: self, directory: performer, observe: observe))
    }

    static func performers(_ agents: @escaping Directory) -> Performers {
        { request in try await agents(request).map { .agent($0) } }
    }

    func serve(in handlers: inout HandlerRegistry, _ service: Service) {
        handlers.register(RunScripts.function) { (call: RunCall, context: JobContext) in
            try await service.execute(call.run, context)
        }
        handlers.register(RunScripts.alarmFunction) { (call: AlarmCall, _: JobContext) in
            _ = try await store.call(RunScripts.wake, [RedisArgument(call.run), RedisArgument(call.alarm)])
        }
        handlers.register(RunScripts.watchFunction) { (watch: JobWatch, context: JobContext) in
            // A failure would end the repetitions, and the next one makes up for this one.
            try? await watch.look(in: store, context)
        }
    }

    /// Moves runs that a process executed on a private queue, and that lost this process, to the queue of the workers.
    /// Workers of agents call this every few seconds.
    ///
    /// - Returns: the ids of these runs.
    /// - Throws: ``RunError``
    @discardableResult
    public func adoptOrphans() async throws(RunError) -> [String] {
        let reply = try await store.call(RunScripts.adopt, [20, 15_000])
        return (reply.array ?? []).compactMap(\.text)
    }

    private struct RunCall: Decodable { var run: String }

    private struct AlarmCall: Decodable {
        var run: String
        var alarm: String
    }

    /// Executes runs in a worker.
    struct Service: Sendable {
        let runs: AgentRuns
        let directory: Performers
        let observe: @Sendable (String, AgentEvent) -> Void
        /// How long a run waits, in total, for a model that does not answer.
        var outage: Duration = .seconds(3600)
        /// Whether an interrupted run waits until somebody resumes it. Otherwise another worker continues it at once.
        var isAttached = false
        /// Called when a run no longer needs this worker.
        var left: @Sendable (RunDriver.Result) -> Void = { _ in }
    }
}

extension AgentRuns.Service {
    /// After this many crashes of its workers a run fails, because it would probably crash the next worker too.
    private static let mostCrashes = 4

    func execute(_ run: String, _ context: JobContext) async throws {
        do {
            try await proceed(with: run, context)
        } catch RunError.store(let error) {
            if Task.isCancelled { throw CancellationError() }
            // If the job failed, no worker would continue the run. So the job is retried: when the store works again,
            // any worker can continue from the journal.
            throw RetryLater(after: .seconds(1), maximum: .max, "\(error)")
        }
    }

    private func proceed(with run: String, _ context: JobContext) async throws {
        // The run was deleted or is over, so there is nothing to do.
        guard let request = try await runs.store.request(of: run) else { return left(.interrupted) }
        let performer: RunPerformer
        var mistake: String?
        do {
            guard let known = try await directory(request) else {
                throw RetryLater(
                    after: .seconds(5), maximum: .max, "this worker does not know the agent \(request.agent)")
            }
            performer = known
        } catch let error as RetryLater {
            let watchers = RunTextStream(run, runs.store)
            watchers.explain("a worker says: \(error)")
            try? await watchers.flush()
            throw error
        } catch {
            if Task.isCancelled { throw CancellationError() }
            performer = .agent(Agent(model: ScriptedModel(turns: []), tools: .empty))
            mistake = "\(error)"
        }
        if context.crashes >= Self.mostCrashes { mistake = "it has crashed its workers \(context.crashes) times" }
        while true {
            do {
                return left(try await proceed(with: run, request, performer, mistake, context))
            } catch RunError.forgotten {
                // The next iteration reads what the store has kept, and continues from there.
            } catch RunError.lostOwnership {
                // Another worker has the run and continues it. The store refuses the outcome of this execution.
                if Task.isCancelled { throw CancellationError() }
                return left(.interrupted)
            }
        }
    }

    /// Executes a run until it is over or waits.
    /// - Throws: also `CancellationError` if it was interrupted, so that the next worker continues it.
    private func proceed(
        with run: String, _ request: RunRequest, _ performer: RunPerformer, _ mistake: String?, _ context: JobContext
    ) async throws -> RunDriver.Result {
        guard let (journal, entries) = try await journal(of: run, context) else { return .interrupted }
        let result: RunDriver.Result
        switch performer {
        case .agent(let agent):
            var driver = driver(run, agent, journal, entries, context)
            if let mistake { driver.state.end(.failed, mistake) }
            result = try await AgentSpans.system.invoke(run, agent: request.agent, thread: request.thread) {
                try await driver.drive()
            }
            if result == .interrupted, isAttached, try await driver.pause() { return .waiting }
        case .program(let program):
            var state = StepState()
            for entry in entries { state.apply(entry.event) }
            let driver = StepDriver(
                StepRunner(
                    run: run, store: runs.store, worker: context.workerName, observe: { observe(run, $0) },
                    state: state, journal: journal))
            result = try await AgentSpans.system.invoke(run, agent: request.agent, thread: request.thread) {
                try await driver.drive(program, mistake: mistake)
            }
            if result == .interrupted, isAttached, try await driver.pause() { return .waiting }
        }
        if result == .interrupted { throw CancellationError() }
        return result
    }

    /// The journal for this worker, and its entries. Nil if the run is over.
    private func journal(
        of run: String, _ context: JobContext
    ) async throws(RunError) -> (RunJournal, [RunEntry])? {
        // Read the record before the entries: entries that arrive in between then count as news.
        guard let record = try await runs.store.record(of: run), !record.status.isOver else { return nil }
        let entries = try await runs.store.entries(of: run)
        let activation = RunJournal.Activation(
            queue: context.queue.text, job: context.jobID.text, execution: context.executionID,
            leaseEnd: { context.leaseDeadline })
        let journal = RunJournal(
            run: run, store: runs.store, activation: activation, most: runs.mostKept ?? -1, record: record,
            seen: entries.last?.number ?? 0)
        return (journal, entries)
    }

    private func driver(
        _ run: String, _ agent: Agent, _ journal: RunJournal, _ entries: [RunEntry], _ context: JobContext
    ) -> RunDriver {
        var state = RunState(runID: run, limits: agent.limits, output: agent.output)
        for entry in entries { state.apply(entry.event) }
        let left = agent.limits.time - RunClock.active(entries)
        return RunDriver(
            agent: agent, store: runs.store, worker: context.workerName, observe: { observe(run, $0) }, outage: outage,
            deadline: agent.runtime.now.advanced(by: left), state: state, journal: journal)
    }
}
