package import CoreMetrics
package import HoldfastRedis
import HoldfastRuntime

/// Gauges of the queues and workers on a server. ``refresh(_:)`` updates them.
///
/// - `holdfast_job_queue_jobs`, with the dimensions `queue` and `state` (`queued`, `started`, `finished`, `failed`,
///   `deferred`, `scheduled`, `canceled`).
/// - `holdfast_job_queue_latency_seconds`, with `queue`: how long the next job has waited; 0 if there is none.
/// - `holdfast_job_queue_paused`, with `queue`: 1 while the queue is paused or all queues are suspended.
/// - `holdfast_job_workers`, with `state` (`busy`, `idle`, `other`): all workers of the server, including Python's.
package struct StoreMeters: Sendable {
    private struct QueueMeters: Sendable {
        let jobs: [Meter]
        let latency: Meter
        let paused: Meter
    }

    private static let states = ["queued", "started", "finished", "failed", "deferred", "scheduled", "canceled"]
    private static let workerStates = ["busy", "idle", "other"]

    private let names: [QueueName]
    private let queues: [QueueMeters]
    private let workers: [Meter]
    private let keys: RQKeys

    /// - Parameter queues: The queues to measure. Keep their number small, because each adds its own time series.
    package init(_ factory: any MetricsFactory, queues: [QueueName], keys: RQKeys = .standard) {
        let prefix = "holdfast_job_"
        names = queues
        self.keys = keys
        self.queues = queues.map { queue in
            let dimensions = [("queue", queue.text)]
            return QueueMeters(
                jobs: Self.states.map {
                    Meter(label: prefix + "queue_jobs", dimensions: dimensions + [("state", $0)], factory: factory)
                },
                latency: Meter(label: prefix + "queue_latency_seconds", dimensions: dimensions, factory: factory),
                paused: Meter(label: prefix + "queue_paused", dimensions: dimensions, factory: factory))
        }
        workers = Self.workerStates.map {
            Meter(label: prefix + "workers", dimensions: [("state", $0)], factory: factory)
        }
    }

    /// - Throws: ``JobsError`` with `redis`. Then the gauges keep their values.
    package func refresh(_ client: RedisClient) async throws(JobsError) {
        let (measured, isSuspended) = try await JobsError.wrapping { () async throws(RedisError) in
            try await JobsOverview.measure(names.map(\.text), client, keys.on(client))
        }
        for (meters, queue) in zip(queues, measured) {
            let counts = queue.counts
            let numbers = [
                counts.queued, counts.started, counts.finished, counts.failed, counts.deferred, counts.scheduled,
                counts.canceled,
            ]
            for (meter, number) in zip(meters.jobs, numbers) { meter.set(number) }
            meters.latency.set(queue.latency?.seconds ?? 0)
            meters.paused.set(queue.isPaused || isSuspended ? 1 : 0)
        }
        let states = try await JobsError.wrapping { () async throws(RedisError) in
            try await JobsOverview.workerStates(client, keys.on(client))
        }
        let (busy, idle) = (states["busy"] ?? 0, states["idle"] ?? 0)
        let others = states.values.reduce(0, +) - busy - idle
        for (meter, number) in zip(workers, [busy, idle, others]) { meter.set(number) }
    }
}
