public import Foundation
public import HoldfastRuntime
package import HoldfastValues

/// How a job is enqueued. The defaults are RQ's. Can be written as a list: `[.id(id), .front]`.
public struct JobOptions: Sendable {
    /// The job's id; nil means a new random one. If you choose a meaningful id, you cannot enqueue a second job with it
    /// while the first one has its record, nor for a day after the first one was due.
    public var id: JobID?
    /// Whether the ``id`` of a job that has ended may be used again, as in RQ.
    public var isAgain = false
    /// False for an id that Holdfast has derived, and that something else protects when its record is gone.
    package var isIDChosen = true
    /// The time limit for one execution; nil means none.
    public var timeout: Duration? = .seconds(180)
    /// How long the record and the result stay after a success; nil means the worker's default (500 s).
    public var resultTTL: Retention?
    /// How long the record stays after a failure; nil means a year.
    public var failureTTL: Retention?
    /// How long the job may wait in its queue. Then it expires silently. Nil means for ever. The time counts from when
    /// the job enters the queue.
    public var queueTTL: Duration?
    /// Whether the job goes before the jobs that already wait.
    public var atFront = false
    /// When the job enters its queue; nil means now.
    public var start: Start?
    /// Allows only one live job with this key.
    public var unique: UniqueKey?
    /// Whether a job that has ended keeps its id too; see ``Queue/enqueueOnce(_:beside:)``.
    var isOnce: Bool = false
    /// The function of an outside caller's job. The store refuses the job if that function stands behind an approval.
    package var functionToCheck: String?
    /// The token of the ``IDReservation`` of its id.
    var reservation: String?
    /// With ``Queue/enqueueOnce(_:beside:)``, the job replaces one of a lower generation that has ended without
    /// success.
    package var generation: Int = 0
    /// Whether the job fails if an execution is lost or cut off. Otherwise it returns to its queue.
    package var isAtMostOnce: Bool = false
    /// What the run's call that enqueues the job does not do for its function.
    package var lackedGuards: [ToolGuard] = []
    /// Where a worker with lock nodes marks each execution, so that it repeats none that the store has forgotten.
    package var marks: WorkMarks?
    /// The jobs that must have succeeded before this one starts, at most ``NewJob/maximumDependencies``. Each must
    /// exist. If one of them fails, this job waits until that one is run again and finishes, and is canceled when the
    /// failed record is gone.
    public var dependencies: [JobID] = []
    /// The dependencies that count as finished if the job's partition has no record of them.
    package var looseDependencies: Set<JobID> = []
    /// Whether the dependencies may also have failed for good.
    public var toleratesFailedDependencies = false
    /// What to do if an execution fails; nil means no retry.
    public var retry: RetryPolicy?
    /// How to run the job again after a success; nil means not at all.
    public var repetition: Repetition?
    /// The group that counts the job.
    public var group: GroupName?
    /// Limits how many jobs with the same key run at the same time, and how fast they start.
    public var limit: JobLimit?
    /// The function to call after a success.
    public var onSuccess: Callback?
    /// The function to call after every failed execution.
    public var onFailure: Callback?
    /// The function to call after the job was stopped on request.
    public var onStopped: Callback?
    /// The HTTP requests to send when the job has ended, at most ``NewJob/maximumWebhooks``.
    public var webhooks: [Webhook] = []
    /// Additional data for people and tools, stored as a JSON object.
    public var meta: [String: any Encodable & Sendable] = [:]
    /// The text that RQ's tools show; nil means the call, such as `tasks.add(1, b=2)`.
    public var description: String?

    /// When a job enters its queue. A time in the past means now. Workers check for due jobs once a second.
    public enum Start: Sendable, Hashable {
        case at(WallTime)
        /// Counts from when the job is enqueued, by the server's clock.
        case after(Duration)
    }

    /// A key that only one live job may have. A job is live while it is created, waiting, running, deferred, scheduled
    /// or between retries.
    ///
    /// The state of the job's record decides, never a timeout. So the key is free again as soon as the job has ended,
    /// was deleted or has expired.
    public struct UniqueKey: Sendable, Hashable {
        /// 1 to 256 bytes. All queues with the same prefix share the keys.
        public var text: String
        public var whenLive: WhenLive

        public enum WhenLive: Sendable, Hashable {
            /// Throws ``JobsError`` with `alreadyLive`, which contains the live job's id.
            case refuse
            /// Enqueues nothing, and returns the live job's id.
            case adopt
        }

        public init(_ text: String, whenLive: WhenLive = .refuse) {
            self.text = text
            self.whenLive = whenLive
        }
    }

    /// Whether the caller has chosen an id or a unique key, or named dependencies.
    var isNamed: Bool { id != nil || unique != nil || !dependencies.isEmpty }

    public init() {}

    public init(
        id: JobID? = nil, timeout: Duration? = .seconds(180), resultTTL: Retention? = nil,
        failureTTL: Retention? = nil, queueTTL: Duration? = nil, atFront: Bool = false, retry: RetryPolicy? = nil,
        meta: [String: any Encodable & Sendable] = [:], description: String? = nil
    ) {
        self.id = id
        self.timeout = timeout
        self.resultTTL = resultTTL
        self.failureTTL = failureTTL
        self.queueTTL = queueTTL
        self.atFront = atFront
        self.retry = retry
        self.meta = meta
        self.description = description
    }
}

extension JobOptions.Start {
    public static func at(_ date: Date) -> JobOptions.Start {
        let microseconds = (date.timeIntervalSince1970 * 1e6).rounded()
        // Dates beyond the range of `Int64` become its ends.
        return .at(WallTime(microseconds: Int64(exactly: microseconds) ?? (microseconds < 0 ? .min : .max)))
    }
}
