import ArgumentParser
import HoldfastChaos

struct ChaosCheck: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "check", abstract: "Check scenario files without running them.",
        discussion: """
            Reads each file as 'holdfast chaos run' does, and tells which faults a run would plan. Nothing is started.

            Exit status: 0 all files can be run, 2 at least one cannot. Its mistake is told with file, line and field.

            Examples:
              holdfast chaos check my-scenario.yml
              holdfast chaos check chaos/*.yml --quiet
            """)

    @Argument(help: "The scenario files.", completion: .file())
    var files: [String]

    @OptionGroup var output: OutputOptions

    private struct Report: Encodable {
        var file: String
        var scenario: String?
        var plannedFaults: [String: Int]?
        var mistake: String?
        var warnings: [String]?
    }

    func run() async throws {
        let reports = files.map(Self.check)
        let wrong = reports.compactMap(\.mistake)
        if output.json {
            try Output.standard.json(reports)
        } else {
            for report in reports {
                if let mistake = report.mistake { try Output.error.line(mistake.visible) }
                for warning in report.warnings ?? [] {
                    try Output.error.line("\(report.file): warning: \(warning)".visible)
                }
                guard let faults = report.plannedFaults else { continue }
                let planned = faults.sorted { $0.key < $1.key }.map { "\($0.value) \($0.key)" }
                try output.remark(
                    "\(report.file): can be run; faults: \(planned.isEmpty ? "none" : planned.joined(separator: ", "))")
            }
        }
        if !wrong.isEmpty {
            throw CommandFailure("\(wrong.count) of \(files.count.counted("scenario")) cannot be run", code: .usage)
        }
    }

    private static func check(_ file: String) -> Report {
        do throws(ChaosError) {
            let scenario = try Scenario(file: InstalledScenarios.file(file))
            for mutant in scenario.mutants { try scenario.check(mutant) }
            return Report(
                file: file, scenario: scenario.name, plannedFaults: scenario.plannedFaults(seed: 1),
                warnings: scenario.doubts)
        } catch { return Report(file: file, mistake: error.description) }
    }
}
