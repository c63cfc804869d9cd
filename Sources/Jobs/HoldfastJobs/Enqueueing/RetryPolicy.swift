/// What to do if an execution fails: RQ's `Retry`. Python's workers follow it too.
public struct RetryPolicy: Sendable, Hashable {
    /// How many more executions there may be after the first, 1 to ``maximumRetries``.
    public var maximum: Int
    /// The pauses before the retries, in whole seconds (rounded up). Empty means no pause. If there are fewer pauses
    /// than retries, the first pause is used for the extra retries, and then all pauses follow in order. That is RQ's
    /// rule.
    public var intervals: [Duration]
    /// The random part of each pause, 0 to 1. With 1 the pause is uniform between zero and the interval ("full
    /// jitter"). Python's workers always use the whole interval.
    public var jitter: Double
    /// Whether a retry goes before the jobs that already wait.
    public var atFront: Bool

    public static let maximumRetries = 10_000
    /// How many intervals a policy may have.
    public static let maximumIntervals = 1000

    public init(maximum: Int, intervals: [Duration] = [], jitter: Double = 0, atFront: Bool = false) {
        self.maximum = maximum
        self.intervals = intervals
        self.jitter = jitter
        self.atFront = atFront
    }

    /// Pauses that double from `first` up to `cap`. Each is random between zero and that value (Brooker, *Exponential
    /// Backoff And Jitter*, AWS 2015). At most ``maximumIntervals`` retries.
    public static func exponential(
        _ maximum: Int, first: Duration = .seconds(1), cap: Duration = .seconds(3600), jitter: Double = 1
    ) -> RetryPolicy {
        let cap = max(cap, .seconds(1))
        var intervals: [Duration] = []
        var next = min(max(first, .seconds(1)), cap)
        for _ in 0..<max(0, min(maximum, maximumIntervals + 1)) {
            intervals.append(next)
            next = next > cap / 2 ? cap : next * 2
        }
        return RetryPolicy(maximum: maximum, intervals: intervals, jitter: jitter)
    }

    func fields() throws(JobsError) -> [JobField] {
        guard (1...Self.maximumRetries).contains(maximum), intervals.count <= Self.maximumIntervals,
            intervals.allSatisfy({ $0 >= .zero }), (0...1).contains(jitter)
        else {
            throw JobsError(
                .invalid,
                "a retry policy needs 1 to \(Self.maximumRetries) retries, at most \(Self.maximumIntervals) intervals, "
                    + "none of them negative, and a jitter of 0 to 1")
        }
        let seconds = (intervals.isEmpty ? [.zero] : intervals).map(\.secondsRoundedUp)
        var fields = [
            JobField(.retriesLeft, String(maximum)), JobField(.retryIntervals, JSONList.write(seconds)),
        ]
        if jitter > 0 { fields.append(JobField(.retryJitter, String(jitter))) }
        if atFront { fields.append(JobField(.atFrontOnRetry, "1")) }
        return fields
    }
}
