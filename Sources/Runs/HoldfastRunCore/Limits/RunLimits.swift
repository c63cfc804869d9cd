import HoldfastRuntime

/// Limits for the runs of one agent or workflow, which all workers keep together. A run that must wait for one of them
/// needs no worker meanwhile.
///
/// Only the limits that a caller passes at the start are stored with a run. So only a worker knows a deadline in the
/// deployed code. If that passes while the run waits for a worker or for its conversation, the run is cancelled when a
/// worker takes it, and begins no step. A run with a delay occupies its conversation during the delay already.
public struct RunLimits: Sendable, Hashable {
    /// How often runs may begin: no span of the length ``window`` has more than ``runs``.
    public struct Rate: Sendable, Hashable {
        public var runs: Int
        public var window: Duration

        public init(runs: Int, per window: Duration = .seconds(60)) { (self.runs, self.window) = (runs, window) }
    }

    package static let longestSpan: Duration = .seconds(1_000_000_000)

    public var concurrency: RunConcurrency
    public var rate: Rate?
    /// A run is cancelled so long after its start, or after the end of its delay. Waits count. Resuming an ended run
    /// grants the time again.
    public var deadline: Duration?

    public init(concurrency: RunConcurrency = RunConcurrency(), rate: Rate? = nil, deadline: Duration? = nil) {
        (self.concurrency, self.rate, self.deadline) = (concurrency, rate, deadline)
    }

    /// These limits, and those of `other` where these set none.
    package func completed(by other: RunLimits) -> RunLimits {
        let perContext: [String: Int] = concurrency.perContext.merging(other.concurrency.perContext) { own, _ in own }
        return RunLimits(
            concurrency: RunConcurrency(runs: concurrency.runs ?? other.concurrency.runs, perContext: perContext),
            rate: rate ?? other.rate, deadline: deadline ?? other.deadline)
    }

    package func check() throws(RunError) {
        for count in [concurrency.runs, rate?.runs].compactMap(\.self) + concurrency.perContext.values where count < 1 {
            throw .invalid("a limit must allow at least one run, not \(count)")
        }
        for span in [rate?.window, deadline].compactMap(\.self)
        where !(.milliseconds(1)...Self.longestSpan).contains(span) {
            throw .invalid("a deadline and the span of a rate must be 1 ms to \(Self.longestSpan), not \(span)")
        }
    }

    var json: JSONValue {
        var members: [String: JSONValue] = [:]
        members["runs"] = concurrency.runs.map { .integer(Int64($0)) }
        members["perContext"] = .object(concurrency.perContext.mapValues { .integer(Int64($0)) })
        members["rate"] = rate.map { [.integer(Int64($0.runs)), .integer($0.window.milliseconds)] }
        members["deadlineMilliseconds"] = deadline.map { .integer($0.milliseconds) }
        return .object(members)
    }

    package init(stored json: JSONValue?) {
        self.init(deadline: json?["deadlineMilliseconds"]?.integer.map { .milliseconds($0) })
        concurrency.runs = json?["runs"]?.integer.map { Int($0) }
        concurrency.perContext = json?["perContext"]?.object?.compactMapValues { $0.integer.map { Int($0) } } ?? [:]
        if let runs = json?["rate"]?[0]?.integer, let window = json?["rate"]?[1]?.integer {
            rate = Rate(runs: Int(runs), per: .milliseconds(window))
        }
    }
}
