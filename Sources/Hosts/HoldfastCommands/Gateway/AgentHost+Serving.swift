import HoldfastAgentFiles
import HoldfastAgents
import HoldfastJobs

extension AgentHost {
    /// Executes runs until a signal ends the worker, which first lets the calls under way finish. Then other workers
    /// continue the runs that have not ended, or this program when it starts again.
    func executeRuns(
        _ configuration: WorkerConfiguration, _ webhooks: WebhookOptions, _ report: WorkerReport
    ) async throws {
        var handlers = HandlerRegistry()
        try webhooks.register(in: &handlers)
        try await executingRuns(handlers) { [self] handlers in
            let worker = try Worker(
                queues: [runs.queue], client: store, handlers: handlers, configuration: configuration, keys: keys
            ) { event in
                // The server says itself that it has started.
                if case .started = event { return }
                report.observe(event)
            }
            Interruption.current?.handle { signals in
                if signals == 1 { report.stopping(worker) }
                worker.shutdown()
            }
            try await worker.run()
        }
    }
}
