import HoldfastChaos
import HoldfastMeasurement
import HoldfastRedis
import HoldfastRuntime

/// The course of every benchmark: it measures each of its loads in each round, and then reports.
struct BenchSession {
    /// The server whose plain writes the ratios refer to, and the key that is written.
    struct Reference {
        var server: RedisConfiguration
        var transport: NIOTransport = NIOTransport()
        var key: String = "holdfast-bench:reference"
    }

    private let subject: BenchPage.Subject
    private let loads: [String]
    private let options: BenchOptions
    private let output: OutputOptions
    private let baseline: BenchBaseline?
    private let rounds: Int
    private let machine: MachineFacts = MachineFacts(holdfast: Version.text)
    private let view: BenchView

    /// Checks the files, so that a wrong name is found before the work.
    /// - Parameter loads: A description of each load, with every setting that changes its figures.
    init(_ subject: BenchPage.Subject, loads: [String], _ options: BenchOptions, _ output: OutputOptions) throws {
        try OutputFile.check([options.html].compactMap(\.self))
        self.subject = subject
        self.loads = loads
        self.options = options
        self.output = output
        baseline = try options.baseline.map { try BenchBaseline(path: $0, loads: loads) }
        rounds = options.rounds ?? baseline?.rounds ?? 1
        view = BenchView(isShown: !output.json && !output.quiet)
        if baseline != nil, rounds < Ratio.fewestRounds {
            throw CommandFailure("--baseline needs --rounds \(Ratio.fewestRounds) or more", code: .usage)
        }
    }

    /// Measures, prints the results and writes the page.
    /// - Parameter measure: Measures the load with this index once.
    /// - Throws: ``CommandFailure`` after that if a ratio is worse than the baseline.
    func run<Run: BenchRun>(beside reference: Reference, _ measure: (Int) async throws -> Run) async throws {
        let client: RedisClient = RedisClient(reference.server, transport: reference.transport)
        let result: Result<BenchReport<Run>, any Error>
        do { result = .success(try await report(client, reference.key, measure)) } catch { result = .failure(error) }
        await client.close()
        try view.clear()
        try conclude(try result.get())
    }

    private func report<Run: BenchRun>(
        _ client: RedisClient, _ key: String, _ measure: (Int) async throws -> Run
    ) async throws -> BenchReport<Run> {
        var runs: [[Run]] = loads.map { _ in [] }
        var ratios: [Ratio] = []
        for round in 1...rounds {
            for (index, load) in loads.enumerated() {
                let steps: Int = rounds * loads.count
                let step: String = steps > 1 ? "\((round - 1) * loads.count + index + 1) of \(steps): " : ""
                let run: Run = try await view.showing(step + load) { try await measure(index) }
                runs[index].append(run)
                guard rounds > 1 else { continue }
                let write: Duration = try await ReferenceWrite.time(to: key, on: client)
                for (name, better, value) in run.ratios(write: write.inMicroseconds) {
                    if let place = ratios.firstIndex(where: { $0.load == load && $0.name == name }) {
                        ratios[place].rounds.append(value)
                    } else {
                        ratios.append(Ratio(load: load, name: name, better: better, rounds: [value]))
                    }
                }
            }
        }
        var machine: MachineFacts = machine
        if output.json || options.html != nil { machine.server = await Self.version(of: client) }
        return BenchReport(
            runs: runs.map { $0.sorted { $0.summary.perSecond < $1.summary.perSecond }[rounds / 2] }, machine: machine,
            ratios: ratios, comparisons: baseline?.compare(ratios) ?? [])
    }

    private static func version(of client: RedisClient) async -> String? {
        guard let info = try? await client.send(RedisCommand("INFO", "server").idempotent).text else { return nil }
        let fields: [String: String] = ServerInfo.fields(of: info)
        return fields["valkey_version"].map { "Valkey \($0)" } ?? fields["redis_version"].map { "Redis \($0)" }
    }

    private func conclude<Run: BenchRun>(_ report: BenchReport<Run>) throws {
        // An output that fails must not cost the other.
        let shown: Result<Void, any Error> = Result {
            if output.json { return try Output.standard.json(report) }
            try report.write(loads, unit: subject.unit, to: .standard)
        }
        if let path = options.html {
            let page: BenchPage = BenchPage(
                subject, loads: zip(loads, report.runs).map { ($0, $1.summary) }, machine: report.machine,
                comparisons: report.comparisons,
                command: Self.repetition(try GivenArguments.texts(GivenArguments.words)))
            try OutputFile.write(page.html, to: path)
        }
        if let worse = report.comparisons.first(where: { $0.verdict == .worse }) {
            throw CommandFailure(
                "worse than the baseline: \(worse.name) went from \(BenchText.amount(worse.baseline)) to "
                    + "\(BenchText.amount(worse.now)) (\(worse.load))")
        }
        try shown.get()
    }

    /// The command for a page that may be shown to others: without URLs and the adapter, which may hold passwords.
    static func repetition(_ arguments: [String]) -> String {
        let variables: [String: String] = [
            "--nodes": "HOLDFAST_NODES", "--store": "HOLDFAST_STORE", "--redis": "HOLDFAST_STORE",
            "--adapter": "HOLDFAST_ADAPTER",
        ]
        var words: [String] = ["holdfast"]
        var rest: ArraySlice<String> = arguments[...]
        while let word = rest.popFirst() {
            let option: String = String(word.prefix { $0 != "=" })
            // For agents, --nodes is a number.
            guard let variable = variables[option], option != word || Int(rest.first ?? "") == nil else {
                words.append(word.shellWord)
                continue
            }
            if option == word { rest = rest.dropFirst() }
            words.append("\(option) \"$\(variable)\"")
        }
        return words.joined(separator: " ")
    }
}
