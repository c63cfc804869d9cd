import HoldfastAgents
import HoldfastRedis
import HoldfastRuntime
import HoldfastTerminal

extension StoreDiagnosis {
    /// Adds the databases whose strict writes have used half of what their commit lock allows.
    mutating func examineCommitLocks(of runs: AgentRuns, at now: WallTime) async throws {
        let shares = try await CommitLockLog(runs.store.first).shares(since: now.advanced(by: .seconds(-60)))
        for (database, seconds) in shares.sorted(by: { $0.key < $1.key }) {
            let percent = min(100, Int(seconds.reduce(0, +) / 60 * 100))
            guard percent >= 50 else { continue }
            add(
                warning: "writes have held the commit lock of the database \(database.visible) for \(percent)% of the "
                    + "last minute, and more workers would only wait for it",
                "give these writes fewer or quicker strict reads, or remove FOR UPDATE so that they share the lock")
        }
    }
}
