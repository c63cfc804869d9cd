import HoldfastAgentFiles
import HoldfastAgents
import HoldfastJobs
import HoldfastLocks
import HoldfastRedis
import HoldfastRuntime

extension ConnectionOptions {
    /// Runs `body` with a client of the store, and with handlers that execute runs of agents too if `isWanted`.
    /// Those of `files` are among them.
    ///
    /// - Throws: `RedisError` when a server does not answer, and what `body` throws.
    func withAgents(
        _ isWanted: Bool, files: AgentCatalogue?, _ handlers: HandlerRegistry,
        _ body: @escaping @Sendable (RedisClient, HandlerRegistry) async throws -> Void
    ) async throws {
        guard isWanted else { return try await withJobsClient { try await body($0, handlers) } }
        let nodes = LockClusterConfiguration(nodes: try nodeConfigurations())
        let transport = try transport(to: nodes.nodes)
        try await withJobsClient(scripts: AgentRuns.scripts) { client in
            try await AgentHost.with(nodes, client, transport) { host in
                try await host.serving(files).executingRuns(handlers) { try await body(client, $0) }
            }
        }
    }
}

extension AgentHost {
    /// Runs `body`, a worker, with handlers that execute runs of agents too. Meanwhile it brings runs whose terminal
    /// was killed back to the workers.
    func executingRuns(
        _ handlers: HandlerRegistry, _ body: @escaping @Sendable (HandlerRegistry) async throws -> Void
    ) async throws {
        let runs: AgentRuns = try witnessedRuns()
        // Gateways must refuse these functions before the first run. Each run records its own again.
        try? await runs.guardFunctions(files?.guardedFunctions ?? [])
        do { try await files?.publishSchedules(to: runs) } catch {
            try? Output.error.line("holdfast: the schedules of the agent files are not published: \(error)".visible)
        }
        var handlers = handlers
        runs.serve(in: &handlers, agent: agent)
        let complete = handlers
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { try await body(complete) }
            group.addTask {
                while !Task.isCancelled {
                    _ = try? await runs.adoptOrphans()
                    try? await runs.client.runtime.sleep(for: .seconds(2))
                }
            }
            defer { group.cancelAll() }
            try await group.next()
        }
    }
}
