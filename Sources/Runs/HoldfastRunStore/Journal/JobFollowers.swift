package import HoldfastJobs
import HoldfastRedis

/// The two jobs that wake a run when the job of one of its calls has ended: an alarm, and a ``JobWatch``.
///
/// No lease guards their deletion, and a worker that has lost the run may send it late. So each attempt has its own,
/// and they are deleted only when the journal says that this attempt waits no longer.
package struct JobFollowers: Sendable {
    private let job: JobID
    private let run: String
    private let alarm: String

    package init(of job: JobID, for run: String, at place: CallPlace, attempt: Int) {
        self.job = job
        self.run = run
        alarm = "\(RunNames.stem(of: run))-j\(place.step)-\(place.index)\(attempt > 1 ? "t\(attempt)" : "")"
    }

    private var watch: String { alarm + "w" }

    func enqueue(in queue: QueueName, _ store: RunStore) async throws(RunError) {
        do {
            var alarming = JobOptions(
                id: try JobID(alarm), resultTTL: .span(.zero), description: "wakes agent run \(run)")
            alarming.dependencies = [job]
            alarming.looseDependencies = [job]
            alarming.toleratesFailedDependencies = true
            var watching: JobOptions = [.id(try JobID(watch)), .resultTTL(.span(.zero)), .delay(JobWatch.firstPause)]
            watching.repetition = JobWatch.repetition
            let followers = [
                try NewJob(RunScripts.alarmFunction, keywords: ["run": run, "alarm": ""], options: alarming),
                try NewJob(
                    RunScripts.watchFunction, keywords: ["run": run, "job": job.text, "alarm": alarm],
                    options: watching),
            ]
            // A job can only wait for one of its own partition.
            let beside = try await store.locate(job)
            for follower in followers { try await beside.enqueueUnlessLive(follower, in: queue) }
        } catch {
            throw RunError(error)
        }
    }

    /// A failure does no harm, because the watch deletes both when the run has ended.
    func discard(in store: RunStore) async {
        guard let beside = try? await store.locate(job) else { return }
        // Side by side, they share one sync of the store.
        async let other: Void? = try? beside.discard(JobID(alarm))
        try? await beside.discard(JobID(watch), evenIfRunning: true)
        await other
    }
}
