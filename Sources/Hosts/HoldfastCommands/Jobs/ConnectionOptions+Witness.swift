import HoldfastConnection
import HoldfastJobs
import HoldfastLocks
import HoldfastRuntime

extension ConnectionOptions {
    /// Runs `body` with handlers that connect to the lock nodes when a job first needs a mark. Most workers never do.
    func withWitness(
        _ handlers: HandlerRegistry, _ body: (HandlerRegistry) async throws -> Void
    ) async throws {
        let cluster: LazyConnection<LockCluster> = LazyConnection()
        var handlers: HandlerRegistry = handlers
        handlers.connectLocks = {
            guard let nodes = try? lockConfiguration(), !nodes.isStore else { return nil }
            return try await cluster.value {
                try await LockCluster.connect(nodes, transport: try transport(to: nodes.nodes))
            }
        }
        try await withCleanUp({ await cluster.known?.close() }) { try await body(handlers) }
    }
}
