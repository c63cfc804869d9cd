import HoldfastAgents
import HoldfastProcess
import HoldfastRedis
import HoldfastRuntime
import HoldfastTerminal

extension StoreDiagnosis {
    /// Adds the runs that are parked.
    mutating func examineParkedRuns(of runs: AgentRuns, at now: WallTime) async throws {
        for group in try await runs.parked() {
            guard let oldest = group.first.first else { continue }
            let seconds = Int(group.age(at: now))
            let show = "'holdfast agent show \(oldest.id.visible.shellWord)' says why"
            let recovery = (try? await runs.recovery(of: oldest.id)) ?? RunRecovery()
            let remedy =
                switch group.obstacle.kind {
                case .outage: "\(show); the runs go on by themselves when the server answers"
                case .code: "\(show). \(recovery.advice(for: oldest.id.shellWord).visible)"
                case .hold: "\(show); allow the effects in the dashboard"
                }
            let problem = "\(group.name.visible) has \(group.count.counted("parked run")), the oldest for \(seconds) s"
            add(warning: "\(problem): \(group.cause.visible)", remedy)
        }
    }
}
