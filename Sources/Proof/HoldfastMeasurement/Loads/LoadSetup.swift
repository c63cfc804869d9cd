import HoldfastAgents
import HoldfastJobs
import HoldfastLocks
import HoldfastRedis
import Logging

extension AgentRuns {
    /// Calls `body` with runs on a new client, and closes that client afterwards.
    static func with<Value>(
        _ store: RedisConfiguration, locks: LockCluster?, _ body: (AgentRuns) async throws -> Value
    ) async throws -> Value {
        var runs: AgentRuns = AgentRuns(RedisClient(store, scripts: JobScripts.all))
        runs.witness = locks.map { EffectWitness(locks: $0) }
        let result: Result<Value, any Error>
        do { result = .success(try await body(runs)) } catch { result = .failure(error) }
        await runs.client.close()
        return try result.get()
    }
}

extension Logger {
    /// Logs only errors, because a line for each job would be measured too.
    static var benchmark: Logger {
        var logger: Logger = Logger(label: "holdfast.bench")
        logger.logLevel = .error
        return logger
    }
}
