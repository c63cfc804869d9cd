package import HoldfastLocks
package import HoldfastRedis
public import HoldfastRuntime
public import Logging

/// The execution that a handler runs in.
///
/// The handler's task is cancelled when the worker loses the lease or cannot renew it, when the job's timeout passes,
/// and at a shutdown. After that another execution of the same job can run at the same time. So use
/// ``idempotencyKey(step:)`` for effects that must happen only once, and a lock with fencing tokens for shared state.
public struct JobContext: Sendable {
    public let jobID: JobID
    public let queue: QueueName
    public let function: String
    /// The id of this execution: 32 hexadecimal digits that are never used again.
    public let executionID: String
    public let workerName: String
    /// 1 for the first execution of the job, 2 for the second, and so on, whatever the reason for a new one was.
    public let attempt: Int
    /// A number that grows with every execution of this job, so it orders them. To protect a resource that several jobs
    /// share, use the token of a lock instead.
    public let token: Int64
    /// How many earlier executions ended because their worker was lost.
    public let crashes: Int
    public let runtime: any Runtime
    /// When the job's timeout passes; nil if it has none.
    public let deadline: Instant?

    let repetition: Int64
    let workersLogger: Logger
    let lease: ExecutionLease
    /// The worker's client.
    package let store: RedisClient
    /// The client of the job's partition.
    package let client: RedisClient
    let keys: RQKeys
    package let locks: LockCluster?
    let unsavedMeta: UnsavedMeta
    let metaWriter: MetaWriter
    var shutdown: ShutdownFlag

    /// Whether the worker has been asked to stop. The handler then has ``WorkerConfiguration/grace`` at most, so it
    /// should begin nothing that must not be cut off.
    public var isWorkerStopping: Bool { shutdown.isSet }

    /// A logger with the job and the execution as metadata. Each access creates a new one, because few handlers log.
    /// Keep it in a variable if you log much.
    public var logger: Logger {
        var logger = workersLogger
        let info = ExecutionInfo(jobID: jobID, queue: queue, executionID: executionID, attempt: attempt, token: token)
        for (key, value) in info.metadata { logger[metadataKey: key] = value }
        return logger
    }

    /// When the lease ends unless the worker renews it. The worker does that three times per lease.
    public var leaseDeadline: Instant { lease.deadline }

    /// A key for one step of this job. It is the same in every execution, so a receiver can recognise a repeated
    /// effect. Each ``Repetition`` has keys of its own, because its effects are meant to happen again.
    public func idempotencyKey(step: String) -> String {
        repetition == 0 ? "\(jobID):\(step)" : "\(jobID).\(repetition):\(step)"
    }
}
