import ArgumentParser
import Foundation
import HoldfastChaos

struct ChaosRunCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "run", abstract: "Run scenarios, and judge each run.",
        discussion: """
            The seed determines the operations and the planned faults. Real processes vary in speed, so no two runs \
            are the same. Events that a scenario lists under 'sometimes' must happen in at least one of its runs.

            With --mutants, each scenario also runs with each of its protections switched off, up to five times. The \
            checkers must find the damage; otherwise the command fails.

            --report writes a directory for each run, with results.json, history.jsonl, junit.xml, scenario.yml and \
            report.html. For all runs together it writes battery.json and junit.xml.

            Examples:
              holdfast chaos run counter --seed 7
              holdfast chaos run chaos.yml --report ./chaos-report
              holdfast chaos run chaos/*.yml --seeds 3 --mutants --report ./chaos-report
              holdfast chaos run chaos/agents.yml --mutant fence-off --seconds 10 --json
            """)

    @Argument(help: "The scenario files, or names from 'holdfast chaos list'.", completion: .file())
    var files: [String]

    @Option(help: ArgumentHelp("The first seed.", valueName: "number"))
    var seed: UInt64 = 1

    @Option(help: ArgumentHelp("The number of seeds. Each scenario runs once per seed.", valueName: "count"))
    var seeds = 1

    @Option(
        help: ArgumentHelp("The duration of each run. Default: as in the scenario.", valueName: "seconds"))
    var seconds: SecondsArgument?

    @Option(help: ArgumentHelp("Switch off one protection in every run.", valueName: "name"))
    var mutant: String?

    @Flag(help: "Also run each scenario's mutants, and fail if the checkers miss one.")
    var mutants = false

    @Option(
        name: .customLong("hunt"),
        help: ArgumentHelp("Like --mutants, but only for this mutant. Repeatable.", valueName: "name"))
    var hunted: [String] = []

    @Option(
        help: ArgumentHelp("Write results, histories and HTML pages to this directory.", valueName: "dir"),
        completion: .directory)
    var report: String?

    @OptionGroup var partial: PartialOption
    @OptionGroup var output: OutputOptions

    func validate() throws {
        guard (1...10_000).contains(seeds) else { throw ValidationError("--seeds must be 1 to 10000.") }
        guard seconds.map({ (1...86_400).contains($0.count) }) ?? true else {
            throw ValidationError("--seconds must be 1 to 86400.")
        }
        guard (hunted + [mutant].compactMap(\.self)).allSatisfy({ Mutant(rawValue: $0) != nil }) else {
            let known = Mutant.allCases.map(\.rawValue).joined(separator: ", ")
            throw ValidationError("--mutant and --hunt take one of: \(known).")
        }
    }

    func run() async throws { try await judging(runAll) }

    private func hunts(in scenario: Scenario) -> [Mutant] {
        scenario.mutants.filter { mutants || hunted.contains($0.rawValue) }
    }

    private func runAll() async throws {
        var scenarios: [(source: Data, scenario: Scenario)] = []
        for file in files.map(InstalledScenarios.file) {
            var scenario = try Scenario(file: file)
            if let seconds { scenario.budget.seconds = seconds.count }
            // Files of two folders may have one name. Their reports must not replace each other.
            if scenarios.contains(where: { $0.scenario.name == scenario.name }) {
                scenario.name += ".\(scenarios.count + 1)"
            }
            for mutant in hunts(in: scenario) {
                try scenario.check(mutant)
            }
            scenarios.append((try Scenario.source(file), scenario))
        }
        for mutant in hunted where !scenarios.contains(where: { $0.scenario.mutants.map(\.rawValue).contains(mutant) })
        {
            throw CommandFailure(
                "none of these scenarios lists the mutant \(mutant); see 'holdfast chaos list --json'", code: .usage)
        }
        if mutants, scenarios.allSatisfy({ $0.scenario.mutants.isEmpty }) {
            throw CommandFailure("--mutants would check nothing: none of these scenarios lists a mutant", code: .usage)
        }
        // Among many scenarios, some may not use the protection.
        if let mutant = mutant.flatMap(Mutant.init), scenarios.allSatisfy({ (try? $0.scenario.check(mutant)) == nil }) {
            try scenarios.first?.scenario.check(mutant)
        }
        var battery = try ChaosBattery(
            output: output, report: report, program: try OwnProgram.path(), acceptsPartial: partial.acceptPartial)
        for (source, scenario) in scenarios {
            for run in 0..<UInt64(seeds) {
                try await battery.run(scenario, source: source, seed: seed &+ run, mutant: mutant.flatMap(Mutant.init))
            }
            for mutant in hunts(in: scenario) {
                try await battery.hunt(mutant, in: scenario, source: source, from: seed)
            }
        }
        try battery.finish()
    }
}
