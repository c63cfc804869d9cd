import HoldfastAgents
import HoldfastJobs
import HoldfastRedis
import HoldfastResources
import HoldfastRuntime

/// How the processes of a run reach its store, without the protection that a mutant takes away.
struct ChaosStore: Sendable {
    let url: String
    let mutant: Mutant?

    func client(scripts: [RedisScript] = [], runtime: any Runtime) throws -> RedisClient {
        var configuration: RedisConfiguration = try RedisConfiguration(url: url)
        if mutant == .barrierOff { configuration.replicas = 0 }
        let mutations: [ScriptMutation]? =
            switch mutant {
            case .staleCompletion: ScriptMutation.staleCompletion
            case .ownerOff: ScriptMutation.ownerOff
            case .barrierWriteOff: ScriptMutation.barrierWriteOff
            case .splitCheckOff: ScriptMutation.splitCheckOff
            default: nil
            }
        let transport: any ByteTransport = mutations.map { MutatingTransport($0) } ?? NIOTransport()
        return RedisClient(configuration, scripts: scripts, transport: transport, runtime: runtime)
    }
}

extension Runtime {
    /// Repeats a request that is safe to repeat until the store answers it, as a careful client does. Gives up after a
    /// minute.
    func untilAnswered<Value>(_ request: () async throws -> Value) async throws -> Value {
        let deadline: Instant = now.advanced(by: .seconds(60))
        while true {
            do { return try await request() } catch {
                guard error.isOfStore, now < deadline else { throw error }
                try await sleep(for: .milliseconds(20))
            }
        }
    }
}

extension Error {
    fileprivate var isOfStore: Bool {
        switch self as any Error {
        case is RedisError, ResourceError.unavailable, RunError.store: true
        case let error as JobsError: error.redis != nil
        default: false
        }
    }
}
