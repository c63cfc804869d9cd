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
    /// - Throws: ``UnfinishedRun``.
    public func run(
        _ agent: Agent, _ input: String, patience: Duration = .seconds(60), person: Person? = nil
    ) async throws -> RunEnd {
        var handlers: HandlerRegistry = HandlerRegistry()
        runs.serve(in: &handlers) { _ in agent }
        let id: String = try await runs.start("agent", input).id
        return try await withWorker(handlers) { try await end(of: id, patience: patience, person: person) }
    }

    /// Executes a workflow, and returns its output.
    /// - Parameter person: Answers the run's questions. Without one, a question fails the test.
    /// - Throws: ``UnfinishedRun``, also if the workflow fails.
    public func run<Input, Output>(
        _ workflow: Workflow<Input, Output>, _ input: Input, patience: Duration = .seconds(60), person: Person? = nil
    ) async throws -> Output {
        try await output(of: try await runs.start(workflow, input).id, workflow, patience: patience, person: person)
    }

    /// Lets a worker execute a run to its end.
    func output<Input, Output>(
        of run: String, _ workflow: Workflow<Input, Output>, patience: Duration, person: Person?
    ) async throws -> Output {
        var handlers = HandlerRegistry()
        runs.serve(in: &handlers, workflows: workflow)
        let end: RunEnd = try await withWorker(handlers) {
            try await self.end(of: run, patience: patience, person: person)
        }
        guard end.status == .completed, let output = try await runs.result(of: run, workflow, patience: patience) else {
            throw UnfinishedRun(description: "the workflow is \(end.status.rawValue): \(end.reason)")
        }
        return output
    }
}
