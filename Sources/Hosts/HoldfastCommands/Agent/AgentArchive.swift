import ArgumentParser
import HoldfastAgents
import HoldfastJobs
import HoldfastRuntime
import HoldfastTerminal
import Synchronization

/// `holdfast agent archive`
struct AgentArchive: AsyncParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "archive", abstract: "Show the archive's backlog, move runs there now, or change its settings.",
        discussion: """
            With a PostgreSQL URL in HOLDFAST_ARCHIVE, workers move ended runs and resting threads out of the store. \
            All commands still find them. Give the URL to every process that uses the store's runs.

            The archive makes its own tables, in the schema holdfast_archive. It also keeps the two settings, which \
            workers read once a minute.

            Examples:
              holdfast agent archive
              holdfast agent archive --move --older-than 0s
              holdfast agent archive --move-after 1h --keep-for 400d
              holdfast agent archive --keep-for forever
            """)

    @Flag(help: "Move the runs and threads that are due, and delete those that have expired in the archive.")
    var move: Bool = false

    @Option(help: ArgumentHelp("With --move: those that have rested so long. Default: the setting.", valueName: "time"))
    var olderThan: SpanArgument?

    @Option(help: ArgumentHelp("Set how long ended runs stay in the store. At first it is 5min.", valueName: "time"))
    var moveAfter: SpanArgument?

    @Option(
        help: ArgumentHelp(
            "Set how long after its end the archive keeps a run, or 'forever', as it does at first.", valueName: "time")
    )
    var keepFor: String?

    @Flag(help: "Give the archive to an empty store at a new address, accept that it has lost runs, or undo --detach.")
    var attach: Bool = false

    @Flag(help: "Let the store forget an archive that is lost. The ids of its runs can then start new runs.")
    var detach: Bool = false

    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    private struct Report: Encodable {
        let archive: String
        let moveAfterSeconds: Int64
        /// Missing if the archive keeps its runs for ever.
        let keepForSeconds: Int64?
        let archivedRuns: Int
        let endedRuns: Int
        let dueRuns: Int
        let pendingDeletions: Int
        let movedRuns: Int
        let movedThreads: Int
    }

    func validate() throws {
        if olderThan != nil, !move { throw ValidationError("--older-than needs --move.") }
        if detach, attach || move || moveAfter != nil || keepFor != nil {
            throw ValidationError("Give --detach alone.")
        }
        _ = try retention()
    }

    private func retention() throws -> Retention? {
        guard let keepFor else { return nil }
        if keepFor == "forever" { return .forever }
        // A forgotten unit would mean seconds, and delete nearly all runs.
        guard keepFor.last?.isLetter == true, let age = Duration(written: keepFor), age >= .seconds(1) else {
            throw ValidationError("--keep-for must be 'forever', or a time with its unit, such as 400d.")
        }
        return .span(age)
    }

    func run() async throws {
        if detach {
            let hadOne: Bool = try await connection.withAgentRuns { try await $0.detachArchive() }
            return try output.done(hadOne ? "the store has no archive now" : "the store had none", ["detached": hadOne])
        }
        let (status, moved): (ArchiveStatus, ArchiveCounts) = try await connection.withAgentRuns { runs in
            if attach { try await runs.attachArchive() }
            if moveAfter != nil || keepFor != nil {
                try await runs.configureArchive(moveAfter: moveAfter?.duration, keepFor: try retention())
            }
            let moved: ArchiveCounts = move ? try await moveDue(of: runs) : ArchiveCounts()
            return (try await runs.archiveStatus(), moved)
        }
        if output.json {
            return try Output.standard.json(
                Report(
                    archive: status.url, moveAfterSeconds: status.moveAfter.components.seconds,
                    keepForSeconds: status.keepFor?.components.seconds, archivedRuns: status.archivedRuns,
                    endedRuns: status.endedRuns, dueRuns: status.dueRuns, pendingDeletions: status.pendingDeletions,
                    movedRuns: moved.runs, movedThreads: moved.threads))
        }
        if move { try output.remark("moved \(moved.runs.counted("run")) and \(moved.threads.counted("thread"))") }
        try show(status)
    }

    private func moveDue(of runs: AgentRuns) async throws -> ArchiveCounts {
        let reported: Mutex<Int> = Mutex(0)
        return try await runs.archive(after: olderThan?.duration) { [output] moved in
            let step: Int = (moved.runs + moved.threads) / 10_000
            guard reported.withLock({ exchange(&$0, with: step) }) < step else { return }
            try? output.remark("\(moved.runs) runs and \(moved.threads) threads so far")
        }
    }

    private func show(_ status: ArchiveStatus) throws {
        let kept: String = status.keepFor.map { "for \($0.brief)" } ?? "for ever"
        try Output.standard.line("archive   \(status.url)".visible)
        try Output.standard.line("archived  \(status.archivedRuns.counted("run")), kept \(kept)")
        try Output.standard.line(
            "backlog   \(status.dueRuns) of \(status.endedRuns.counted("ended run")) in the store; "
                + "a run is due \(status.moveAfter.brief) after its end")
        if status.pendingDeletions > 0 {
            try Output.standard.line("deleted   \(status.pendingDeletions.counted("item")) that the archive still has")
        }
    }
}
