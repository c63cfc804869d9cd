import Foundation
import HoldfastAgents
import HoldfastConnection
import HoldfastRuntime

extension ConnectionOptions {
    /// Runs `body` with the runs of the store.
    ///
    /// - Throws: `RedisError` when the store does not answer, and what `body` throws.
    func withAgentRuns<Value>(_ body: (AgentRuns) async throws -> Value) async throws -> Value {
        try await withJobsClient { try await body(AgentRuns($0, keys: .configured())) }
    }

    /// The user and the machine, for the record of a decision.
    static var person: String { Audit.processUser }

    /// The command that continues a run on the same servers.
    func resumption(of run: String) -> String {
        let given = nodes == nil && store == nil ? "" : " --nodes … --store …"
        let servers = (dir ?? directoryOfProgram).map { " --dir \($0.shellWord)" } ?? given
        return "holdfast agent resume \(run.shellWord)\(servers)"
    }
}
