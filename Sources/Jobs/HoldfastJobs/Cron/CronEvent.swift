public import HoldfastRuntime

/// An event of a ``CronScheduler``.
public enum CronEvent: Sendable, Hashable {
    /// The scheduler has started to enqueue jobs: it is alone, or was elected leader.
    case working
    /// The job for one tick was enqueued. It also stands for all ticks that were missed before.
    case enqueued(entry: String, job: JobID, due: WallTime)
    /// The tick was skipped, because a job with its id or unique key is live.
    case skipped(entry: String, due: WallTime)
    /// An entry cannot be read. The scheduler ignores it until it is defined again.
    case unreadable(JobsError)
    /// Redis or the lock nodes failed. The scheduler tries again.
    case troubled(String)
}
