import ArgumentParser
import HoldfastConnection
import HoldfastJobs
import HoldfastProcess
import HoldfastRedis
import HoldfastRuntime

extension ConnectionOptions {
    /// Runs `body` with a client of the store that knows the job scripts, and closes it afterwards.
    ///
    /// - Throws: `RedisError` when the store does not answer, and what `body` throws.
    /// - Parameter outlastsFailover: Whether to wait for a new primary without a limit, as a worker does once it runs.
    func withJobsClient<Value>(
        outlastsFailover: Bool = false, _ body: (RedisClient) async throws -> Value
    ) async throws -> Value {
        let store = try storeConfiguration()
        let client = RedisClient(store, scripts: JobScripts.all, transport: try transport(to: [store]))
        return try await withCleanUp({ await client.close() }) {
            if outlastsFailover { try await client.waitForPrimary() }
            try await RQKeys.configured().checkStore(of: client)
            return try await body(client)
        }
    }
}

extension RedisClient {
    /// Waits for a connection as long as a failover may be the reason that there is none, and says so.
    fileprivate func waitForPrimary() async throws {
        var reported: RedisError?
        while true {
            do throws(RedisError) {
                try await ready(within: configuration.connectTimeout)
                return
            } catch {
                // Only a store that fails over has replicas to wait for.
                guard error.isPassing, failoverTimeout > .zero || configuration.replicas ?? 0 > 0 else { throw error }
                if error != reported { try? Output.error.line("holdfast: waiting for the store: \(error)".visible) }
                reported = error
            }
            try await runtime.sleep(for: .milliseconds(100))
        }
    }
}

extension CompletionKind {
    /// The queues of the store that the variables or the directory name.
    static var queues: CompletionKind { .shellCommand("holdfast queue list 2>/dev/null") }
}

extension JobsError: ExplainedFailure {
    var sentence: String { description + (redis?.advice ?? "") }

    var exitCode: ExitCode {
        switch code {
        case .invalid, .unreadable, .tooLarge: .usage
        case .timedOut: .notAcquired
        case .redis: redis?.exitCode ?? .failed
        default: .failed
        }
    }
}

extension SettingsError: ExplainedFailure {
    var exitCode: ExitCode { isUsage ? .usage : .unavailable }
}
