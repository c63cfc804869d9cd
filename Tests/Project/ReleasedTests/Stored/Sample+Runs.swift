import Foundation
import HoldfastChaos
import HoldfastHistory
import HoldfastProcess
import Testing

extension Sample {
    private var scenarios: URL { URL(filePath: "\(directory)/scenarios") }
    private var run: ReportDirectory { ReportDirectory("\(directory)/run") }

    /// The scenarios of `chaos/`, since users write such files too, and the report that `holdfast chaos run` keeps.
    func storeRun() async throws {
        let files = FileManager.default
        try files.createDirectory(at: scenarios, withIntermediateDirectories: true)
        let ours = Baseline.root.appending(path: "chaos")
        for name in try files.contentsOfDirectory(atPath: ours.path) where name.hasSuffix(".yml") {
            try files.copyItem(at: ours.appending(path: name), to: scenarios.appending(path: name))
        }
        let scenario = scenarios.appending(path: "sample.yml")
        try """
        about: One worker counts for a second.
        topology: {nodes: 1, workers: 1}
        workload: {kind: counter, keys: 1, concurrency: 1}
        guarantees: [tokens, tenures, linearizability]
        budget: {seconds: 1}
        """.write(to: scenario, atomically: true, encoding: .utf8)
        let options = ChaosOptions(program: BuiltModules.holdfast)
        let outcome = try await ChaosRun(Scenario(file: scenario.path), options) { _ in }.run()
        try run.write(outcome, scenarioFile: scenario.path)
        // The beginning shows the format; a second of work takes 300 KB.
        let history = URL(filePath: "\(run.path)/history.jsonl")
        let lines = try String(contentsOf: history, encoding: .utf8).split(separator: "\n").prefix(100)
        try (lines.joined(separator: "\n") + "\n").write(to: history, atomically: true, encoding: .utf8)
        try files.removeItem(atPath: "\(run.path)/report.html")
    }

    /// Scenarios are understood, and the run can be judged again.
    func checkRun() throws {
        let names = try FileManager.default.contentsOfDirectory(atPath: scenarios.path)
        #expect(!names.isEmpty)
        for name in names {
            let scenario = try Scenario(file: scenarios.appending(path: name).path)
            #expect(!scenario.guarantees.isEmpty, "\(name)")
        }
        let history = try run.history()
        let again = try run.result().judgedAgain(history, run.scenario())
        #expect(again.verdict == .valid)
        #expect(again.judgement(LinearizabilityCheck.guarantee)?.figures.isEmpty == false)
    }
}
