import HoldfastLocks
import HoldfastProcess
public import HoldfastRedis
import HoldfastRuntime
public import Logging
import Synchronization

/// Runs the jobs of an ordered list of queues: the first queue's before the second's, and so on. On a cluster it
/// serves all partitions in turn, and that order holds within each.
///
/// Give the client ``JobScripts/all``. The worker does not close the client.
public final class Worker: Sendable {
    public let name: String
    public let queues: [QueueName]
    /// The queues of callbacks and webhooks. The worker serves them before ``queues``.
    let followUpQueues: [QueueName]
    let subqueues: (any Subqueues)?
    public let configuration: WorkerConfiguration
    let client: RedisClient
    let partitions: [WorkerPartition]
    let handlers: HandlerRegistry
    let logger: Logger
    let news: NewsFilter
    /// Tells this worker from another one of the same name.
    let instanceID: String
    let state: Mutex<State>
    /// Signalled when the loop should look again.
    let loopWakeUp = WakeUp()
    /// Signalled when something is due earlier than the timer knows.
    let timerWakeUp = WakeUp()
    let drainRequest = OneShot<Bool>()
    let shutdownFlag: ShutdownFlag = ShutdownFlag()
    let watchedQueues: [WatchedQueue]
    private let metrics: WorkerMetrics
    let spans: WorkerSpans
    private let observe: @Sendable (WorkerEvent) -> Void

    struct State {
        var machine: WorkerStateMachine
        var rotation: QueueRotation
        var counters = WorkerCounters()
        var hasRun = false
        /// Whether another worker has registered under this one's name.
        var isReplaced = false
        var partitions: [WorkerPartition.State]
        var livenessLock: LivenessLock?
        /// The identities of the abandoned locks that this worker has reported to the store.
        var deadWorkers: Set<String> = []
    }

    /// - Parameter observe: Receives every event, in the worker's tasks. It must return quickly.
    /// - Throws: ``JobsError`` with `invalid`.
    public init(
        queues: [QueueName], client: RedisClient, handlers: HandlerRegistry,
        configuration: WorkerConfiguration = WorkerConfiguration(), keys: RQKeys = .standard,
        logger: Logger = Logger(label: "holdfast.worker"), telemetry: JobTelemetry = .system,
        observe: @escaping @Sendable (WorkerEvent) -> Void = { _ in }
    ) throws(JobsError) {
        try configuration.validate(queues: queues)
        let instanceID = client.runtime.randomHex(bytes: 16)
        name = configuration.name ?? instanceID
        self.queues = queues
        let deliveries = (handlers.deliversWebhooks ? [WebhookDelivery.queue] : []).filter { !queues.contains($0) }
        followUpQueues = queues.map(\.callbacks).filter { !queues.contains($0) } + deliveries
        subqueues = handlers.subqueues.flatMap { queues.contains($0.parent) ? $0 : nil }
        self.configuration = configuration
        self.client = client
        self.handlers = handlers
        var logger = logger
        logger[metadataKey: "worker"] = "\(name)"
        self.logger = logger
        news = NewsFilter(client.runtime)
        self.instanceID = instanceID
        partitions = client.partitions.enumerated().map { WorkerPartition($0, $1, keys: keys, logger: logger) }
        self.observe = observe
        spans = WorkerSpans(telemetry.tracer)
        metrics = WorkerMetrics(telemetry.metrics, queues: queues, runtime: client.runtime)
        state = Mutex(
            State(
                machine: WorkerStateMachine(
                    configuration.limits, partitions: partitions.count, now: client.runtime.now),
                rotation: QueueRotation(queues, configuration.order),
                partitions: partitions.map { _ in WorkerPartition.State() }))
        // A burst worker must not use blocking takes: its last job could arrive after it saw empty queues.
        let isWatching: Bool = !configuration.burst && client.configuration.partition == nil
        let watched = isWatching ? queues + deliveries + followUpQueues.filter(handlers.urgent.contains) : []
        watchedQueues = watched.prefix(WorkerConfiguration.maximumWatchedQueues).map { WatchedQueue($0, keys) }
    }

    /// What the worker has done so far.
    public var counters: WorkerCounters { state.withLock { $0.counters } }

    /// The executions that run now or are about to start.
    public var running: [ExecutionInfo] { state.withLock { $0.machine.running.map(\.info) } }

    /// Stops taking jobs. Running jobs have ``WorkerConfiguration/grace`` to finish; then the worker cancels them and
    /// returns them to the front of their queues. A second call does that immediately. This function never waits:
    /// ``run()`` returns when everything is done.
    public func shutdown() {
        shutdown(atOnce: false)
    }

    func shutdown(atOnce: Bool) {
        let now = client.runtime.now
        let interrupted = state.withLock { $0.machine.requestShutdown(atOnce: atOnce, now) }
        shutdownFlag.set()
        for execution in interrupted { interrupt(execution, .stopping) }
        drainRequest.resolve(true)
        loopWakeUp.signal()
    }

    func emit(_ event: WorkerEvent) {
        // Errors of services that are cancelled because the worker ends are expected.
        if case .troubled = event, Task.isCancelled { return }
        state.withLock { $0.counters.count(event) }
        if configuration.logsEvents { log(event) }
        metrics.count(event)
        if case .troubled = event { ServerWaits.count(.store, client.runtime) }
        observe(event)
    }

    /// Makes the loop look for jobs again.
    func checkQueues(in partition: WorkerPartition) {
        state.withLock { $0.machine.turns.expectJobs(in: partition.index) }
        loopWakeUp.signal()
    }

    var allQueues: [QueueName] { followUpQueues + queues + (subqueues?.all ?? []) }

    func queueArguments(_ queues: [QueueName]) -> [RedisArgument] { queues.map { RedisArgument($0.text) } }

    /// Reports the error of a script that skipped a broken key and went on.
    func emit(trouble: RedisReply?, in partition: WorkerPartition) {
        if let error = partition.error(trouble: trouble) { emit(.troubled(error)) }
    }
}
