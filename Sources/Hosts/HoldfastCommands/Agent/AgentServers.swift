import Glibc
import HoldfastAgentFiles
import HoldfastAgents
import HoldfastConnection
import HoldfastHTTP
import HoldfastJobs
import HoldfastLocks
import HoldfastRedis
import HoldfastRuntime

extension ConnectionOptions {
    /// Runs `body` with what agents of the command line need.
    func withAgentHost<Value>(_ body: (AgentHost) async throws -> Value) async throws -> Value {
        let nodes = try lockConfiguration()
        let store = try storeConfiguration()
        let transport = try transport(to: nodes.nodes + [store])
        let client = RedisClient(store, scripts: JobScripts.all, transport: transport)
        return try await withCleanUp({ await client.close() }) {
            try await AgentHost.with(nodes, client, transport, body)
        }
    }
}

extension AgentHost {
    /// Runs `body` with what agents need beside the store.
    static func with<Value>(
        _ nodes: LockClusterConfiguration, _ store: RedisClient, _ transport: NIOTransport,
        _ body: (AgentHost) async throws -> Value
    ) async throws -> Value {
        let locks = try await LockCluster.open(nodes, transport: transport).registered(with: store)
        let http = HTTPClient(Self.httpConfiguration)
        return try await withCleanUp {
            await http.close()
            await locks.close()
        } after: {
            try await body(
                AgentHost(
                    store: store, keys: .configured(), locks: locks, http: http, who: "agent-\(getpid())",
                    apiKey: ModelChoice.key))
        }
    }

    /// Executes the runs of other agents while `body` runs. The embedded cluster may have no worker that does.
    func servingOthers<Value: Sendable>(
        _ isWanted: Bool, _ body: @escaping @Sendable () async throws -> Value
    ) async throws -> Value {
        guard isWanted else { return try await body() }
        let runs: AgentRuns = try witnessedRuns()
        var handlers = HandlerRegistry()
        runs.serve(in: &handlers, agent: agent)
        let worker = try Worker(queues: [runs.queue], client: store, handlers: handlers, keys: keys)
        return try await worker.run(while: body)
    }
}

extension AgentHost.Refusal: ExplainedFailure {
    var exitCode: ExitCode { .usage }
}
