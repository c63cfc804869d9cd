import HoldfastAgents
import HoldfastRedis
import HoldfastRuntime
import HoldfastTerminal

extension StoreDiagnosis {
    /// Adds the outboxes whose rows do not reach the store.
    mutating func examineOutboxes(of runs: AgentRuns, at now: WallTime) async throws {
        for outbox in try await runs.outboxes(at: now) {
            let name: String = "the outbox \(outbox.name.visible)"
            if !outbox.hasRelay(at: now) {
                add(
                    error: "no worker relays \(name), so runs that start in its transactions do not begin",
                    "pass that database to a worker, as in hf.serve(workflow, database)")
            } else if outbox.isBehind(at: now) {
                add(
                    error: "\(name) is \(Int(outbox.lag(at: now))) s behind, with \(outbox.waiting.counted("row"))",
                    "read the log of the workers that relay it")
            }
            if outbox.failed > 0 {
                add(
                    error: "the store has refused \(outbox.failed.counted("row")) of \(name)",
                    "SELECT * FROM holdfast.outbox WHERE error IS NOT NULL; then delete them, or set error to NULL")
            }
        }
    }
}
