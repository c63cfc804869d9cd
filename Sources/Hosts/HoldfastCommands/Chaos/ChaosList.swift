import ArgumentParser
import Foundation
import HoldfastChaos

struct ChaosList: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "list", abstract: "List the scenarios in a directory.",
        discussion: """
            Without a directory 'chaos' here, it lists the scenarios that were installed with Holdfast. \
            'holdfast chaos run' takes these by their names.

            Examples:
              holdfast chaos list
              holdfast chaos list ./my-scenarios --json
            """)

    @Argument(help: "The directory with the scenario files.", completion: .directory)
    var directory = "chaos"

    @OptionGroup var output: OutputOptions

    private struct Entry: Encodable {
        var name: String
        var about: String
        var workload: String
        var faults: [String]
        var guarantees: [Guarantee]
        var mutants: [Mutant]
    }

    private var place: String {
        guard directory == "chaos", !FileManager.default.fileExists(atPath: directory) else { return directory }
        return InstalledScenarios.directory ?? directory
    }

    func run() async throws {
        let scenarios = try Scenario.all(in: place)
        if output.json {
            try Output.standard.json(
                scenarios.map {
                    Entry(
                        name: $0.name, about: $0.about, workload: $0.workloadName, faults: $0.faults.map(\.title),
                        guarantees: $0.guarantees, mutants: $0.mutants)
                })
        } else if output.quiet {
            for scenario in scenarios { try Output.standard.line(scenario.name) }
        } else {
            var table = Table(["scenario", "workload", "faults", "about"])
            for scenario in scenarios {
                let faults = Set(scenario.faults.map(\.title)).sorted().joined(separator: ", ")
                table.add([
                    Table.Cell(scenario.name), Table.Cell(scenario.workloadName), Table.Cell(faults),
                    Table.Cell(scenario.about),
                ])
            }
            for line in table.lines(Palette(for: .standard)) { try Output.standard.line(line) }
        }
    }
}

extension Scenario {
    fileprivate var workloadName: String { application == nil ? workload.kind.rawValue : "application" }
}
