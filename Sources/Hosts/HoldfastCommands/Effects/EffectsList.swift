import ArgumentParser
import HoldfastAgents
import HoldfastRuntime

/// Selects recorded effects.
struct EffectFilterOptions: ParsableArguments {
    @OptionGroup var scope: ScopeOptions

    @Option(
        help: ArgumentHelp("Those since then: 2026-01-31T09:30Z, a day, or an age such as 2h.", valueName: "time"),
        transform: RunFilterOptions.time)
    var since: WallTime?

    @Option(help: ArgumentHelp("Those before then.", valueName: "time"), transform: RunFilterOptions.time)
    var until: WallTime?

    func filter() throws -> EffectFilter { EffectFilter(try scope.scope(), since: since, until: until) }
}

/// `holdfast effects list`
struct EffectsList: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "list", abstract: "List effects with their arguments, results and approvers.",
        discussion: """
            The runs that have changed last come first. --json has the whole arguments and results.

            Examples:
              holdfast effects list --agent support --since 2h
              holdfast effects list --tool refund --context customer=ann --json
            """)

    @OptionGroup var selection: EffectFilterOptions

    @Option(help: ArgumentHelp("The most effects to list, 1 to 100000.", valueName: "count"))
    var limit: Int = 50

    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    func validate() throws {
        guard (1...100_000).contains(limit) else { throw ValidationError("--limit must be 1 to 100000.") }
    }

    func run() async throws {
        let filter: EffectFilter = try selection.filter()
        let found: EffectPage = try await connection.withAgentRuns { runs in
            var all: EffectPage = try await runs.effects.list(filter, limit: limit)
            while let next = all.next, all.effects.count < limit {
                let page: EffectPage = try await runs.effects.list(
                    filter, before: next, limit: limit - all.effects.count)
                all.effects += page.effects
                all.next = page.next
            }
            return all
        }
        try Self.show(found.effects, output)
        if found.next != nil { try output.remarkOnRest("there may be more: see --limit") }
    }

    static func show(_ effects: [RecordedEffect], _ output: OutputOptions) throws {
        if output.json { return try Output.standard.json(effects.map(\.json)) }
        if output.quiet { return try effects.forEach { try Output.standard.line(Output.standard.shown($0.id)) } }
        if effects.isEmpty { return try output.remark("No effects found.") }
        var table = Table(["effect", "at", "state", "agent", "context", "call", "result", "approved by", "started"])
        for effect in effects {
            let cells: [String] = [
                effect.id, effect.time.brief, effect.state.rawValue, effect.agent, "\(RunContext(effect.context))",
                effect.call, effect.result?.shortText ?? "", effect.approvers.joined(separator: ", "),
                effect.startedRuns.joined(separator: ", "),
            ]
            table.add(cells.map { .init($0) })
        }
        for line in table.lines(Palette(for: .standard)) { try Output.standard.line(line) }
    }
}

extension RecordedEffect {
    var call: String { "\(tool) \(arguments.shortText)" }
}

extension JSONValue {
    fileprivate var shortText: String { text.count > 60 ? text.prefix(59) + "…" : text }
}
