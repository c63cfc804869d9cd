import Foundation
import HoldfastProcess
import TestTags
import Testing

/// `holdfast bench agents`, as a user runs it.
@Suite("The bench command for agents", .timeLimit(.minutes(3))) struct BenchAgentsCommandTests {
    /// Both loads use the same lock nodes, which remember the runs of the first.
    @Test func itComparesLockedCallsWithCheckedWrites() async throws {
        let outcome = try await Invocation.run(
            ["bench", "agents", "--nodes", "3", "--writes", "--steps", "50", "--fsync", "no"])
        #expect(outcome.status == .exited(0), "\(outcome)")
        #expect(outcome.output.contains("calls with 'lock'") && outcome.output.contains("calls with 'writes'"))
        #expect(!outcome.error.contains(#""audit""#), "\(outcome)")
    }

    @Test(.lane(.alone)) func wholeRunsUseTheServersOfClusterUp() async throws {
        struct Load: Decodable {
            var place: String
            var callers, completed: Int
            var commands_per_run: Double
        }
        struct Ratio: Decodable { var load: String }
        struct Report: Decodable { var runs: [Load], ratios: [Ratio] }
        let outcome = try await Invocation.run(
            ["bench", "agents", "--whole-runs", "--seconds", "0.1", "--delay", "1ms", "--rounds", "2", "--json"])
        try #require(outcome.status == .exited(0), "\(outcome)")
        let report = try JSONDecoder().decode(Report.self, from: Data(outcome.output.utf8))
        #expect(report.runs.map { "\($0.place) \($0.callers)" } == ["caller 1", "caller 32", "worker 1", "worker 32"])
        #expect(report.runs.allSatisfy { $0.completed > 0 && $0.commands_per_run > 3 })
        #expect(report.ratios.first?.load.hasSuffix("fsync always, 5 lock nodes, 1 ms away") == true)
    }

    @Test(arguments: [["--seconds", "1"], ["--whole-runs", "--graph"], ["--whole-runs", "--steps", "50"]])
    func optionsOfStepsAndOfWholeRunsDoNotMix(_ arguments: [String]) async throws {
        let outcome = try await Invocation.run(["bench", "agents"] + arguments)
        #expect(outcome.status == .exited(2) && outcome.error.contains("--whole-runs"), "\(outcome)")
    }

    @Test func writesNeedLockNodes() async throws {
        let outcome = try await Invocation.run(["bench", "agents", "--writes"])
        #expect(outcome.status == .exited(2) && outcome.error.contains("--writes needs --nodes"), "\(outcome)")
    }
}
