public import HoldfastRedis

/// One execution of a job, for observers.
public struct ExecutionInfo: Sendable, Hashable {
    public let jobID: JobID
    public let queue: QueueName
    public let executionID: String
    public let attempt: Int
    public let token: Int64
    /// How long the job waited in its queue, by the server's clock; nil if unknown.
    public var waited: Duration?
    /// How long the handler ran; nil while it runs, or if unknown.
    public var ran: Duration?
    var call: JobFunction?

    /// The name of the job's function; nil if its data is unreadable. Each access reads the data again.
    package var function: String? { call?.name }
}

/// An event of a worker. Observers are called in the worker's tasks and must return quickly.
///
/// After ``taken(_:)`` each execution ends in exactly one of ``finished(_:)``, ``failed(_:reason:next:)``,
/// ``jobStopped(_:)``, ``leaseLost(_:)``, ``staleCompletionRefused(_:)``, ``outcomeDropped(_:_:)`` and
/// ``returned(_:)``.
public enum WorkerEvent: Sendable, Hashable {
    /// The worker is registered and starts to take jobs.
    case started(name: String)
    case taken(ExecutionInfo)
    case finished(ExecutionInfo)
    /// An execution failed. `next` says what happens to the job.
    case failed(ExecutionInfo, reason: String, next: AfterFailure)
    /// The job was stopped on request. Its handler is cancelled.
    case jobStopped(ExecutionInfo)
    /// The worker has lost the lease, or could not renew it in time. The handler is cancelled, and another worker may
    /// have the job.
    case leaseLost(ExecutionInfo)
    /// The outcome came after the execution had been taken away from this worker. Nothing was written.
    case staleCompletionRefused(ExecutionInfo)
    /// The outcome could not be recorded. When the lease has expired, a worker repairs the job.
    case outcomeDropped(ExecutionInfo, RedisError)
    /// The execution ended unfinished and used up no retry. The job is back in its queue, unless another worker has it
    /// already.
    case returned(ExecutionInfo)
    /// This worker repaired an execution whose worker was lost.
    case recovered(Recovery)
    /// The queue held ids without a waiting job.
    case skipped(count: Int)
    /// Redis failed. The worker tries again.
    case troubled(RedisError)
    case stopped

    public enum AfterFailure: String, Sendable, Hashable {
        case failed, requeued, scheduled
    }
}

/// An execution whose lease has expired, and what happened to its job.
public struct Recovery: Sendable, Hashable {
    public enum Action: String, Sendable, Hashable, CaseIterable {
        /// The job is at the front of its queue again.
        case requeued
        /// The job had crashed too often, and has failed.
        case failed
        /// Only the registration was removed: the job is gone, has ended, or runs elsewhere.
        case dropped
    }

    public let queue: QueueName
    public let jobID: JobID
    public let executionID: String
    /// The worker that lost the execution; empty if unknown.
    public let workerName: String
    public let crashes: Int
    public let action: Action
    /// The time from the end of the lease until the repair.
    public let delay: Duration

    init?(_ reply: RedisReply) {
        guard let parts = reply.array, parts.count == 7, let queue = parts[0].text, let job = parts[1].text,
            let execution = parts[2].text, let worker = parts[3].text, let crashes = parts[4].integer,
            let action = parts[5].text.flatMap(Action.init(rawValue:)), let overdue = parts[6].integer
        else { return nil }
        self.queue = QueueName(unchecked: queue)
        jobID = JobID(unchecked: job)
        executionID = execution
        workerName = worker
        self.crashes = Int(crashes)
        self.action = action
        delay = .milliseconds(overdue)
    }
}
