import ArgumentParser
import HoldfastChaos
import HoldfastHistory

struct ChaosReplay: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "replay", abstract: "Repeat a recorded run with the same scenario, seed and mutant.",
        discussion: """
            The operations and the planned faults are the same, and aimed faults hit the same places. Real processes \
            run at slightly different speeds, so the outcome can differ.

            Example:
              holdfast chaos replay ./chaos-report/counter-7 --report ./again
            """)

    @Argument(help: "The run's directory, inside the directory given to --report.", completion: .directory)
    var directory: String

    @Option(
        help: ArgumentHelp("Write results, histories and HTML pages to this directory.", valueName: "dir"),
        completion: .directory)
    var report: String?

    @OptionGroup var output: OutputOptions

    func run() async throws { try await judging(replay) }

    private func replay() async throws {
        let earlier = ReportDirectory(directory)
        let result = try earlier.result()
        var battery = try ChaosBattery(
            output: output, report: report, program: try OwnProgram.path(),
            acceptsPartial: result.checklist?.acceptsPartial ?? false)
        try await battery.run(
            try earlier.scenarioToReplay(), source: try Scenario.source("\(directory)/scenario.yml"),
            seed: result.seed, mutant: result.mutant)
        try battery.finish()
    }
}
