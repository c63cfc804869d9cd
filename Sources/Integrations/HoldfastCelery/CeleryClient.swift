public import HoldfastRedis
import HoldfastRedisTLS
public import HoldfastRuntime

/// The Celery workers behind a broker. They must accept JSON and use it for results, as they do by default.
public final class CeleryClient: Sendable {
    private enum Broker { case redis(RedisBroker), rabbit(RabbitBroker) }

    private let broker: Broker
    /// Nil if results come through RabbitMQ.
    private let results: RedisResults?
    let runtime: any Runtime

    /// Connects when the first task is sent.
    ///
    /// - Parameters:
    ///   - broker: `redis://…`, `rediss://…`, `amqp://…` or `amqps://…`: the workers' `broker_url`.
    ///   - results: `redis://…`, `rediss://…`, or with RabbitMQ `rpc://`: the workers' `result_backend`.
    ///   - store: Remembers which tasks were sent through RabbitMQ.
    /// - Throws: ``CeleryError/invalid(_:)``
    public init(
        broker: String, results: String, store: RedisClient, runtime: any Runtime = LiveRuntime()
    ) throws(CeleryError) {
        self.runtime = runtime
        let isRabbit = RabbitAddress.schemes.contains(Self.scheme(broker))
        let isReplies = Self.scheme(results) == "rpc"
        guard isRabbit || !isReplies else {
            throw .invalid("results come through rpc:// only from RabbitMQ; with Redis, give the URL of the results")
        }
        if isRabbit {
            self.broker = .rabbit(
                RabbitBroker(
                    try RabbitAddress(url: broker), store: store, takesResults: isReplies, runtime: runtime))
            self.results = isReplies ? nil : RedisResults(client: try Self.connect(results, runtime))
        } else {
            let client = try Self.connect(broker, runtime)
            self.broker = .redis(RedisBroker(client: client))
            self.results = RedisResults(client: try broker == results ? client : Self.connect(results, runtime))
        }
    }

    private static func scheme(_ url: String) -> String { url.prefix { $0 != ":" }.lowercased() }

    private static func connect(_ url: String, _ runtime: any Runtime) throws(CeleryError) -> RedisClient {
        var url = url
        let files = try TLSFiles(takenFrom: &url)
        do {
            var configuration = try RedisConfiguration(url: url)
            // Celery's servers are not the store, so they get no commit barrier unless their URL asks for one.
            configuration.replicas = configuration.replicas ?? 0
            let transport = configuration.secure ? try NIOTransport(files.redis) : NIOTransport()
            return RedisClient(configuration, scripts: [RedisBroker.send], transport: transport, runtime: runtime)
        } catch {
            throw .invalid(error.message)
        }
    }

    /// Sends a task unless it was sent before, and tells what is known of it.
    func send(_ task: CeleryTask) async throws(CeleryError) -> CeleryProgress {
        var progress: CeleryProgress
        switch broker {
        case .redis(let broker):
            progress = CeleryProgress(sent: try await broker.send(task, now: runtime.wallTime))
            await runtime.reach(CeleryPoint.sent)
        case .rabbit(let broker): progress = try await broker.send(task, now: runtime.wallTime)
        }
        if let results { progress.state = try await results.state(of: task) }
        return progress
    }
}
