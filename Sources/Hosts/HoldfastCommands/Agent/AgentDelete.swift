import ArgumentParser
import HoldfastAgents
import HoldfastRedis
import HoldfastRuntime

/// `holdfast agent delete`
struct AgentDelete: AsyncParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "delete", abstract: "Delete the records of runs that have ended: by their ids, or by their age.",
        discussion: """
            A run outside a conversation is deleted 30 days after its end, unless its agent file, --keep-for or an \
            archive says otherwise. The id of a deleted run stays in use; see 'holdfast agent forget-ids'. The run's \
            thread forgets it. 'holdfast agent erase' deletes all data of a thread or a customer.

            --older-than leaves a run whose parent is there and has not completed, because the parent may still need \
            its result. With --export, a run is deleted only after its line is on the disk. If the command is \
            interrupted, repeat it; the file may then have some runs twice.

            Examples:
              holdfast agent delete pay-7 pay-8
              holdfast agent delete --older-than 7d --dry-run
              holdfast agent delete --older-than 7d --agent clerk --export runs.jsonl
            """)

    @Argument(help: "The runs' ids.")
    var ids: [String] = []

    @Option(help: ArgumentHelp("Delete all runs that ended longer ago than this.", valueName: "time"))
    var olderThan: SpanArgument?

    @Option(help: ArgumentHelp("With --older-than: only runs of this agent. Repeatable.", valueName: "name"))
    var agent: [String] = []

    @Option(help: ArgumentHelp("With --older-than: only runs in this state. Repeatable.", valueName: "state"))
    var state: [RunStatus] = []

    @Option(
        help: ArgumentHelp(
            "With --older-than: first append the runs to this file, as 'holdfast agent export' prints them.",
            valueName: "file"), completion: .file())
    var export: String?

    @Flag(help: "With --older-than: only count the runs.")
    var dryRun: Bool = false

    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    private struct Report: Encodable {
        /// With --dry-run, the runs that would be deleted.
        var runs: Int = 0
        /// The runs that stay because their parents may need them, or because they were resumed meanwhile.
        var left: Int = 0
        var dryRun: Bool
    }

    func validate() throws {
        guard ids.isEmpty != (olderThan == nil) else { throw ValidationError("Give either ids or --older-than.") }
        if olderThan == nil, !agent.isEmpty || !state.isEmpty || export != nil || dryRun {
            throw ValidationError("--agent, --state, --export and --dry-run need --older-than.")
        }
        if let live = state.first(where: { !$0.isOver }) {
            throw ValidationError("A run that is \(live.rawValue) has not ended: cancel it first.")
        }
    }

    func run() async throws {
        guard let age = olderThan?.duration else {
            try await connection.withAgentRuns { runs in
                for id in ids { try await runs.delete(id) }
                try await remarkOnUnfinishedWork(of: ids, runs)
            }
            return try output.done("deleted: \(ids.joined(separator: ", "))", ["deleted": ids])
        }
        let file: ExportFile? = dryRun ? nil : try export.map(ExportFile.init)
        let report: Report = try await connection.withAgentRuns { try await delete(olderThan: age, of: $0, file) }
        let done: String = dryRun ? "would delete" : file == nil ? "deleted" : "exported and deleted"
        let left: String = report.left == 0 ? "" : "; left \(report.left) that may still be needed"
        try output.done("\(done) \(report.runs.counted("run"))\(left)", report)
    }

    private func delete(olderThan age: Duration, of runs: AgentRuns, _ file: ExportFile?) async throws -> Report {
        var filter: RunFilter = RunFilter()
        filter.statuses = state.isEmpty ? RunBatch.Action.delete.statuses : Set(state)
        filter.agents = agent
        filter.until = WallTime(microseconds: runs.client.runtime.wallTime.microseconds - age.nanoseconds / 1000)
        var report: Report = Report(dryRun: dryRun)
        try await runs.eachPage(of: filter) { [filter] page in
            var chosen: [ListedRun] = []
            for listed in page where try await !Self.isNeeded(listed.info, beside: filter, runs) {
                if let file {
                    guard let run = try await runs.export(listed) else { continue }
                    try file.append(try run.line())
                }
                chosen.append(listed)
            }
            try file?.sync()
            var deleted: Int = dryRun ? chosen.count : 0
            for listed in chosen where !dryRun { if try await runs.delete(unchanged: listed) { deleted += 1 } }
            try await remarkOnUnfinishedWork(of: chosen.map(\.info.id), runs)
            if (report.runs + deleted) / 10_000 > report.runs / 10_000 {
                try output.remark("\(report.runs + deleted) runs so far")
            }
            report.runs += deleted
            report.left += page.count - deleted
        }
        return report
    }

    private func remarkOnUnfinishedWork(of ids: [String], _ runs: AgentRuns) async throws {
        for id in try await runs.effects.notes(of: ids).keys.sorted() {
            try output.remark("\(id) has unfinished work, which 'holdfast agent unfinished' lists without its data")
        }
    }

    /// Whether an undo needs the run, or a run above stays that can still go on. That one would start it again.
    private static func isNeeded(_ run: RunInfo, beside filter: RunFilter, _ runs: AgentRuns) async throws -> Bool {
        func goesToo(_ other: RunInfo) -> Bool {
            filter.statuses.contains(other.status) && (filter.agents.isEmpty || filter.agents.contains(other.agent))
                && other.updated.microseconds < filter.until?.microseconds ?? 0
        }
        if let keeper = try await runs.effects.keeper(of: run.id) {
            guard !keeper.owesUndo, let above = try await runs.info(keeper.run), goesToo(above) else { return true }
        }
        var (above, seen): (String?, Set<String>) = (run.parent, [])
        while let id = above, seen.insert(id).inserted, let parent = try await runs.info(id),
            parent.status != .completed
        {
            if !goesToo(parent) { return true }
            above = parent.parent
        }
        return false
    }
}
