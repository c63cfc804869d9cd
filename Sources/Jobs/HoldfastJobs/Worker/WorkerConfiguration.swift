/// How a worker works.
public struct WorkerConfiguration: Sendable, Hashable {
    /// Must be unique among live workers: 1 to 128 printable ASCII characters without spaces. Nil means a random name.
    public var name: String?
    /// How many jobs run at the same time.
    public var concurrency = 4
    /// How long an execution stays registered without a renewal. The worker renews it three times as often. If a worker
    /// crashes, its jobs run again this long after its last renewal, plus at most ``maintenanceInterval``. A worker on
    /// the same machine takes them over at once. At least 500 ms.
    public var lease: Duration = .seconds(15)
    /// How often this worker looks for expired executions and for scheduled jobs that are due.
    public var maintenanceInterval: Duration = .seconds(1)
    /// A job fails after this many executions that ended because their worker was lost.
    public var crashLimit = 5
    /// How long running jobs may take to finish after the first ``Worker/shutdown()``. The default leaves time to
    /// end them and give them back within the 30 s after which Kubernetes kills a process.
    public var grace: Duration = .seconds(20)
    /// How long cancelled handlers may take to return. Then their jobs return to their queues while the handlers still
    /// run.
    public var unwinding: Duration = .seconds(2)
    /// Whether the worker ends when its queues are empty and its jobs are done, instead of waiting for more.
    public var burst = false
    /// Which of its queues the worker looks at first.
    public var order = QueueOrder.strict
    /// The worker ends after this many executions, including those that it returned unfinished. Nil means no limit.
    public var maximumJobs: Int?
    /// The worker ends after it had nothing to do for this long. Nil means no limit.
    public var maximumIdle: Duration?
    /// False if the observer tells people of the events. Then the log does not repeat them.
    package var logsEvents = true
    /// False if another process executes the jobs and may outlive this one, without holding its ``LivenessLock``.
    package var provesDeath = true

    /// How many seconds the scores in `rq:wip` lie after the end of the lease. RQ's own maintenance (also `rq info`)
    /// fails a started job whose score has passed, unless the job has retries left. Our repair runs the job again, so
    /// it must come first. If no Holdfast worker is left, Python's maintenance takes over after this time. It is fixed
    /// because all workers of a queue must agree.
    package static let margin = 600
    /// After how many seconds without a heartbeat a worker disappears from RQ's lists.
    static let staysListed = 60
    /// For how long after its last heartbeat a worker keeps its name: for its lease. At least 3 s, so that an idle
    /// worker need not send many heartbeats, and at most as long as it is listed.
    var keepsName: Duration { min(max(lease, .seconds(3)), .seconds(Self.staysListed)) }
    var heartbeatInterval: Duration { min(keepsName / 3, .seconds(5)) }
    /// How much one call of a maintenance script does, so that it takes some milliseconds: how many executions it
    /// repairs, how many scheduled jobs it moves, and at how many queues it looks. The worker repeats the call while
    /// there is more to do.
    static let repairBatch = 50
    static let promotionBatch = 200
    static let maintainedQueues = 100
    /// How many unique keys, groups, and members of each group one sweep looks at: a few hundred quick commands. A pass
    /// repeats the sweep at most ``maximumSweeps`` times: 2000 keys and 400 groups.
    static func sweepSample(of kind: JobScripts.Sweep) -> Int {
        switch kind {
        case .uniqueKeys: 100
        case .groups: 20
        case .members: 10
        }
    }
    static let maximumSweeps = 20
    /// How many leases are renewed in one call.
    static let renewalBatch = 200
    /// How many queues get their own connection to wait for jobs. The worker looks at further queues every
    /// ``maintenanceInterval``.
    static let maximumWatchedQueues = 8

    public init() {}

    /// - Throws: ``JobsError`` with `invalid`.
    func validate(queues: [QueueName]) throws(JobsError) {
        try JobsError.require((1...1000).contains(queues.count), "a worker needs 1 to 1000 queues, not \(queues.count)")
        try JobsError.require(Set(queues).count == queues.count, "the same queue is listed twice")
        try JobsError.require(
            (1...10_000).contains(concurrency), "the concurrency must be 1 to 10000, not \(concurrency)")
        try JobsError.require(
            (.milliseconds(500) ... .seconds(3600)).contains(lease), "the lease must be 0.5 s to 3600 s, not \(lease)")
        try JobsError.require(
            (.milliseconds(10) ... .seconds(60)).contains(maintenanceInterval),
            "the maintenance interval must be 10 ms to 60 s, not \(maintenanceInterval)")
        try JobsError.require(
            (1...1_000_000).contains(crashLimit), "the crash limit must be 1 to 1000000, not \(crashLimit)")
        try JobsError.require(
            grace >= .zero && unwinding >= .zero, "the grace and unwinding times must not be negative")
        if case .weighted(let weights) = order {
            try JobsError.require(
                weights.count == queues.count && weights.allSatisfy((1...1000).contains),
                "weights must be 1 to 1000, one for each of the \(queues.count) queues")
        }
        try JobsError.require(maximumJobs.map { $0 >= 1 } ?? true, "a worker must run at least 1 job")
        try JobsError.require(maximumIdle.map { $0 >= .zero } ?? true, "the maximum idle time must not be negative")
        if let name {
            let isPlain = name.utf8.allSatisfy { (33...126).contains($0) }
            try JobsError.require(
                (1...128).contains(name.utf8.count) && isPlain,
                "\"\(name.prefix(80))\" is not a worker name: use 1 to 128 printable ASCII characters without spaces")
        }
    }

    var limits: WorkerStateMachine.Limits {
        WorkerStateMachine.Limits(
            concurrency: concurrency, burst: burst, maximumJobs: maximumJobs, maximumIdle: maximumIdle,
            unwinding: unwinding)
    }
}
