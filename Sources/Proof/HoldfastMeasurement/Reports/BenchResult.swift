import HoldfastChaos
package import HoldfastHistory
import HoldfastProcess
package import HoldfastTerminal

/// The results of a benchmark, in each form that a command offers. Its encoding is what `--json` prints.
package protocol BenchResult: Encodable {
    /// Such as "Locks".
    var title: String { get }
    /// The sentences that every form shows first.
    var headline: [String] { get }
    var checks: [BenchCheck] { get }
    /// What the benchmark had to measure, if that can be more than it has.
    var checklist: Checklist? { get }
    /// Whether a signal has ended the benchmark early.
    var isInterrupted: Bool { get }
    var servers: [ServerState] { get }
    var machine: MachineFacts { get }
    var thresholds: [Threshold.Result] { get }

    /// The tables for people that stand below the headline.
    func tables(_ palette: Palette) -> [String]

    /// - Parameter command: The command that repeats the measurement. It must hold no password.
    func page(command: String) -> String
}

extension BenchResult {
    package var checklist: Checklist? { nil }

    package var conclusion: Conclusion { Conclusion(checks.map(\.verdict).combined, checklist) }

    package var junit: String {
        let cases = checks.map { $0.testCase(in: title) } + JUnitSuite.Case.of(conclusion, in: title)
        return JUnitSuite.document([JUnitSuite(title, cases, notes: headline + servers.map(\.sentence))])
    }

    package func write(to output: Output) throws {
        let palette = Palette(for: output)
        let paragraphs: [[String]] = [
            machine.isOptimised ? [] : [BuildMode.unoptimisedNote], headline.map(\.visible), tables(palette),
            ServerState.table(servers).lines(palette), thresholds.map { "The threshold \($0.sentence).".visible },
        ]
        try output.line(paragraphs.filter { !$0.isEmpty }.map { $0.joined(separator: "\n") }.joined(separator: "\n\n"))
    }
}
