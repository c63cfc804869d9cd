import HoldfastAgents
import HoldfastConnection
import HoldfastRedis
import HoldfastRuntime

extension StoreDiagnosis {
    /// Adds parked runs, unfinished work, outboxes that are not relayed, busy commit locks, and switches and caps that
    /// do not hold.
    /// - Returns: Why some of these could not be read; nil if all were.
    mutating func examineRuns(in client: RedisClient) async -> String? {
        guard failure == nil else { return nil }
        let now = client.runtime.wallTime
        var gap: String?
        // One part that cannot be read must not hide the problems of the others.
        func attempt(_ part: (AgentRuns) async throws -> Void) async {
            do { try await part(AgentRuns(client, keys: .configured())) } catch { gap = gap ?? "\(error)" }
        }
        await attempt { try await examineParkedRuns(of: $0, at: now) }
        await attempt { try await examineUnfinishedWork(of: $0) }
        await attempt { try await examineOutboxes(of: $0, at: now) }
        await attempt { try await examineCommitLocks(of: $0, at: now) }
        await attempt { try await examineControls(of: $0) }
        return gap
    }
}
