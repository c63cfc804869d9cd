import HoldfastAgents
import HoldfastJobs
import HoldfastRedis
import HoldfastRuntime
import HoldfastWorkflows
import RedisFixture
import Testing

/// A store with nothing in it, and what a test does with workflows there.
struct WorkflowFixture: Sendable {
    let client: RedisClient
    let runs: AgentRuns

    static func with(
        runtime: any Runtime = LiveRuntime(), _ body: @escaping @Sendable (WorkflowFixture) async throws -> Void
    ) async throws {
        try await RedisServer.with { server in
            let client = RedisClient(server.configuration, scripts: JobScripts.all, runtime: runtime)
            let result: Result<Void, any Error>
            do {
                result = .success(try await body(WorkflowFixture(client: client, runs: AgentRuns(client))))
            } catch { result = .failure(error) }
            await client.close()
            try result.get()
        }
    }

    /// Runs a worker with these handlers, also for the queue `jobs`, as long as `body` runs.
    func serving(
        _ handlers: HandlerRegistry, _ body: @escaping @Sendable () async throws -> Void
    ) async throws {
        var configuration = WorkerConfiguration()
        configuration.maintenanceInterval = .milliseconds(100)
        let worker = try Worker(
            queues: [runs.queue, QueueName("jobs")], client: client, handlers: handlers, configuration: configuration)
        try await worker.run(while: body)
    }

    func end(of run: String = "r") async throws -> RunEnd { try #require(try await runs.end(of: run)) }

    /// Answers the open question of a run.
    func decide(_ verdict: RunDecision.Verdict, run: String = "r") async throws {
        let open = try #require(try await runs.approvals(of: run).first)
        try await runs.decide(open.id, RunDecision(verdict, by: "eve"))
    }

    func events(of run: String = "r") async throws -> [RunEvent] { try await runs.entries(of: run).map(\.event) }
}
