public import HoldfastAgents
import HoldfastCluster
public import HoldfastJobs
public import HoldfastLocks
import HoldfastProcess
public import HoldfastRedis
public import HoldfastResources
public import HoldfastWorkflows

/// A program's connections to its store and its lock nodes, and the things that need them.
///
///     let holdfast = try await HoldfastClient.connect()
///     try await holdfast.locks.withLock("report") { lease in print(lease.token) }
///     await holdfast.close()
public struct HoldfastClient: Sendable {
    public let store: RedisClient
    /// The lock nodes. If there are none, the store is its own lock node.
    public let locks: LockCluster
    public let runs: AgentRuns
    private let keys: RQKeys
    /// Keeps the servers running that a command or a Python program has started on demand.
    private let embedded: EmbeddedCluster?

    private struct Settings: ServerSettings {
        let nodes: String?
        let store: String?
        let dir: String? = nil
        let archive: String? = nil
        let encryptionKeys: String? = nil
        let program: String? = "/proc/self/exe"
        let storePassword: PasswordOrigin = PasswordOrigin(servers: "store")
        let nodesPassword: PasswordOrigin = PasswordOrigin(servers: "nodes")

        func spelling(of option: String) -> String { "HOLDFAST_\(option.uppercased())" }

        /// Only options are reported, and a program has none.
        func reportUnused(_ password: PasswordOrigin, areLocal: Bool) {}
    }

    /// Connects to the servers that the `holdfast` commands would use in the same place: those of `HOLDFAST_STORE` and
    /// `HOLDFAST_NODES`, or else the cluster in `HOLDFAST_DIR` or in the project's `.holdfast`, which is found from
    /// the executable as well as from the working directory. It also reads their variables for passwords,
    /// the archive, encryption keys and the witness, and `RQ_KEY_PREFIX`.
    /// - Parameters:
    ///   - store: The store's URL, in place of `HOLDFAST_STORE`.
    ///   - nodes: The lock nodes' URLs, in place of `HOLDFAST_NODES`.
    ///   - transport: For `rediss://` URLs, give `NIOTransport(.fromVariables())` of the product `HoldfastRedisTLS`.
    /// - Throws: ``SettingsError`` if nothing names servers, `RedisError` or `LockError` if they do not answer.
    public static func connect(
        store: String? = nil, nodes: [String]? = nil, transport: NIOTransport = NIOTransport()
    ) async throws -> HoldfastClient {
        let settings: Settings = Settings(nodes: nodes?.joined(separator: ","), store: store)
        let embedded: EmbeddedCluster? = try await joinEmbeddedCluster(settings)
        let keys: RQKeys = try RQKeys.configured()
        let client: RedisClient = RedisClient(
            try settings.storeConfiguration(), scripts: JobScripts.all, transport: transport)
        var locks: LockCluster?
        do {
            try await keys.checkStore(of: client)
            let opened: LockCluster = try await settings.openLocks(try settings.lockConfiguration()) { _ in transport }
            locks = opened
            let runs: AgentRuns = try AgentRuns(client, keys: keys).witnessed(by: opened)
            return HoldfastClient(store: client, locks: opened, runs: runs, keys: keys, embedded: embedded)
        } catch {
            await locks?.close()
            await client.close()
            throw error
        }
    }

    private static func joinEmbeddedCluster(_ settings: Settings) async throws -> EmbeddedCluster? {
        guard settings.namedDirectory() != nil || !settings.namesOtherServers() else { return nil }
        let directory: String = try settings.clusterDirectory()
        guard (try? EmbeddedCluster.isIn(directory)) == true, try EmbeddedSetting.idleTime() != nil else { return nil }
        let program: String = GivenVariable.text("HOLDFAST_PROGRAM") ?? "holdfast"
        return try await EmbeddedCluster.join(directory) { Command(program, ["cluster", "keep", "--dir=\($0)"]) }
    }

    /// A typed value in the store, which is updated under the lock of the same name.
    /// - Parameter initial: The value before the first update.
    public func value<Value>(_ name: String, initially initial: Value) throws -> FencedValue<Value> {
        try FencedValue(name, initially: initial, on: store, under: locks)
    }

    public func queue(_ name: String = "default") throws(JobsError) -> Queue {
        try Queue(name, client: store, keys: keys)
    }

    /// A worker with the witness and these lock nodes. It begins to work in `run()`. With `HoldfastServices`, it is a
    /// service of a `ServiceGroup`.
    /// - Parameters:
    ///   - queues: The queues of the jobs that `handlers` know. The queue of runs is added if it is needed.
    ///   - agents: The agents by their names.
    /// - Precondition: The names of the workflows differ.
    public func worker<each Input, each Output>(
        queues: [String] = ["default"], handlers: HandlerRegistry = HandlerRegistry(),
        workflows: repeat Workflow<each Input, each Output>, agents: [String: Agent] = [:],
        configuration: WorkerConfiguration = WorkerConfiguration()
    ) throws(JobsError) -> Worker {
        // A worker without handlers would fail the jobs of others.
        var queues: [String] = handlers.functions.isEmpty ? [] : queues
        var handlers: HandlerRegistry = handlers
        var hasRuns: Bool = !agents.isEmpty
        for _ in repeat each workflows { hasRuns = true }
        if hasRuns {
            runs.serve(in: &handlers, workflows: repeat each workflows, agent: { agents[$0.agent] })
            if !queues.contains(runs.queue.text) { queues.append(runs.queue.text) }
        }
        handlers.locks = handlers.locks ?? locks
        return try Worker(queues: queues, client: store, handlers: handlers, configuration: configuration, keys: keys)
    }

    /// Ends all connections. Stop the workers first.
    public func close() async {
        await locks.close()
        await store.close()
    }
}
