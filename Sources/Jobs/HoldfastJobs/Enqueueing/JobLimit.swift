import HoldfastRuntime

/// Limits how many jobs with the same key run at the same time, and how fast new ones start. The jobs may be in
/// different queues.
///
/// This is RQ 3.0's `RateLimit` with an additional rate. A job over the limit is `rate_limited` and in no queue. When
/// there is room, the oldest job enters its queue. From then on it holds a place, while it waits in the queue and while
/// it runs. It gives the place back when it ends, or when a retry has to wait; then it needs a new place later.
///
/// The rate counts each start, also that of a retry. Python's producers and workers respect the concurrency, but do not
/// know the rate. All jobs with a key share one limit: the job that was enqueued last sets it.
public struct JobLimit: Sendable, Hashable {
    /// 1 to 256 bytes. All queues with the same prefix share the keys.
    public var key: String
    /// How many jobs may wait in queues or run, 1 to ``maximumConcurrency``.
    public var concurrency: Int
    public var rate: Rate?

    /// A number of jobs per time, by a bucket of ``burst`` that fills evenly (the generic cell rate algorithm).
    public struct Rate: Sendable, Hashable {
        /// The average time from one job to the next: 1 ms to 30 days. Workers admit jobs about once a second
        /// (``WorkerConfiguration/maintenanceInterval``), so `burst` should be at least the number of jobs per second.
        public var interval: Duration
        /// How many jobs may start at once after a pause, 1 to ``JobLimit/maximumConcurrency``.
        public var burst: Int

        /// `count` jobs per `period`. Without `burst` all of them may start at once.
        public init(_ count: Int, per period: Duration, burst: Int? = nil) {
            interval = period / Double(max(count, 1))
            self.burst = burst ?? count
        }
    }

    public static let maximumConcurrency = 1_000_000
    static let maximumKeyBytes = 256

    public init(_ key: String, concurrency: Int = JobLimit.maximumConcurrency, rate: Rate? = nil) {
        self.key = key
        self.concurrency = concurrency
        self.rate = rate
    }

    /// - Throws: ``JobsError`` with `invalid`.
    func validate() throws(JobsError) {
        try JobsError.require(
            (1...Self.maximumKeyBytes).contains(key.utf8.count),
            "a limit's key must have 1 to \(Self.maximumKeyBytes) bytes")
        try JobsError.require(
            !key.hasSuffix(":allowed") && !key.hasSuffix(":rate_limited"),
            "a limit's key must not end in :allowed or :rate_limited, because RQ uses such keys itself")
        try JobsError.require(
            (1...Self.maximumConcurrency).contains(concurrency),
            "a limit's concurrency must be 1 to \(Self.maximumConcurrency), not \(concurrency)")
        guard let rate else { return }
        try JobsError.require(
            rate.interval >= .milliseconds(1) && rate.interval <= .seconds(30 * 86400),
            "a limit's rate must be between one job in 30 days and 1000 jobs per second")
        try JobsError.require(
            (1...Self.maximumConcurrency).contains(rate.burst),
            "a limit's burst must be 1 to \(Self.maximumConcurrency), not \(rate.burst)")
    }

    /// The fields of a job's record: two of RQ's, and two of Holdfast's for the rate.
    /// - Throws: ``JobsError`` with `invalid`.
    func fields() throws(JobsError) -> [JobField] {
        try validate()
        var fields = [JobField(.limit, key), JobField(.concurrency, String(concurrency))]
        if let rate {
            fields.append(JobField(.rateInterval, String(rate.interval.seconds)))
            fields.append(JobField(.rateBurst, String(rate.burst)))
        }
        return fields
    }

    /// Reads the limit in a job's record; nil if it has none.
    init?(text: (JobRecordField) -> String?) {
        guard let key = text(.limit), !key.isEmpty,
            let concurrency = text(.concurrency).flatMap({ Int($0) })
        else { return nil }
        self.init(key, concurrency: concurrency, rate: Rate(text: text))
    }
}

extension JobLimit.Rate {
    init?(text: (JobRecordField) -> String?) {
        guard let interval = text(.rateInterval).flatMap({ Double($0) }), interval > 0,
            interval.isFinite
        else { return nil }
        self.interval = .seconds(min(interval, 1e9))
        burst = text(.rateBurst).flatMap { Int($0) } ?? 1
    }
}
