public import CoreMetrics
public import Tracing

/// Where a lock cluster sends its metrics (swift-metrics) and its spans (swift-distributed-tracing).
///
/// The names of all metrics begin with `holdfast_lock_`:
/// - `acquire_seconds`, a timer with the dimensions `mode` and `outcome` (`acquired`, `held`, `unavailable`,
///   `cancelled` or `invalid`): from the request to the lease or the error.
/// - `rounds`, a recorder: rounds of messages of a successful attempt; 1 is the fast path.
/// - `validity_left_seconds`, a recorder: how long a new lease is valid.
/// - `renewals`, `losses`, `releases`, counters: leases renewed, declared lost, released.
/// - `held`, a meter: leases of this client that are neither released nor lost.
/// - `node_voting`, a meter with the dimension `node`: 1 while the node may vote, as far as this client knows.
/// - `node_reply_seconds`, a timer with the dimension `node`: from a round's request to the node's reply.
///
/// The spans are `holdfast.lock.acquire`, of the kind client, and `holdfast.lock.hold`, in which the body of a scoped
/// lock runs. If the process has set up no metrics or no tracing, they cost next to nothing.
public struct LockTelemetry: Sendable {
    public var metrics: any MetricsFactory
    public var tracer: any Tracer

    public init(metrics: any MetricsFactory, tracer: any Tracer) {
        self.metrics = metrics
        self.tracer = tracer
    }

    /// The metrics and tracing that the process has set up when this is called.
    public static var system: LockTelemetry {
        LockTelemetry(metrics: MetricsSystem.factory, tracer: InstrumentationSystem.tracer)
    }
}
