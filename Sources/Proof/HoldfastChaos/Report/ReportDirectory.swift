package import HoldfastHistory
package import Foundation
import HoldfastProcess
import HoldfastRuntime

/// The files that a run leaves behind: `results.json`, `history.jsonl`, `junit.xml`, `report.html` and the scenario.
package struct ReportDirectory: Sendable {
    package let path: String

    package init(_ path: String) { self.path = path }

    /// - Parameter scenarioFile: The scenario's file. It is copied, so that the run can be repeated and judged again.
    /// - Throws: ``ChaosError`` when a file cannot be written.
    package func write(_ outcome: ChaosRun.Outcome, scenarioFile: String) throws {
        try write(outcome, scenario: try Scenario.source(scenarioFile))
    }

    /// - Parameter scenario: The scenario's file as it was before the run.
    package func write(_ outcome: ChaosRun.Outcome, scenario: Data) throws {
        try prepare()
        try save(scenario, as: "scenario.yml")
        try outcome.history.write(to: "\(path)/history.jsonl")
        try write(outcome.result, outcome.history)
    }

    /// Writes the files that depend on the history. They are written again when the history is judged again.
    package func write(_ result: ChaosResult, _ history: History) throws {
        try save(try Self.json(result), as: "results.json")
        try save(Data(JUnitReport.text([result], []).utf8), as: "junit.xml")
        try save(
            Data(HTMLReport.text(result, history, command: "holdfast chaos replay \(path.shellWord)").utf8),
            as: "report.html")
    }

    /// Writes the summary of several runs.
    package func write(_ summary: BatterySummary) throws {
        try prepare()
        try save(try Self.json(summary), as: "battery.json")
        try save(Data(JUnitReport.text(summary.results, summary.hunts, gaps: summary.gaps).utf8), as: "junit.xml")
    }

    // MARK: - Reading

    /// The scenario of the run, with the duration that the run had.
    package func scenario() throws -> Scenario {
        let result = try result()
        var scenario = try Scenario(file: "\(path)/scenario.yml", hasRun: true)
        scenario.name = result.scenario
        scenario.budget.seconds = result.seconds
        // The report may come from another machine. The commands then run in the current directory.
        scenario.application?.directory = result.directory.flatMap {
            FileManager.default.fileExists(atPath: $0) ? $0 : nil
        }
        return scenario
    }

    /// The scenario of the run, whose aimed faults hit the same places in the same order.
    package func scenarioToReplay() throws -> Scenario {
        var scenario = try scenario()
        if scenario.application != nil { scenario.application?.recorded = WorkLog(try history()).hits }
        return scenario
    }

    package func result() throws -> ChaosResult {
        guard let data = FileManager.default.contents(atPath: "\(path)/results.json") else {
            throw ChaosError(
                "\(path) has no results.json of a run: give one of the directories inside that of --report",
                isUsage: true)
        }
        do { return try JSONDecoder().decode(ChaosResult.self, from: data) } catch {
            throw ChaosError("\(path)/results.json cannot be read: \(error)")
        }
    }

    package func history() throws -> History { try History(file: "\(path)/history.jsonl") }

    /// Judges the run again from its history. Without `results.json`, only the scenario's guarantees are judged.
    package func judgeAgain() throws -> (result: ChaosResult, history: History) {
        // A history can be long: what is missing beside it is told first.
        let isOurs: Bool = ["results.json", "battery.json"].contains {
            FileManager.default.fileExists(atPath: "\(path)/\($0)")
        }
        let earlier = isOurs ? try result() : nil
        // A result that came from a history alone knows nothing of the history that is here now.
        guard let earlier, earlier.judgement(ChaosResult.faultsHappened) != nil else {
            let scenario = try Scenario(file: "\(path)/scenario.yml", hasRun: true)
            let history = try history()
            return (ChaosResult(scenario, judging: history), history)
        }
        let scenario = try scenario()
        let history = try history()
        return (earlier.judgedAgain(history, scenario), history)
    }

    // MARK: -

    /// Makes the directory. Called before a run, it fails before the work is done.
    package func prepare() throws {
        do { try FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: true) } catch {
            throw ChaosError("cannot make the directory \(path): \(error.systemReason)")
        }
        guard FileManager.default.isWritableFile(atPath: path) else {
            throw ChaosError("cannot write to the directory \(path)")
        }
    }

    private func save(_ data: Data, as name: String) throws {
        do { try data.write(to: URL(fileURLWithPath: "\(path)/\(name)")) } catch {
            throw ChaosError("cannot write \(path)/\(name): \(error.systemReason)")
        }
    }

    private static func json(_ value: some Encodable) throws -> Data {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.prettyPrinted, .sortedKeys, .withoutEscapingSlashes]
        return try encoder.encode(value)
    }
}
