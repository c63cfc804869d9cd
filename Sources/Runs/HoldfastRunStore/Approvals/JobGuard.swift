package import HoldfastJobs

/// Keeps outside callers, such as HTTP clients and models, away from the jobs that Holdfast itself depends on, and
/// from functions that stand behind an approval.
public struct JobGuard: Sendable {
    /// Functions that callers may enqueue although they are internal or stand behind an approval.
    public var allowedFunctions: Set<String>
    /// Internal queues that callers may use.
    public var allowedQueues: Set<String>
    /// Functions behind an approval that this process knows, beside those that the store lists.
    package var guardedFunctions: @Sendable () async -> Set<String> = { [] }

    public init(allowedFunctions: Set<String> = [], allowedQueues: Set<String> = []) {
        self.allowedFunctions = allowedFunctions
        self.allowedQueues = allowedQueues
    }

    /// Checks a job of an outside caller.
    /// - Parameter isIDDerived: Whether Holdfast has chosen the job's id, and not the caller.
    /// - Returns: the job to enqueue. The store refuses it then, if it lists the function as guarded.
    /// - Throws: `JobsError` with `forbidden` if the caller may not enqueue it.
    package func admit(_ job: NewJob, to queue: Queue, isIDDerived: Bool = false) async throws(JobsError) -> NewJob {
        if InternalWork.includes(queue: queue.name.text), !allowedQueues.contains(queue.name.text) {
            throw JobsError(
                .forbidden,
                "the queue \(queue.name) is Holdfast's own: use another one, or start the server with --allow-queue")
        }
        if !isIDDerived, let id = job.options.id, try await Self.isReserved(id: id.text, in: queue) {
            throw JobsError(.forbidden, "Holdfast gives ids like \(id) to its own jobs: choose another id")
        }
        let function: String = try job.payload.function()
        if allowedFunctions.contains(function) || InternalWork.harmlessFunctions.contains(function) { return job }
        if InternalWork.includes(function: function) {
            throw JobsError(
                .forbidden,
                "the function \(function) is Holdfast's own: only a server with --allow-function enqueues it")
        }
        if await guardedFunctions().contains(function) { throw .guarded(function) }
        var job: NewJob = job
        job.options.functionToCheck = function
        return job
    }

    /// Whether a job is one of a run, or is in an internal queue, so that its result is not for callers.
    package func hides(_ id: String, in queue: String) -> Bool {
        RunNames.isOfRun(id: id) || InternalWork.includes(queue: queue) && !allowedQueues.contains(queue)
    }

    /// A job that has taken the id of a coming cron job would be executed in its place.
    private static func isReserved(id: String, in queue: Queue) async throws(JobsError) -> Bool {
        if RunNames.isDerived(id: id) { return true }
        guard let entry = id.wholeMatch(of: /(.+)-\d{10}/)?.output.1 else { return false }
        return try await CronTable(client: queue.client, keys: queue.keys).contains(String(entry))
    }
}
