public import HoldfastRedis
public import Logging

// These take the names of queues and groups as text. Each throws `JobsError` for a name that is not valid.

extension Worker {
    /// Like the other initializer, with the queues' names as text.
    public convenience init(
        queues: [some StringProtocol], client: RedisClient, handlers: HandlerRegistry,
        configuration: WorkerConfiguration = WorkerConfiguration(), keys: RQKeys = .standard,
        logger: Logger = Logger(label: "holdfast.worker"), telemetry: JobTelemetry = .system,
        observe: @escaping @Sendable (WorkerEvent) -> Void = { _ in }
    ) throws(JobsError) {
        try self.init(
            queues: try queues.map { name throws(JobsError) in try QueueName(name) }, client: client,
            handlers: handlers, configuration: configuration, keys: keys, logger: logger, telemetry: telemetry,
            observe: observe)
    }
}

extension CronEntry {
    /// Like the other initializer, with the queue's name as text.
    public init(_ name: String, _ schedule: CronSchedule, queue: some StringProtocol, _ job: NewJob) throws(JobsError) {
        try self.init(name, schedule, queue: try QueueName(queue), job)
    }
}

extension JobGroup {
    /// Like the other initializer, with the group's name as text.
    public init(_ name: some StringProtocol, client: RedisClient, keys: RQKeys = .standard) throws(JobsError) {
        self.init(try GroupName(String(name)), client: client, keys: keys)
    }
}

extension JobOption {
    /// Puts the job into the group of this name.
    public static func group(_ name: some StringProtocol) throws(JobsError) -> JobOption {
        .group(try GroupName(String(name)))
    }
}

/// The commands on one queue.
extension JobAdministration {
    package func pause(_ queue: some StringProtocol, for span: Duration? = nil) async throws(JobsError) {
        try await pause(try QueueName(queue), for: span)
    }

    @discardableResult
    package func resume(_ queue: some StringProtocol) async throws(JobsError) -> Bool {
        try await resume(try QueueName(queue))
    }

    @discardableResult
    package func empty(_ queue: some StringProtocol) async throws(JobsError) -> Int {
        try await empty(try QueueName(queue))
    }

    @discardableResult
    package func requeueFailed(_ queue: some StringProtocol) async throws(JobsError) -> RequeueTally {
        try await requeueFailed(try QueueName(queue))
    }

    package func jobs(
        in queue: some StringProtocol, _ state: JobStatus, olderThan age: Duration = .zero, limit: Int = 100
    ) async throws(JobsError) -> [ListedJob] {
        try await jobs(in: try QueueName(queue), state, olderThan: age, limit: limit)
    }

    package func failed(
        _ queue: some StringProtocol, limit: Int = 100, offset: Int = 0
    ) async throws(JobsError) -> [FailedJob] {
        try await failed(try QueueName(queue), limit: limit, offset: offset)
    }
}
