package import HoldfastJobs
import HoldfastRedis

/// A repeating job that wakes a run whose job has ended, until the run has recorded the result.
///
/// A dependent of the job, the alarm, wakes the run at once. But it is not freed if the job is stopped, canceled or
/// deleted, and it is used up if a failed job is requeued. The watch adds nothing to the journal while the job is live.
package struct JobWatch: Codable, Sendable {
    static let firstPause: Duration = .seconds(10)
    static let repetition: Repetition = Repetition(
        times: Repetition.maximumTimes, intervals: [10, 20, 40, 80, 160, 300].map { .seconds($0) })

    var run: String
    var job: String
    var alarm: String

    /// - Parameter store: The partition of the job, which need not be that of the run.
    package func look(in store: RunStore, _ context: JobContext) async throws {
        let holder: RunStore = try await store.locate(run)
        guard try await holder.storedRecord(of: run)?.status.isOver == false else {
            try await store.discard(try JobID(alarm))
            let record: RedisArgument = RedisArgument(store.keys.job(context.jobID))
            _ = try await store.send(RedisCommand("HDEL", record, "repeats_left"))
            return
        }
        let queue: Queue = Queue(context.queue, client: store.client, keys: store.keys)
        if try await queue.fetch(try JobID(job))?.status.isFinal == false { return }
        try await holder.wake(run)
    }
}
