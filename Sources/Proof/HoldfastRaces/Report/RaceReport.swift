package import HoldfastHistory
import HoldfastTerminal

/// The result of a search of races. Its description is the report for people.
public struct RaceReport: Sendable, Encodable, CustomStringConvertible {
    package let verdict: Verdict
    public let findings: [RaceFinding]
    /// The reason why the search could not be made.
    public let doubt: String?
    /// The number of interleavings that were run.
    public let runs: Int
    /// In so many of them a lease was made to expire.
    public let expiryRuns: Int
    /// All interleavings with at most so many switches were run.
    public let switches: Int
    /// How many commands the callers "a" and "b" send when they run alone.
    public let commands: [String: Int]
    /// Sentences about the extent of the search and its gaps.
    public let notes: [String]
    public let seconds: Double
    let spelling: OptionSpelling

    private enum CodingKeys: CodingKey {
        case verdict, findings, doubt, runs, expiryRuns, switches, commands, notes, seconds
    }

    init(
        findings: [RaceFinding], doubt: String?, _ coverage: Coverage, _ baseline: Baseline,
        _ spelling: OptionSpelling, seconds: Double
    ) {
        let failures: [Verdict] = findings.filter { !$0.isAccepted }.map { $0.kind == .stuck ? .unknown : .invalid }
        verdict = failures.combined.and(doubt == nil ? .valid : .unknown)
        self.findings = findings
        self.doubt = doubt?.shortened(to: 2000)
        self.spelling = spelling
        self.seconds = (seconds * 10).rounded() / 10
        runs = coverage.runs
        expiryRuns = coverage.expiryRuns
        switches = coverage.switches
        commands = Dictionary(
            uniqueKeysWithValues: Racer.allCases.map { ($0.rawValue, baseline.runs[[$0]]?.commands(of: $0).count ?? 0) }
        )
        let accepted: [String] = findings.filter(\.isAccepted).map {
            "Accepted: an expired lease leaves a wrong state, in the interleaving \($0.interleaving)."
        }
        let unsteady: String = "The same interleaving ended well a second time, so chance or time plays a part too."
        notes =
            accepted + (coverage.hasUnrepeatableFinding ? [unsteady] : [])
            + (verdict == .valid ? coverage.notes(baseline) : [])
    }

    /// Whether the search came to its end, and found nothing but what is accepted.
    public var hasPassed: Bool { verdict == .valid }

    var failure: RaceFinding? { findings.first { !$0.isAccepted } }

    package var headline: String {
        let counts: String = "\(commands["a"] ?? 0) and \(commands["b"] ?? 0) commands"
        return failure?.headline ?? doubt.map { "No verdict: \($0)\($0.hasSuffix(".") ? "" : ".")" }
            ?? "No race was found in \(runs.counted("interleaving")) of \(counts), in \(seconds) s."
    }

    public var description: String {
        var lines: [String] = [headline]
        if let failure {
            lines += [""] + RaceStory.columns(failure.story) + [""]
            if let found = failure.found {
                lines += failure.expected.enumerated().map { ($0 == 0 ? "  expected  " : "        or  ") + $1 }
                lines += ["     found  \(found)", ""]
            }
            lines += failure.advice(spelling)
        }
        return (lines + notes).joined(separator: "\n").visible
    }
}
