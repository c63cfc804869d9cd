import HoldfastMeasurement
import HoldfastRuntime

/// Connects a benchmark to the command line: it reads the baseline, and writes the results and the page.
struct BenchSession {
    private static let pairedRounds: Int = 9

    private let subject: BenchPage.Subject
    private let loads: [String]
    private let options: BenchOptions
    private let output: OutputOptions
    private let rounds: BenchRounds

    /// Checks the files, so that a wrong name is found before the work.
    /// - Parameter loads: A description of each load, with every setting that changes its figures.
    /// - Parameter contestants: So many successive loads differ only in who is measured.
    /// - Parameter isLastBaseline: Whether the others are judged against the last contestant.
    init(
        _ subject: BenchPage.Subject, loads: [String], contestants: Int = 1, isLastBaseline: Bool = false,
        _ options: BenchOptions, _ output: OutputOptions
    ) throws {
        try OutputFile.check([options.html].compactMap(\.self))
        self.subject = subject
        self.loads = loads
        self.options = options
        self.output = output
        let baseline: BenchBaseline? = try options.baseline.map { path in
            try BenchBaseline(try GivenFile.text(path), loads: loads) { reason in
                CommandFailure(
                    "the baseline \(GivenFile.name(path)) \(reason). Record one with the same options and "
                        + "'--rounds 9 --json'", code: .usage)
            }
        }
        let count: Int = options.rounds ?? baseline?.rounds ?? (isLastBaseline ? Self.pairedRounds : 1)
        if baseline != nil || isLastBaseline, count < Ratio.fewestRounds {
            throw CommandFailure("a baseline needs --rounds \(Ratio.fewestRounds) or more", code: .usage)
        }
        rounds = BenchRounds(
            count, loads: loads, contestants: contestants,
            baseline: isLastBaseline ? .lastContestant : baseline.map { .stored($0) },
            machine: MachineFacts(holdfast: Version.text),
            showsProgress: !output.json && !output.quiet)
    }

    /// Measures, prints the results and writes the page.
    /// - Parameter measure: Measures the load with this index once.
    /// - Throws: ``CommandFailure`` after that if holders have overlapped, or if a ratio is not known to be as good as
    ///   the baseline.
    func run<Run: BenchRun>(beside reference: BenchRounds.Reference, _ measure: (Int) async throws -> Run) async throws
    {
        try conclude(try await rounds.run(beside: reference, asksVersion: output.json || options.html != nil, measure))
    }

    private func conclude<Run: BenchRun>(_ report: BenchReport<Run>) throws {
        // An output that fails must not cost the other.
        let shown: Result<Void, any Error> = Result {
            if output.json { return try Output.standard.json(report) }
            try report.write(loads, unit: subject.unit, to: .standard)
        }
        if report.isInterrupted { throw CancellationError() }
        if let path = options.html {
            let page: BenchPage = BenchPage(
                subject, loads: zip(loads, report.runs).map { ($0, $1.summary) }, machine: report.machine,
                comparisons: report.comparisons,
                command: Self.repetition(try GivenArguments.texts(GivenArguments.words)))
            try OutputFile.write(page.html, to: path)
        }
        if let overlap = report.overlap { throw CommandFailure(overlap.prefix(1).lowercased() + overlap.dropFirst()) }
        if let worse = report.comparisons.first(where: { $0.verdict == .worse }) {
            throw CommandFailure(
                "worse than the baseline: \(worse.name) went from \(BenchText.amount(worse.baseline)) to "
                    + "\(BenchText.amount(worse.now)) (\(worse.load))")
        }
        if let open = report.comparisons.first(where: { $0.verdict == .unknown }), let reason = open.reason {
            throw CommandFailure("cannot tell whether \"\(open.name)\" is worse: \(reason)", code: .undecided)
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
