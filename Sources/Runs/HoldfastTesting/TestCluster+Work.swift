public import HoldfastAgents
public import HoldfastJobs
public import HoldfastWorkflows

extension TestCluster {
    /// Runs a worker with these handlers until `body` returns. The handlers get ``locks`` unless they have their own.
    /// - Parameter queues: The default is the queue `default` and the queue of durable runs.
    public func withWorker<Value>(
        _ handlers: HandlerRegistry, queues: [QueueName]? = nil, isolation: isolated (any Actor)? = #isolation,
        _ body: () async throws -> Value
    ) async throws -> Value {
        var handlers: HandlerRegistry = handlers
        handlers.locks = handlers.locks ?? locks
        var configuration: WorkerConfiguration = WorkerConfiguration()
        // A test should wait neither for retries that are due nor for jobs that it has left running.
        (configuration.maintenanceInterval, configuration.grace) = (.milliseconds(50), .zero)
        let worker: Worker = try Worker(
            queues: try queues ?? [queue().name, runs.queue], client: store, handlers: handlers,
            configuration: configuration)
        async let work: Void = { _ = try await worker.run() }()
        let result: Result<Value, any Error>
        do { result = .success(try await body()) } catch { result = .failure(error) }
        worker.shutdown()
        // A worker that has failed explains why `body` waited in vain.
        try await work
        return try result.get()
    }

    /// A queue on ``store``.
    public func queue(_ name: String = "default") throws(JobsError) -> Queue { try Queue(name, client: store) }

    /// Enqueues a job, lets a worker execute it with its retries, and returns its last result.
    public func perform<Work: Job>(_ job: Work, patience: Duration = .seconds(60)) async throws -> JobResult
    where Work.Output: Encodable & SendableMetatype {
        var handlers: HandlerRegistry = HandlerRegistry()
        handlers.register(Work.self)
        return try await perform(job, handlers, patience)
    }

    /// Enqueues a job that returns nothing, lets a worker execute it with its retries, and returns its last result.
    public func perform<Work: Job>(_ job: Work, patience: Duration = .seconds(60)) async throws -> JobResult
    where Work.Output == Void {
        var handlers: HandlerRegistry = HandlerRegistry()
        handlers.register(Work.self)
        return try await perform(job, handlers, patience)
    }

    private func perform(_ job: some Job, _ handlers: HandlerRegistry, _ patience: Duration) async throws -> JobResult {
        let queue: Queue = try queue()
        let id: JobID = try await queue.enqueue(job)
        return try await withWorker(handlers) { try await queue.wait(for: id, patience: patience) }
    }

    /// Executes a durable run of an agent, and returns how it ended.
    /// - Parameter person: Answers the run's questions. Without one, a question fails the test.
    /// - Throws: ``StalledRun``.
    public func run(
        _ agent: Agent, _ input: String, patience: Duration = .seconds(60), person: Person? = nil
    ) async throws -> RunEnd {
        var handlers: HandlerRegistry = HandlerRegistry()
        runs.serve(in: &handlers) { _ in agent }
        let id: String = try await runs.start("agent", input).id
        return try await withWorker(handlers) { try await end(of: id, patience: patience, person: person) }
    }

    /// Executes a workflow, and returns its output. It then replays the code against the journal, without its steps.
    /// - Parameter person: Answers the run's questions. Without one, a question fails the test.
    /// - Throws: ``StalledRun``, also if the workflow fails, or if a replay asks for other steps.
    public func run<Input, Output>(
        _ workflow: Workflow<Input, Output>, _ input: Input, patience: Duration = .seconds(60), person: Person? = nil
    ) async throws -> Output {
        var code = CodeUnderTest()
        code.add(workflow)
        let id: String = try await runs.start(workflow, input).id
        return try await output(of: id, workflow, among: code, patience: patience, person: person)
    }

    /// Lets a worker execute a run to its end.
    func output<Input, Output>(
        of run: String, _ workflow: Workflow<Input, Output>, among code: CodeUnderTest, patience: Duration,
        person: Person?
    ) async throws -> Output {
        let end: RunEnd = try await withWorker(code.handlers(on: runs)) {
            try await self.end(of: run, patience: patience, person: person, mayBeRepaired: false)
        }
        guard end.status == .completed, let output = try await runs.result(of: run, workflow, patience: patience) else {
            throw StalledRun(description: "the workflow is \(end.status.rawValue): \(end.reason)")
        }
        let entries = try await runs.wholeEntries(of: run)
        // The order of a small Dictionary or Set is often the same by chance.
        for _ in 1...4 {
            if let reason = try await runs.replay(run, entries, with: workflow.program) {
                throw StalledRun(description: "the workflow would not survive a wait or a crash: \(reason)")
            }
        }
        return output
    }
}
