public import CoreMetrics
public import Tracing

/// The metrics and spans of a worker, for swift-metrics and swift-distributed-tracing.
///
/// The names of all metrics begin with `holdfast_job_`. Each has the dimension `queue`, unless stated otherwise:
/// - `executions`, a counter with the dimension `outcome`: `finished`, `failed` (for good), `requeued` and `scheduled`
///   (failed, and tried again), `stopped` (on request), `returned` (unfinished, to the queue), `stale` (the outcome was
///   refused, because another worker has the job), `lost` (the outcome could not be recorded).
/// - `run_seconds`, a timer: how long handlers run, except for returned jobs.
/// - `wait_seconds`, a timer: how long jobs wait in their queue.
/// - `running`, a meter: the executions that this worker has.
/// - `leases_lost`, `stale_completions_refused`, counters.
/// - `recoveries`, a counter with the dimension `action`: executions of lost workers that this worker has repaired. The
///   job was `requeued`, `failed` (too many crashes) or `dropped` (there was nothing to do).
/// - `recovery_delay_seconds`, a timer: from the end of a lost worker's lease until the repair.
/// - `redis_troubles`, a counter without dimensions: failures of Redis.
///
/// There is one span, `holdfast.job.run` of the kind consumer, around each handler. Its parent is the producer's
/// context, which ``Queue/enqueue(_:)`` stores with the job.
///
/// Both cost next to nothing if the process has not set up metrics or tracing.
public struct JobTelemetry: Sendable {
    public var metrics: any MetricsFactory
    public var tracer: any Tracer

    public init(metrics: any MetricsFactory, tracer: any Tracer) {
        self.metrics = metrics
        self.tracer = tracer
    }

    /// The metrics and tracing systems that the process has set up before this call.
    public static var system: JobTelemetry {
        JobTelemetry(metrics: MetricsSystem.factory, tracer: InstrumentationSystem.tracer)
    }
}
