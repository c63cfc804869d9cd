import HoldfastJobs
import HoldfastProcess
import HoldfastRedis
import HoldfastRuntime

/// The jobs of an application that have not ended, as its brokers tell them.
struct Backlog: Sendable {
    /// What a worker of RQ or Celery has found in its broker, and what it holds itself.
    struct Answer: Sendable, Decodable {
        struct Job: Sendable, Decodable {
            let id: String
            /// In Unix seconds.
            let due: Double
        }

        /// When it began to look, in nanoseconds of the clock of the history.
        let time: Int64
        let open: Int
        let scheduled: [Job]
    }

    /// The jobs that wait in a queue, or that a worker has taken and not acknowledged.
    private(set) var open: Int = 0
    /// The times of the scheduled jobs in Unix seconds, by their ids.
    private(set) var scheduled: [String: Double] = [:]
    /// Whether each worker of RQ or Celery has answered. One of RQ does that only between its jobs.
    private(set) var isComplete: Bool = true

    /// The queues of a store that some worker serves.
    static func servedQueues(of store: RedisClient) async throws(JobsError) -> Set<QueueName> {
        Set(try await JobsOverview.read(store).workers.flatMap(\.queues).compactMap { try? QueueName($0) })
    }

    mutating func add(_ queues: Set<QueueName>, of store: RedisClient) async throws(JobsError) {
        for queue in queues.map({ Queue($0, client: store) }) {
            let counts = try await queue.counts()
            open += counts.queued + counts.started
            guard counts.scheduled > 0 else { continue }
            for job in try await queue.scheduled(limit: counts.scheduled) { scheduled[job.id.text] = job.due.seconds }
        }
        open += try await JobAdministration(store).limits().map(\.waiting).reduce(0, +)
    }

    /// - Parameter time: Older answers say nothing about the present.
    mutating func add(_ census: [(pid: Int32, answer: Answer?)], since time: Instant) {
        let current = census.map { (pid: $0.pid, answer: $0.answer?.time ?? 0 < time.nanoseconds ? nil : $0.answer) }
        let answers = current.compactMap(\.answer)
        let isAnySilent = current.contains { $0.answer == nil && ProcessIdentity(pid: $0.pid) != nil }
        isComplete = census.isEmpty || !answers.isEmpty && !isAnySilent
        // The workers share their queues, so a sum would count a job several times.
        open = max(open, answers.map(\.open).max() ?? 0)
        for job in answers.flatMap(\.scheduled) { scheduled[job.id] = job.due }
    }
}
