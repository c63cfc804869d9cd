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
    /// In how many of them each fault has happened, by the names of ``RaceFault``.
    public let faultRuns: [String: Int]
    /// All interleavings with at most so many switches were run.
    public let switches: Int
    /// How many commands the callers "a" and "b" send when they run alone.
    public let commands: [String: Int]
    /// Sentences about the extent of the search and its gaps.
    public let notes: [String]
    /// The doubts that remain although the search has passed.
    public let warnings: [String]
    public let seconds: Double
    let spelling: OptionSpelling
    let faults: [RaceFault]

    private enum CodingKeys: CodingKey {
        case verdict, findings, doubt, runs, expiryRuns, faultRuns, switches, commands, notes, warnings, seconds
    }

    init(
        findings: [RaceFinding], doubt: String?, _ coverage: Coverage, _ baseline: Baseline, _ options: RaceOptions,
        _ spelling: OptionSpelling, seconds: Double
    ) {
        let failures: [Verdict] = findings.filter { !$0.isAccepted }.map { $0.kind == .stuck ? .unknown : .invalid }
        verdict = failures.combined.and(doubt == nil ? .valid : .unknown)
        self.findings = findings
        self.doubt = doubt?.shortened(to: 2000)
        self.spelling = spelling
        faults = coverage.faults
        self.seconds = (seconds * 10).rounded() / 10
        runs = coverage.runs
        expiryRuns = coverage.faultRuns[.expiry] ?? 0
        faultRuns = Dictionary(uniqueKeysWithValues: coverage.faultRuns.map { ($0.rawValue, $1) })
        warnings = verdict == .valid ? coverage.warnings(options) : []
        switches = coverage.switches
        commands = Dictionary(
            uniqueKeysWithValues: Racer.allCases.map { ($0.rawValue, baseline.runs[[$0]]?.commands(of: $0).count ?? 0) }
        )
        let accepted: [String] = findings.filter(\.isAccepted).map {
            let harm =
                switch $0.kind {
                case .error, .answer: "changes a caller's result"
                case .lock: "breaks the lock for a further caller"
                default: "leaves a wrong state"
                }
            return "Accepted: an expired lease \(harm), in the interleaving \($0.interleaving)."
        }
        let unsteady: String = "The same interleaving ended well a second time, so chance or time plays a part too."
        notes =
            accepted + (coverage.hasUnrepeatableFinding ? [unsteady] : [])
            + (verdict == .valid ? coverage.notes(baseline) : [])
    }

    /// Whether the search came to its end, and found nothing but what is accepted.
    public var hasPassed: Bool { verdict == .valid }

    var failure: RaceFinding? { findings.first { !$0.isAccepted } }

    var remarks: [String] { warnings.map { "Warning: \($0)" } + notes }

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
            lines += failure.advice(spelling, faults: faults)
        }
        return (lines + remarks).joined(separator: "\n").visible
    }
}
