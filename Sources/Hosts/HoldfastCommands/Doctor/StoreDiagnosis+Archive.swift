import HoldfastAgents
import HoldfastConnection
import HoldfastJobs
import HoldfastRedis
import HoldfastRuntime
import HoldfastTerminal

extension StoreDiagnosis {
    /// Workers look for due runs every few seconds.
    private static let longestArchiveDelay: Duration = .seconds(300)

    /// Adds what keeps runs from reaching the archive, or from coming back.
    /// - Returns: nil if the store has no archive.
    mutating func examineArchive(of client: RedisClient) async -> ArchiveStatus? {
        guard failure == nil else { return nil }
        let status: ArchiveStatus? = try? await AgentRuns(client, keys: .configured()).archiveStatus()
        guard let status else { return nil }
        let backlog: ArchiveBacklog = status.backlog
        if let failure = status.failure {
            let remedy: String =
                failure.isPassing
                ? "bring PostgreSQL back; until then, archived runs and new ids and threads are refused"
                : "follow the steps of docs/operate/backup-and-restore.md"
            add(error: "\(failure)", remedy)
        } else if status.isReplica {
            add(error: "the archive \(status.url) is a replica, so nothing moves to it", "give the URL of its primary")
        } else if backlog.delay > Self.longestArchiveDelay {
            add(
                warning:
                    "the archive has a backlog of \(backlog.waitingRuns.counted("run")), and the oldest has been due "
                    + "for \(backlog.delay.brief)",
                "start a worker with HOLDFAST_ARCHIVE and read its log, or run 'holdfast agent archive --move'")
        }
        for item in backlog.stuck {
            add(warning: "\(item)", "remove the cause, or delete it; then run 'holdfast agent archive --move'")
        }
        if status.failure == nil, status.keepSecretsFor == nil {
            add(
                warning: "the archive keeps the secrets of runs that have not completed for ever",
                "holdfast agent archive --keep-secrets-for 30d (or forever, if that is what you want)")
        }
        return status
    }
}
