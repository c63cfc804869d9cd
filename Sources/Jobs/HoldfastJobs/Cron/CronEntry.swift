public import HoldfastRuntime

/// A job that is enqueued regularly, by a schedule.
public struct CronEntry: Sendable {
    /// Must be unique among the entries with the same key prefix: 1 to ``maximumNameLength`` letters, digits, `_` and
    /// `-`.
    public let name: String
    public let schedule: CronSchedule
    public let queue: QueueName
    /// The job to enqueue. Its id consists of the entry's name and the due time.
    public let job: NewJob

    public static let maximumNameLength = 128

    /// - Parameter job: Any options are allowed, except an id, a start time and dependencies. With a unique key, a tick
    ///   is skipped while the job of an earlier one is live.
    /// - Throws: ``JobsError`` with `invalid`, `unreadable` or `tooLarge`.
    public init(_ name: String, _ schedule: CronSchedule, queue: QueueName, _ job: NewJob) throws(JobsError) {
        guard JobID.isValid(name), name.utf8.count <= Self.maximumNameLength else {
            throw JobsError(
                .invalid,
                "\"\(name.prefix(80))\" is not a name for a cron entry: use 1 to \(Self.maximumNameLength) letters, "
                    + "digits, _ and -")
        }
        guard job.options.id == nil, job.options.start == nil, job.options.dependencies.isEmpty else {
            throw JobsError(.invalid, "the job of a cron entry must not have an id, a start time or dependencies")
        }
        _ = try job.fields(queue: queue)
        self.name = name
        self.schedule = schedule
        self.queue = queue
        self.job = job
    }

    /// The id of the job for one tick: the entry's name and the Unix second of the due time.
    public func jobID(due: WallTime) -> JobID {
        JobID(unchecked: "\(name)-\(due.microseconds / 1_000_000)")
    }
}
