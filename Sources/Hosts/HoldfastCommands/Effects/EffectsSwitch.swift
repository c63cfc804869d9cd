import ArgumentParser
import HoldfastAgents

/// One of the commands that set a switch.
protocol SwitchVerb: Sendable {
    static var setting: EffectSwitch.Setting { get }
    static var abstract: String { get }
}

enum Hold: SwitchVerb {
    static let setting = EffectSwitch.Setting.hold
    static let abstract: String = "Let runs wait before these effects, until 'allow'."
}

enum Ask: SwitchVerb {
    static let setting = EffectSwitch.Setting.ask
    static let abstract: String = "Ask an operator before each of these effects."
}

enum Refuse: SwitchVerb {
    static let setting = EffectSwitch.Setting.refuse
    static let abstract: String = "Let these calls fail. A workflow may then undo its steps."
}

enum Allow: SwitchVerb {
    static let setting = EffectSwitch.Setting.allow
    static let abstract: String = "Remove the switch with these options. Held runs go on."
}

/// `holdfast effects hold`, `ask`, `refuse` and `allow`
struct EffectsSwitch<Verb: SwitchVerb>: AsyncParsableCommand {
    static var configuration: CommandConfiguration {
        let name: String = Verb.setting.rawValue
        return CommandConfiguration(
            commandName: name, abstract: Verb.abstract,
            discussion: """
                The switch holds once the command has returned. An effect must match all options. If several \
                switches match it, the strictest counts.

                Examples:
                  holdfast effects \(name) --agent support
                  holdfast effects \(name) --tool refund --context customer=ann
                  holdfast effects \(name) --all
                """)
    }

    @OptionGroup var selection: ScopeOptions

    @Flag(help: "All effects of all runs.")
    var all: Bool = false

    @Option(help: ArgumentHelp("A note for other operators.", valueName: "text"))
    var reason: String = ""

    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    func validate() throws {
        if (try selection.scope() == .everything) != all {
            throw ValidationError("Give --tool, --agent or --context, or else --all.")
        }
    }

    func run() async throws {
        let scope: EffectScope = try selection.scope()
        let change: ControlChange = try await connection.withAgentRuns {
            try await $0.effects.set(Verb.setting, for: scope, reason: reason, by: ConnectionOptions.person)
        }
        try output.done("\(Verb.setting.rawValue): \(scope)", change.json)
        if !change.inFlight.isEmpty, !output.json {
            try output.remark("\(change.inFlight.count.counted("effect")) had begun, and may still take effect:")
            try EffectsList.show(change.inFlight, output)
        } else if !change.released.isEmpty, !output.json, !output.quiet {
            try output.remark("This has released \(change.released.count.counted("held call")):")
            try EffectsList.show(change.released, output)
        } else if Verb.setting != .allow {
            try output.remark("No such effect is in flight.")
        }
        try output.warn(change.warnings)
    }
}
