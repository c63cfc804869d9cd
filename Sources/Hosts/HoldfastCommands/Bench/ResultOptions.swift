import ArgumentParser
import HoldfastHistory
import HoldfastMeasurement
import HoldfastRuntime

/// The files and the thresholds of a benchmark's results.
struct ResultOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp("Write the results to this file as one HTML page with charts.", valueName: "file"),
        completion: .file())
    var html: String?

    @Option(
        help: ArgumentHelp(
            "End with status 1 unless this holds for each load: 'p99<50ms', 'max<1s', 'rate>=1000', 'errors<1%' or "
                + "'outage<2s'. Repeatable.", valueName: "condition"))
    var threshold: [String] = []

    @Option(help: ArgumentHelp("Write the verdicts to this file as JUnit XML.", valueName: "file"), completion: .file())
    var junit: String?

    func validate() throws {
        do { _ = try thresholds() } catch { throw ValidationError("\(error).") }
    }

    func thresholds() throws -> [Threshold] { try threshold.map { try Threshold($0) } }

    func checkFiles() throws { try OutputFile.check([html, junit].compactMap(\.self)) }

    /// Prints the results and writes the files.
    /// - Throws: ``CommandFailure`` after that unless all checks have passed.
    func publish(_ result: some BenchResult, _ output: OutputOptions) throws {
        // An output that fails must not cost the others.
        let shown = Result { output.json ? try Output.standard.json(result) : try result.write(to: .standard) }
        if result.isInterrupted { throw CancellationError() }
        if let junit { try OutputFile.write(result.junit, to: junit) }
        if let html {
            let command = Self.repetition(try GivenArguments.texts(GivenArguments.words))
            try OutputFile.write(result.page(command: command), to: html)
        }
        let conclusion = result.conclusion
        if conclusion.verdict != .valid {
            let complaint = result.checks.first { $0.verdict == conclusion.verdict }?.complaint
            throw CommandFailure(
                complaint ?? conclusion.headline("there is no verdict."),
                code: conclusion.verdict == .invalid ? .failed : .undecided)
        }
        try shown.get()
    }

    /// The command for a page that may be shown to others: without URLs and commands, which may hold passwords.
    static func repetition(_ arguments: [String]) -> String {
        let variables: [String: String] = [
            "--nodes": "HOLDFAST_NODES", "--store": "HOLDFAST_STORE", "--redis": "HOLDFAST_STORE",
            "--adapter": "HOLDFAST_ADAPTER", "--store-password-command": "HOLDFAST_STORE_PASSWORD_COMMAND",
            "--nodes-password-command": "HOLDFAST_NODES_PASSWORD_COMMAND", "--archive": "HOLDFAST_ARCHIVE",
            "--encryption-keys": "HOLDFAST_ENCRYPTION_KEYS", "--baseline-adapter": "BASELINE_ADAPTER",
        ]
        var words: [String] = ["holdfast"]
        var rest: ArraySlice<String> = arguments[...]
        while let word = rest.popFirst() {
            let option: String = String(word.prefix { $0 != "=" })
            let value: String = option == word ? rest.first ?? "" : String(word.dropFirst(option.count + 1))
            // For agents, --nodes is a number.
            guard let variable = variables[option], Int(value) == nil, !InstalledAdapters.names.contains(value) else {
                words.append(word.shellWord)
                continue
            }
            if option == word { rest = rest.dropFirst() }
            words.append("\(option) \"$\(variable)\"")
        }
        return words.joined(separator: " ")
    }
}

extension BenchMistake: ExplainedFailure {
    var exitCode: ExitCode { .usage }
}

extension CapacityError: ExplainedFailure {
    var exitCode: ExitCode { .failed }
}
