import HoldfastHistory
import HoldfastJobs
import HoldfastRedis
import HoldfastRuntime

/// Waits for the jobs of an application after its load has ended.
///
/// A job can pass from one queue or worker to another while they are read. So the jobs are done only if two readings,
/// one after the other, have found none, and no execution has begun between them.
struct JobDrain: Sendable {
    /// A job that has never begun, and is due after this time, is left for the future.
    private let horizon: WallTime
    /// The queues that the scenario names, and those that workers have served.
    private var queues: Set<QueueName>
    /// When the current reading began.
    private var asked: Instant
    /// The number of executions at the last reading, if that has found no job.
    private var executionsWhenEmpty: Int?
    /// The jobs that must still end, and those that are left for the future, at the last reading.
    private(set) var due: Int = 0
    private(set) var later: Int = 0

    init(of queues: [QueueName], horizon: WallTime, now: Instant) {
        self.queues = Set(queues)
        self.horizon = horizon
        asked = now
    }

    /// - Parameter runs: The queue of the runs, which are judged by their journals.
    mutating func isDone(
        _ work: WorkLog, store: RedisClient, orders: AimOrders, runs: QueueName
    ) async throws(JobsError) -> Bool {
        queues.formUnion(try await Backlog.servedQueues(of: store).filter { !"\($0).".hasPrefix("\(runs).") })
        var backlog = Backlog()
        try await backlog.add(queues, of: store)
        backlog.add(orders.census, since: asked)
        later = backlog.scheduled.count { $0.value > horizon.seconds && work.executions(of: $0.key).isEmpty }
        due = max(backlog.open + backlog.scheduled.count - later, backlog.isComplete ? 0 : 1)
        guard backlog.isComplete else { return false }
        asked = store.runtime.now
        defer { executionsWhenEmpty = due == 0 ? work.executions.count : nil }
        return due == 0 && executionsWhenEmpty == work.executions.count
    }
}
