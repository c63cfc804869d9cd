import HoldfastAgents
import HoldfastRedis
import HoldfastRuntime
import HoldfastTerminal

extension StoreDiagnosis {
    /// Adds the workers and the partitions in which a switch or a cap does not hold.
    mutating func examineControls(of runs: AgentRuns) async throws {
        for gap in try await runs.effects.gaps() {
            add(error: gap.problem.visible, gap.remedy)
        }
        for bound in try await runs.effects.unmatched() {
            add(warning: bound.problem.visible, bound.remedy)
        }
    }
}
