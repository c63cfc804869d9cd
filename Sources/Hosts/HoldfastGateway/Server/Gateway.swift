import HoldfastAgents
public import HoldfastJobs
public import HoldfastLocks
import HoldfastMCP
public import HoldfastRedis
import HoldfastRuntime
import Hummingbird
import HummingbirdCore
public import Logging
import ServiceLifecycle

/// Serves runs of agents, approvals, jobs, locks and fenced values over HTTP, for programs in any language.
///
/// It keeps nothing that another gateway would need: start as many as you like on the same store.
public struct Gateway: Sendable {
    private let configuration: GatewayConfiguration
    private let store: RedisClient
    private let keys: RQKeys
    private let locks: LockCluster?
    private let transport: any ByteTransport
    private let metrics: @Sendable () async -> String
    private let agents: (@Sendable () -> AgentOffer)?
    private let logger: Logger

    /// - Parameters:
    ///   - store: Create this client with `JobScripts.all`.
    ///   - locks: Nil serves no locks. Let it ask all nodes (`LockClusterConfiguration.asks`): a renewal over HTTP
    ///     needs a majority of the nodes that granted the lock.
    ///   - transport: How to reach the lock nodes.
    ///   - metrics: The text of `/metrics`, in Prometheus' format.
    ///   - agents: The agents that clients can start, asked for every request. Nil starts runs of every name, for
    ///     workers that know it.
    /// - Throws: ``GatewayError`` when other machines could use the gateway without a token.
    public init(
        _ configuration: GatewayConfiguration, store: RedisClient, keys: RQKeys = .standard, locks: LockCluster?,
        transport: any ByteTransport = NIOTransport(), metrics: @escaping @Sendable () async -> String = { "" },
        agents: (@Sendable () -> AgentOffer)? = nil, logger: Logger = Logger(label: "holdfast.gateway")
    ) throws(GatewayError) {
        try configuration.validate()
        self.configuration = configuration
        self.store = store
        self.keys = keys.on(store)
        self.locks = locks
        self.transport = transport
        self.metrics = metrics
        self.agents = agents
        self.logger = logger
    }

    /// Serves until the task is cancelled.
    ///
    /// - Parameter onStart: The port, once connections are accepted.
    /// - Throws: What kept it from listening: the port is taken, or the address is not this machine's.
    public func run(onStart: @escaping @Sendable (Int) async -> Void = { _ in }) async throws {
        let services = services()
        let stores = StoreClients(store)
        let outcome: Result<Void, any Error>
        do {
            let server = server(services, stores, onStart)
            try await withThrowingTaskGroup(of: Void.self) { group in
                group.addTask { await watchStreams(services) }
                group.addTask { await beat(services) }
                group.addTask { await updateIndex(services) }
                group.addTask {
                    // The server takes no cancellation: it would log each as an error. It is told to end instead.
                    do { try await services.runtime.shielded { try await server.run() } } catch is CancellationError {}
                }
                group.addTask {
                    await WakeUp().wait()
                    try? await services.runtime.shielded {
                        services.streams.end()
                        await server.triggerGracefulShutdown()
                    }
                }
                // The server ends only when it fails or is told to.
                defer { group.cancelAll() }
                try await group.next()
            }
            outcome = .success(())
        } catch { outcome = .failure(error) }
        try? await services.runtime.shielded {
            await services.feed.close()
            await services.mcp.close()
            await stores.close()
        }
        try outcome.get()
    }

    private func services() -> GatewayServices {
        let (limits, runtime) = (configuration.limits, store.runtime)
        var jobGuard: JobGuard = configuration.jobs
        jobGuard.guardedFunctions = { [agents] in
            // The offer may read files. Without one, the request need not leave its event loop.
            guard let agents else { return [] }
            return await withTaskExecutorPreference(globalConcurrentExecutor) {
                Set(agents().agents.flatMap(\.guardedFunctions))
            }
        }
        let rate = RequestRate(perSecond: limits.requestsPerSecond, burst: limits.burst, runtime: runtime)
        return GatewayServices(
            store: store, keys: keys, locks: locks,
            leases: locks.map { DetachedLeases($0) }, transport: transport,
            authenticator: Authenticator(configuration, rate: rate), limits: limits,
            streams: OpenStreams(limit: limits.streams, runtime: runtime), feed: RunFeed(store, keys: keys),
            rate: rate,
            mcp: MCPWebServer(version: "1", locks: locks, store: store, keys: keys, jobs: jobGuard, runtime: runtime),
            metrics: metrics, offer: agents, logger: logger, jobGuard: jobGuard, library: configuration.library,
            base: BasePath(configuration.basePath))
    }

    private func server(
        _ services: GatewayServices, _ stores: StoreClients, _ onStart: @escaping @Sendable (Int) async -> Void
    ) -> ServiceGroup {
        let limits = configuration.limits
        let responder = GatewayResponder(configuration, services, stores)
        let application = Application(
            responder: responder,
            server: HTTPServerBuilder {
                WebChannel(responder: $0, limits: limits, admit: responder.admit, executor: stores.executor)
            },
            configuration: .init(
                address: .hostname(configuration.host, port: configuration.port), backlog: 1024,
                availableConnectionsDelegate: .maximum(limits.connections, logger: logger)),
            onServerRunning: { channel in await onStart(channel.localAddress?.port ?? 0) }, logger: logger)
        var group = ServiceGroupConfiguration(services: [application], logger: logger)
        // Open requests may end. After this they are cancelled.
        group.maximumGracefulShutdownDuration = .seconds(1)
        return ServiceGroup(configuration: group)
    }

    private func beat(_ services: GatewayServices) async {
        while (try? await services.runtime.sleep(for: configuration.limits.heartbeat)) != nil {
            await services.feed.beat()
        }
    }

    /// Keeps the index of runs fresh, so that no request has much to catch up on.
    private func updateIndex(_ services: GatewayServices) async {
        // A failure shows in the next request that needs the index.
        var isBusy: Bool
        repeat {
            isBusy = (try? await services.runs.updateIndex()) == true
        } while (try? await services.runtime.sleep(for: .seconds(isBusy ? 5 : 30))) != nil
    }

    /// Ends streams whose token was revoked, within a second.
    private func watchStreams(_ services: GatewayServices) async {
        var lastFailure: GatewayError?
        while (try? await services.runtime.sleep(for: .seconds(1))) != nil {
            do throws(GatewayError) {
                try configuration.tokens?.reload()
                lastFailure = nil
            } catch {
                if error != lastFailure { logger.error("The tokens stay as they were: \(error)") }
                lastFailure = error
            }
            services.streams.sweep(configuration.tokens, slowestRead: configuration.limits.slowestRead)
            await services.mcp.sweep { owner in configuration.tokens?.allow(owner, .run) ?? true }
        }
    }
}
