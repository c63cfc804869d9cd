import HoldfastAgents
import HoldfastRedis
import HoldfastTerminal

extension StoreDiagnosis {
    /// Adds the runs that have ended with unfinished work.
    mutating func examineUnfinishedWork(of runs: AgentRuns) async throws {
        let counts = try await runs.effects.unfinishedCounts()
        // The examples need the keys of an encrypted store, and the counts do not.
        let oldest = counts.isEmpty ? [] : (try? await runs.effects.unfinished(limit: 50)) ?? []
        for (agent, count) in counts.sorted(by: { $0.key < $1.key }) {
            let example = oldest.first { $0.agent == agent }.map { ". In \($0.id), \($0.work[0].summary)" } ?? ""
            add(
                warning: "\(agent) has \(count.counted("run")) with unfinished work\(example)".visible,
                "'holdfast agent unfinished' lists the work; finish it, or dismiss it with 'holdfast agent dismiss'")
        }
    }
}
