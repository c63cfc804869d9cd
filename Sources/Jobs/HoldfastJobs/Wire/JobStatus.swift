/// The status of a job. These are RQ's values. Do not add any, because Python's readers reject unknown ones.
public enum JobStatus: String, Sendable, Hashable, CaseIterable {
    case created, queued, finished, failed, started, deferred, scheduled, stopped, canceled
    /// RQ 3.0: the job waits for a place in its limit.
    case rateLimited = "rate_limited"
    /// RQ 3.0: the job's dependencies are met, and it is about to enter its queue.
    case readyToEnqueue = "ready_to_enqueue"

    /// Whether the job has ended. Then its id can be used again.
    public var isFinal: Bool {
        switch self {
        case .finished, .failed, .stopped, .canceled: true
        case .created, .queued, .started, .deferred, .scheduled, .rateLimited, .readyToEnqueue: false
        }
    }
}
