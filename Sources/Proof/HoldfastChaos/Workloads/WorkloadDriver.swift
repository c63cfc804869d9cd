import HoldfastJobs
import HoldfastRuntime

/// The run's side of a workload: prepares, asks for work, and calls the witnesses.
protocol WorkloadDriver: Sendable {
    /// Before any worker is started.
    func prepare() async throws

    /// Whether at least so many connections to the store have been opened since ``prepare()``, and are still open.
    func isStoreUsed(by clients: Int) async -> Bool

    /// Asks for work until `deadline`.
    func produce(until deadline: Instant) async throws

    /// Whether nothing waits or runs any more.
    func isDone() async throws -> Bool

    /// Lets the resources themselves say what happened, after the last worker has ended.
    func testify() async throws

    func progress() async throws -> WorkloadProgress

    func close() async
}

extension WorkloadDriver {
    /// Holdfast's own workers say when they are ready.
    func isStoreUsed(by clients: Int) async -> Bool { false }
}

struct WorkloadProgress: Sendable, Hashable {
    var asked = 0
    var applied = 0
    var waiting = 0
    /// Jobs that were given up.
    var failed = 0
    /// Why the run shows nothing if ``applied`` is zero; nil if the work is of a kind that the run cannot count.
    var idleness: String? = "nothing was done"
    /// What the user should know if the work does not end in time.
    var obstacle: String?
    /// The jobs of an application that had to end and have not, and those that are scheduled for after the run.
    var dueJobs = 0
    var laterJobs = 0
}

extension QueueCounts {
    /// A job that a dead worker still holds is not lost.
    var unended: Int { queued + started + scheduled }
}
