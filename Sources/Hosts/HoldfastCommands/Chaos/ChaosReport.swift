import ArgumentParser
import HoldfastChaos
import HoldfastHistory

struct ChaosReport: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "report", abstract: "Judge a recorded run again, and rewrite its report.",
        discussion: """
            Reads history.jsonl, scenario.yml and results.json from the directory and ignores the earlier verdict. You \
            can also judge a history that somebody else recorded: without results.json, only the scenario's guarantees \
            are judged.

            Exit status: 0 every guarantee held, 1 a guarantee was violated, 2 the result is undecided or a file \
            cannot be read.

            Example:
              holdfast chaos report ./chaos-report/counter-7
            """)

    @Argument(help: "The run's directory, inside the directory given to --report.", completion: .directory)
    var directory: String

    @OptionGroup var output: OutputOptions

    func run() async throws { try await judging(judge) }

    private func judge() async throws {
        let report = ReportDirectory(directory)
        let (result, history) = try report.judgeAgain()
        try report.write(result, history)
        if output.json {
            try Output.standard.json(result)
        } else {
            try ChaosTable.write(result, quiet: output.quiet)
            try output.remark("Wrote \(directory)/report.html.")
        }
        try result.conclusion.exit()
    }
}

extension HistoryError: ExplainedFailure {
    var exitCode: ExitCode { .undecided }
}
