import ArgumentParser
import HoldfastAgents
import HoldfastRuntime

/// `holdfast effects status`
struct EffectsStatus: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "status", abstract: "Show the switches with their held calls, and the caps with their totals.",
        discussion: """
            Examples:
              holdfast effects status
              holdfast effects status --json
            """)

    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    func run() async throws {
        let status: ControlStatus = try await connection.withAgentRuns { try await $0.effects.status() }
        try output.warn(status.warnings)
        if output.json { return try Output.standard.json(status.json) }
        var switches = Table(["switch", "for", "since", "by", "reason"])
        for one in status.switches {
            let age: String = one.time.ago(LiveRuntime().wallTime)
            switches.add([one.setting.rawValue, "\(one.scope)", age, one.by, one.reason].map { .init($0) })
        }
        var caps = Table(["cap", "for", "bound", "used"], right: [3])
        for cap in status.caps {
            caps.add([cap.name, "\(cap.scope)", cap.bound, status.totals[cap.name]?.plain ?? ""].map { .init($0) })
        }
        for (table, isEmpty, kind) in [
            (switches, status.switches.isEmpty, "switch"), (caps, status.caps.isEmpty, "cap"),
        ] {
            if isEmpty { try output.remark("No \(kind) is set.") }
            for line in isEmpty ? [] : table.lines(Palette(for: .standard)) { try Output.standard.line(line) }
        }
        if status.heldRuns > 0 { try output.remark("The switches hold \(status.heldRuns.counted("run")).") }
        if !status.held.isEmpty { try EffectsList.show(status.held, output) }
    }
}
