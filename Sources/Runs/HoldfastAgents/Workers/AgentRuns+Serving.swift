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
        serve(in: &handlers, names: [], observe: observe, performer: Self.performers(agent))
        handlers.needsWitness = lacksWitness
    }

    /// Whether the witness is on, and has no lock nodes of its own.
    package var lacksWitness: Bool { witness.map { $0.locks == nil } ?? false }

    /// Registers the handlers for runs of agents and of other programs.
    /// - Parameters:
    ///   - names: Names that `performer` knows.
    ///   - isComplete: Whether it knows no others.
    ///   - keeps: Whether the executions of workflows stay in memory while their runs wait.
    ///   - stay: For how long they do. Nil lets the length of each journal decide.
    ///   - workerQueue: The queue of these workers, if it is ``queueForUnfitRuns()``.
    ///   - ended: Gets the id, the name and the end of each run that these workers end.
    ///   - warn: Gets the errors of calls, and why a run is left to other workers, in place of the worker's log.
    ///   - hasCodeDied: Whether the other process that executes the code has ended without stopping its worker.
    package func serve(
        in handlers: inout HandlerRegistry, names: Set<String>, isComplete: Bool = false, keeps: Bool = false,
        stay: Duration? = nil, workerQueue: QueueName? = nil,
        observe: @escaping @Sendable (String, AgentEvent) -> Void = { _, _ in },
        ended: @escaping @Sendable (String, String, RunEnd) -> Void = { _, _, _ in },
        warn: (@Sendable (String) -> Void)? = nil, hasCodeDied: @escaping @Sendable () -> Bool = { false },
        performer: @escaping Performers
    ) {
        let kept: KeptExecutions? =
            keeps ? KeptExecutions(lane: client.runtime.randomHex(bytes: 8), stay: stay, runtime: client.runtime) : nil
        let router: RunRouter = RunRouter(
            self, parent: workerQueue ?? queue, names: names, isComplete: isComplete, kept: kept)
        let service: Service = Service(
            runs: self, directory: performer, observe: observe, router: router, ended: ended, warn: warn, kept: kept)
        handlers.subqueues = router
        handlers.register(RunScripts.function) { (call: RunCall, context: JobContext) in
            let part = store.part(of: context)
            let owner = LeaseHolder(context)
            do { _ = try await service.execute(call.run, in: part, owner) } catch {
                guard hasCodeDied() else { throw error }
                // The worker has cancelled this task. If the store is away, the next death counts.
                _ = try? await client.runtime.shielded {
                    let arguments = [RedisArgument(call.run)] + owner.activation.arguments
                    return try await part.call(OwnerScripts.countCrash, arguments, isIdempotent: false)
                }
                throw error
            }
        }
        handlers.register(Self.startFunction) { (call: StartCall, context: JobContext) in
            try await startScheduled(call.request, policy: ThreadPolicy(rawValue: call.policy) ?? .reject, context)
        }
        serveCallbacks(in: &handlers)
    }

    /// A worker of this queue takes no new run, but only those that the code of another worker does not fit.
    package func queueForUnfitRuns() throws -> QueueName { try QueueName(queue.text + UnfitRoute.queueSuffix) }

    package static func performers(_ agents: @escaping Directory) -> Performers {
        { request in try await agents(request).map { .agent($0) } }
    }

    /// Registers the handlers that wake runs.
    func serveCallbacks(in handlers: inout HandlerRegistry) {
        // The end of a job reaches its run through this queue.
        handlers.urgent.insert(queue.callbacks)
        handlers.register(RunScripts.alarmFunction) { (call: AlarmCall, context: JobContext) in
            try await Self.untilStored {
                try await store.part(of: context).locate(call.run).wake(call.run, alarm: call.alarm)
            }
        }
        handlers.register(RunScripts.vacateFunction) { (call: VacateCall, context: JobContext) in
            try await Self.untilStored {
                for (gate, limit) in call.gates {
                    try await SharedGates(store.part(of: context)).release(call.member, gate, limit)
                }
            }
        }
        handlers.register(RunScripts.watchFunction) { (watch: JobWatch, context: JobContext) in
            // A failure would end the repetitions, and the next one makes up for this one.
            try? await watch.look(in: store.part(of: context), context)
        }
    }

    /// A job that failed because another shard is away would leave its run waiting for ever.
    private static func untilStored(_ body: () async throws -> Void) async throws {
        do { try await body() } catch RunError.store(let error) {
            throw RetryLater(after: .seconds(1), maximum: .max, "\(error)")
        }
    }

    /// Gives a new job to runs whose own job was canceled or deleted. Workers of agents call this every few seconds.
    ///
    /// - Returns: the ids of these runs.
    /// - Throws: ``RunError``
    @discardableResult
    public func adoptOrphans() async throws(RunError) -> [String] {
        try await store.partitions.concurrentMap { part throws(RunError) -> RedisReply? in
            // For an idle worker one command is enough.
            let sets: [RedisArgument] = ["runs:queued", "runs:running"].map {
                RedisArgument("\(part.keys.prefix):hf:\($0)")
            }
            guard try await part.send(RedisCommand("EXISTS", arguments: sets)).integer != 0 else { return nil }
            return try await part.takeOver(OwnerScripts.adopt, [20], afterOutage: Self.attachedLease)
        }.flatMap { $0?.array ?? [] }.compactMap(\.text)
    }

    private struct RunCall: Decodable { var run: String }

    private struct StartCall: Decodable {
        var request: JSONValue
        var policy: String
    }

    private struct AlarmCall: Decodable {
        var run: String
        var alarm: String
    }

    private struct VacateCall: Decodable {
        var member: String
        var gates: [String: Int]
    }

    /// Executes runs in a worker.
    struct Service: Sendable {
        let runs: AgentRuns
        let directory: Performers
        let observe: @Sendable (String, AgentEvent) -> Void
        /// How long a run waits, in total, for a model that does not answer.
        var outage: Duration = ModelOutage.usualLimit
        /// Whether an interrupted run waits until somebody resumes it. Otherwise another worker continues it at once.
        var pauses: Bool = false
        /// Nil in a process that executes only its own run.
        var router: RunRouter?
        var ended: @Sendable (_ run: String, _ name: String, RunEnd) -> Void = { _, _, _ in }
        var warn: (@Sendable (String) -> Void)?
        /// Nil if each wait ends its execution.
        var kept: KeptExecutions?
        let journals: JournalCache = JournalCache()
        let unwitnessed: OnceFlag = OnceFlag()
    }
}
