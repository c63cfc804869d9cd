import HoldfastJobs
import HoldfastRedis

/// Notices that a job for which a run waits was stopped, canceled or deleted, or has expired.
///
/// A dependent of the job wakes the run, but these endings free no dependents. The watch is a job too, so that waiting
/// adds nothing to the journal.
struct JobWatch: Codable, Sendable {
    /// The first pause, by which each later one grows.
    static let pause: Duration = .seconds(10)
    private static let longestPause: Duration = .seconds(300)

    var run: String
    var job: String
    /// The dependent.
    var alarm: String

    /// - Throws: `RetryLater` while the job is live, and if the store fails.
    func look(in store: RunStore, _ context: JobContext) async throws {
        let pause: Duration = min(Self.pause * context.attempt, Self.longestPause)
        let isDone: Bool
        do { isDone = try await settle(in: store, context.queue) } catch {
            throw RetryLater(after: Self.pause, maximum: .max, "\(error)")
        }
        if !isDone { throw RetryLater(after: pause, maximum: .max, "the run \(run) still waits for the job \(job)") }
    }

    private func settle(in store: RunStore, _ name: QueueName) async throws -> Bool {
        let (queue, alarm): (Queue, JobID) = (Queue(name, client: store.client, keys: store.keys), try JobID(alarm))
        guard try await queue.fetch(alarm)?.status == .deferred else { return true }
        if try await store.record(of: run)?.status.isOver == false {
            if try await queue.fetch(try JobID(job))?.status.isFinal == false { return false }
            _ = try await store.call(RunScripts.wake, [RedisArgument(run), ""])
        }
        try await JobAdministration(store.client, keys: store.keys).delete(alarm)
        return true
    }
}
