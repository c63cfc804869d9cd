import ArgumentParser
import HoldfastAgents
import HoldfastRuntime

/// `holdfast agent unfinished`
struct AgentUnfinished: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "unfinished", abstract: "List the work that ended runs still owe, oldest first.",
        discussion: """
            A run owes an approved call that it has not made, a compensation (undo) that has failed, a call whose \
            outcome is unknown, and the work that an undone step has started. It stays in this list, with the action \
            that settles it, until the work is done or you dismiss it.

            Examples:
              holdfast agent unfinished
              holdfast agent unfinished --json
            """)

    @Option(help: ArgumentHelp("The maximum number of runs to list, 1 to 10000.", valueName: "count"))
    var limit = 100

    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    private struct Row: Encodable {
        let run: String
        let agent: String
        let ended: String
        let exists: Bool
        let work: [JSONValue]
    }

    func validate() throws {
        guard (1...10_000).contains(limit) else { throw ValidationError("--limit must be 1 to 10000.") }
    }

    func run() async throws {
        let found = try await connection.withAgentRuns { try await $0.effects.unfinished(limit: limit + 1) }
        try show(found.prefix(limit))
        if found.count > limit { try output.remarkOnRest("there are more: see --limit") }
    }

    private func show(_ runs: ArraySlice<UnfinishedRun>) throws {
        if output.json {
            return try Output.standard.json(
                runs.map {
                    Row(run: $0.id, agent: $0.agent, ended: $0.ended.text, exists: $0.exists, work: $0.work.map(\.json))
                })
        }
        if output.quiet { return try runs.forEach { try Output.standard.line(Output.standard.shown($0.id)) } }
        if runs.isEmpty { return try output.remark("No run has unfinished work.") }
        var table = Table(["run", "agent", "ended", "unfinished", "why", "to settle it"])
        let now = LiveRuntime().wallTime
        for run in runs {
            for work in run.work {
                table.add([
                    .init(run.id), .init(run.agent), .init("\(run.ended.ago(now)) ago"), .init(work.summary),
                    .init(run.exists ? work.reason : "the run's data is deleted"), .init(work.action ?? ""),
                ])
            }
        }
        for line in table.lines(Palette(for: .standard)) { try Output.standard.line(line) }
    }
}

/// `holdfast agent dismiss`
struct AgentDismiss: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "dismiss", abstract: "Record that you have dealt with the unfinished work of runs.",
        discussion: """
            The runs leave the list of 'holdfast agent unfinished', and nothing else changes. To repeat a failed \
            undo instead, use 'holdfast agent resume'.

            Examples:
              holdfast agent dismiss order-7 order-8
            """)

    @Argument(help: "The runs' ids.")
    var ids: [String]

    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    func run() async throws {
        let dismissed = try await connection.withAgentRuns { runs in
            var done: [String] = []
            for id in ids where try await runs.effects.dismiss(id, by: ConnectionOptions.person) { done.append(id) }
            return done
        }
        try output.done("dismissed \(dismissed.count.counted("run"))", ["dismissed": dismissed])
        guard let other = ids.first(where: { !dismissed.contains($0) }) else { return }
        throw CommandFailure("\(other) has no unfinished work: 'holdfast agent unfinished' lists the runs that have")
    }
}
