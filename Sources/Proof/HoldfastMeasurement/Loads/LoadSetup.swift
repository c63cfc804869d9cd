import HoldfastAgents
import HoldfastJobs
import HoldfastLocks
import HoldfastRedis
import HoldfastRuntime
import Logging

extension AgentRuns {
    /// Calls `body` with runs on a new client, and closes that client afterwards.
    static func with<Value>(
        _ store: RedisConfiguration, locks: LockCluster?, _ body: (AgentRuns) async throws -> Value
    ) async throws -> Value {
        var runs: AgentRuns = AgentRuns(RedisClient(store, scripts: JobScripts.all))
        runs.witness = locks.map { EffectWitness(locks: $0) }
        return try await closing([runs.client]) { try await body(runs) }
    }
}

/// Calls `body`, and closes the clients afterwards.
func closing<Value>(_ clients: [RedisClient], after body: () async throws -> Value) async throws -> Value {
    try await withCleanUp({ for client in clients { await client.close() } }, after: body)
}

extension RedisClient {
    /// Calls `body`, and removes the keys with this prefix afterwards, also if the task is cancelled.
    func removingKeys<Value>(of keys: RQKeys, after body: () async throws -> Value) async throws -> Value {
        let result: Result<Value, any Error>
        do { result = .success(try await body()) } catch { result = .failure(error) }
        do { try await runtime.shielded { try await self.deleteKeys(prefix: keys.prefix + ":") } } catch {
            // The first error is the cause.
            _ = try result.get()
            throw error
        }
        return try result.get()
    }
}

extension LockCluster {
    /// Waits for a second at most. A majority is enough to connect, but not to keep the counters in step.
    func waitForAllNodes() async throws {
        let lastLook: Instant = runtime.now.advanced(by: .seconds(1))
        while votingNodes < configuration.nodes.count, runtime.now < lastLook {
            try await runtime.sleep(for: .milliseconds(5))
        }
    }
}

extension Worker {
    /// A worker of a benchmark.
    static func measured(
        _ queue: QueueName, _ client: RedisClient, _ handlers: HandlerRegistry, keys: RQKeys = .standard,
        _ configure: (inout WorkerConfiguration) -> Void
    ) throws -> Worker {
        var configuration = WorkerConfiguration()
        configure(&configuration)
        // It logs only errors, because a line for each job would be measured too.
        var logger = Logger(label: "holdfast.bench")
        logger.logLevel = .error
        return try Worker(
            queues: [queue], client: client, handlers: handlers, configuration: configuration, keys: keys,
            logger: logger)
    }
}
