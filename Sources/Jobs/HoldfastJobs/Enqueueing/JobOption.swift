public import Foundation
public import HoldfastRuntime

/// An option for enqueueing a job, as in `queue.enqueue(Resize(path: path), .delay(.seconds(5)))`.
public struct JobOption: Sendable {
    let apply: @Sendable (inout JobOptions) -> Void

    init(_ apply: @escaping @Sendable (inout JobOptions) -> Void) { self.apply = apply }
}

extension JobOptions: ExpressibleByArrayLiteral {
    public init(arrayLiteral options: JobOption...) { self = JobOptions().adding(options) }

    /// These options, followed by `options`. If both set the same thing, the last one wins.
    public func adding(_ options: [JobOption]) -> JobOptions {
        options.reduce(into: self) { $1.apply(&$0) }
    }
}

// ---- When and where

extension JobOption {
    /// Not before `time`. Workers check for due jobs once a second.
    public static func at(_ time: WallTime) -> JobOption { JobOption { $0.start = .at(time) } }

    /// Not before `date`. Workers check for due jobs once a second.
    public static func at(_ date: Date) -> JobOption { JobOption { $0.start = .at(date) } }

    /// Not before `span` has passed.
    public static func delay(_ span: Duration) -> JobOption { JobOption { $0.start = .after(span) } }

    /// Before the jobs that already wait in the queue.
    public static var front: JobOption { JobOption { $0.atFront = true } }

    /// After these jobs have finished. With `orFailed` they may also have failed for good.
    public static func after(_ jobs: JobID..., orFailed: Bool = false) -> JobOption {
        after(jobs, orFailed: orFailed)
    }

    public static func after(_ jobs: [JobID], orFailed: Bool = false) -> JobOption {
        JobOption {
            $0.dependencies += jobs
            if orFailed { $0.toleratesFailedDependencies = true }
        }
    }
}

// ---- Which

extension JobOption {
    public static func id(_ id: JobID) -> JobOption { JobOption { $0.id = id } }

    /// Lets the job have the id of one that has ended.
    public static var again: JobOption { JobOption { $0.isAgain = true } }

    /// Allows only one live job with this key; see ``JobOptions/UniqueKey``.
    public static func unique(
        _ key: String, whenLive: JobOptions.UniqueKey.WhenLive = .refuse
    ) -> JobOption {
        JobOption { $0.unique = JobOptions.UniqueKey(key, whenLive: whenLive) }
    }

    /// Limits how many jobs with this key run at the same time, and how fast they start; see ``JobLimit``.
    public static func limit(
        _ key: String, concurrency: Int = JobLimit.maximumConcurrency, rate: JobLimit.Rate? = nil
    ) -> JobOption {
        JobOption { $0.limit = JobLimit(key, concurrency: concurrency, rate: rate) }
    }

    public static func group(_ group: GroupName) -> JobOption { JobOption { $0.group = group } }

    public static func description(_ text: String) -> JobOption { JobOption { $0.description = text } }

    /// Adds a value to ``JobOptions/meta``.
    public static func meta(_ name: String, _ value: any Encodable & Sendable) -> JobOption {
        JobOption { $0.meta[name] = value }
    }
}

// ---- How long and how often

extension JobOption {
    /// The time limit for one execution; nil means none.
    public static func timeout(_ span: Duration?) -> JobOption { JobOption { $0.timeout = span } }

    /// The job expires if it has waited this long in its queue.
    public static func queueTTL(_ span: Duration) -> JobOption { JobOption { $0.queueTTL = span } }

    /// How long the record and the result stay after a success.
    public static func resultTTL(_ retention: Retention) -> JobOption { JobOption { $0.resultTTL = retention } }

    /// How long the record stays after a failure.
    public static func failureTTL(_ retention: Retention) -> JobOption { JobOption { $0.failureTTL = retention } }

    /// Tries the job again if an execution fails.
    public static func retry(_ policy: RetryPolicy) -> JobOption { JobOption { $0.retry = policy } }

    /// Runs the job `times` more times after the first success, with `intervals` between the runs. The last interval is
    /// used for all further runs.
    public static func repeated(_ times: Int, every intervals: Duration...) -> JobOption {
        JobOption { $0.repetition = Repetition(times: times, intervals: intervals) }
    }
}

// ---- Notifications

extension JobOption {
    public static func onSuccess(_ callback: Callback) -> JobOption { JobOption { $0.onSuccess = callback } }

    public static func onFailure(_ callback: Callback) -> JobOption { JobOption { $0.onFailure = callback } }

    public static func onStopped(_ callback: Callback) -> JobOption { JobOption { $0.onStopped = callback } }

    /// Adds a webhook to ``JobOptions/webhooks``.
    public static func webhook(_ webhook: Webhook) -> JobOption { JobOption { $0.webhooks.append(webhook) } }
}
