import ArgumentParser
import HoldfastAgents
import HoldfastRuntime

/// `holdfast effects undo`
struct EffectsUndo: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "undo", abstract: "Show how effects would be undone, and with --confirm undo them.",
        discussion: """
            Without --confirm this is a dry run, which prints the id of its plan. With that id, one durable run \
            undoes each effect once, the newest first. It skips an effect whose data has changed since. A worker \
            that has the tools must be running.

            Exit status: 0 all is undone, 1 some effects were skipped or have failed, 75 the run has not ended yet.

            Examples:
              holdfast effects undo --agent support --since 2h
              holdfast effects undo --agent support --since 2h --confirm undo-4f1c09a7b2de
              holdfast effects undo chat-17:3:0 chat-21:2:0
            """)

    @Argument(help: "The ids of effects, instead of the options that select them.")
    var effects: [String] = []

    @OptionGroup var selection: EffectFilterOptions

    @Option(help: ArgumentHelp("Carry out this plan, if the same selection still gives it.", valueName: "plan"))
    var confirm: String?

    @Option(help: ArgumentHelp("How long to wait for the run.", valueName: "time"))
    var timeout = SpanArgument(.seconds(60))

    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    func validate() throws {
        if (try selection.filter() == EffectFilter()) == effects.isEmpty {
            throw ValidationError("Give either the ids of effects, or options such as --agent and --since.")
        }
    }

    func run() async throws {
        try await connection.withAgentRuns { runs in
            guard let confirm else { return try show(try await plan(runs)) }
            let id: String = try await runs.effects.undo(confirmed: confirm, by: ConnectionOptions.person) {
                try await plan(runs)
            }
            try output.remark("the run \(id) undoes the effects")
            _ = try await runs.wait(for: id, patience: timeout.duration)
            guard let end = try await runs.end(of: id) else {
                throw CommandFailure(
                    "the run \(id) goes on: repeat this command, and see whether 'holdfast agent list' shows a run "
                        + "that waits for a worker or a person", code: .notAcquired)
            }
            try show(end, of: id)
        }
    }

    private func plan(_ runs: AgentRuns) async throws -> UndoPlan {
        if effects.isEmpty { return try await runs.effects.planUndo(of: selection.filter()) }
        return try await runs.effects.planUndo(of: effects)
    }

    private func show(_ plan: UndoPlan) throws {
        if output.json { return try Output.standard.json(plan.json) }
        if output.quiet { return try Output.standard.line(plan.id) }
        var table = Table(["effect", "context", "call", "would", ""])
        for item in plan.items {
            let effect: RecordedEffect = item.effect
            let cells: [String] = [effect.id, "\(RunContext(effect.context))", effect.call, item.verb, item.remark]
            table.add(cells.map { .init($0) })
        }
        for line in plan.items.isEmpty ? [] : table.lines(Palette(for: .standard)) { try Output.standard.line(line) }
        if plan.isEmpty { return try output.remark("There is nothing to undo.") }
        try output.remark("\(plan.summary) Nothing has changed yet: repeat the command with --confirm \(plan.id)")
    }

    private func show(_ end: RunEnd, of id: String) throws {
        guard let report = UndoReport(end) else {
            throw CommandFailure("the run \(id) is \(end.status.rawValue): \(end.reason)")
        }
        for one in report.omitted {
            try output.remark("\(one.isFailure ? "failed" : "skipped") \(one.id): \(one.reason)")
        }
        try output.done("undone: \(report.undone.count.counted("effect"))", report.json)
        if !report.omitted.isEmpty { throw CommandFailure("not all effects are undone: \(report.summary)") }
    }
}
