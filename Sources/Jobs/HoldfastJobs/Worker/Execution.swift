import HoldfastRedis
import HoldfastRuntime
import HoldfastValues

/// One execution of a job by this worker, from the take until its outcome is recorded.
final class Execution: Sendable {
    /// Why a job is interrupted.
    enum Interruption: Sendable, Hashable {
        /// Redis says that the execution is no longer registered.
        case leaseLost
        /// The lease could not be renewed in time, so other workers may have the job.
        case leaseExpired
        case timedOut
        /// The worker shuts down.
        case stopping
        /// The job was stopped on request, and that is recorded already.
        case stopped
        /// RQ's `kill-horse`: this execution fails.
        case killed
    }

    /// The index of a ``WorkerPartition``.
    let partition: Int
    let queue: QueueName
    let job: JobID
    let id: String
    let data: [UInt8]
    let timeout: Duration?
    let token: Int64
    let attempt: Int
    let crashes: Int
    /// How often the job has succeeded before, if it repeats.
    let repetition: Int64
    let marks: WorkMarks?
    /// How many seconds the record stays after a success. The take script says it, and the completion sends it back.
    let keep: String
    /// How long the job waited in its queue; nil if its record does not say since when.
    let waited: Duration?
    /// The server's time of the claim.
    let claimedAt: WallTime
    /// When the reply of the take arrived, by this machine's clock.
    let arrivedAt: Instant
    let lease: ExecutionLease

    /// - Parameter sentAt: The time before the take was sent. The lease counts from then.
    init(
        queue: QueueName, job: JobID, id: String, data: [UInt8], waited: Duration?, terms: Terms,
        claimedAt: WallTime, sentAt: Instant, arrivedAt: Instant, lease: Duration, partition: Int = 0
    ) {
        self.partition = partition
        self.queue = queue
        self.job = job
        self.id = id
        self.data = data
        self.waited = waited
        timeout = terms.timeout
        token = terms.token
        attempt = terms.attempt
        crashes = terms.crashes
        repetition = terms.repetition
        marks = terms.marks
        keep = terms.keep
        self.claimedAt = claimedAt
        self.arrivedAt = arrivedAt
        self.lease = ExecutionLease(deadline: sentAt.advanced(by: lease))
    }

    /// A number in `0..<1` that follows from the id, so a repeated call uses the same one.
    var chance: Double { Double(PartitionLayout.hash(id) >> 11) * 0x1p-53 }

    /// The arguments by which scripts identify the execution: queue, job, execution.
    var address: [RedisArgument] { [RedisArgument(queue.text), RedisArgument(job.text), RedisArgument(id)] }

    /// Converts a time of this machine's clock to the server's. The result is never too late, and too early by at most
    /// the time that the reply travelled.
    func serverTime(at now: Instant) -> WallTime {
        WallTime(microseconds: claimedAt.microseconds + arrivedAt.duration(to: now).nanoseconds / 1000)
    }

    var info: ExecutionInfo {
        ExecutionInfo(
            jobID: job, queue: queue, executionID: id, attempt: attempt, token: token, waited: waited,
            call: JobFunction(data: data))
    }
}
