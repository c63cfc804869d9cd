package import HoldfastHistory

/// The result of a crash test.
package struct CrashReport: Sendable, Encodable {
    package let file: String
    package let seed: UInt64
    /// How often each effect is wanted.
    package let effects: [String: Int]
    package let boundaries: [Boundary]
    /// The texts of a race's tasks, under `a` and `b`; nil for a test with faults.
    package var tasks: [String: String]?
    /// The first one has no fault. In a race, the first two are the serial orders.
    package var runs: [RunResult] = [] {
        didSet { verdict = Conclusion(runs.map(\.outcome.verdict).combined, checklist).verdict }
    }
    package private(set) var verdict: Verdict = .unknown
    /// The runs with faults; nil for a race. It is set before these are made.
    var checklist: Checklist?
    /// What was left out, and what else limits the verdict.
    package var notes: [String] = []
    package var seconds: Double = 0

    init(file: String, seed: UInt64, clean: TrialRecord) {
        self.file = file
        self.seed = seed
        effects = clean.requested
        boundaries = clean.boundaries
    }

    /// The runs that are violations or have no verdict, violations first.
    package var failures: [RunResult] {
        [Verdict.invalid, .unknown].flatMap { verdict in runs.filter { $0.outcome.verdict == verdict } }
    }

    /// The outcomes that occur, each with its number of runs.
    package var tally: [(outcome: Outcome, runs: Int)] {
        Outcome.allCases.map { outcome in (outcome, runs.count { $0.outcome == outcome }) }.filter { $0.1 > 0 }
    }

    package var isRace: Bool { tasks != nil }

    package func meaning(of outcome: Outcome) -> String {
        isRace && outcome == .right ? "the result is that of a serial order" : outcome.meaning
    }

    package var conclusion: Conclusion { Conclusion(verdict, checklist) }

    package var summary: String { conclusion.headline(sentence) }

    private var sentence: String {
        let count: Int = runs.count { $0.outcome.verdict == verdict }
        switch verdict {
        case .valid where isRace: return "All \(count) runs ended as if the tasks had run one after the other."
        case .unknown where isRace && runs.count == 1: return "Undecided: no interleaving was tried."
        case .valid: return "No effect was repeated or lost in \(count) runs."
        case .invalid where runs.count == 1: return "The program goes wrong without any fault."
        case .invalid: return "\(count) of \(runs.count) runs went wrong."
        case .unknown where runs.count == 1: return "Undecided: no fault was tried."
        case .unknown where count == 0: return "Undecided: --runs has left faults out."
        case .unknown: return "Undecided: \(count) of \(runs.count) runs have no verdict."
        }
    }

    /// The faults that strike requests, as far as they were tried: the columns of the table.
    package var columns: [Fault] { Fault.all(at: .effect).filter { fault in runs.contains { $0.fault == fault } } }

    /// For each boundary that was tried, its runs in the order of ``columns``.
    package var rows: [(boundary: Boundary, runs: [RunResult?])] {
        let columns: [Fault] = columns
        let byBoundary: [String?: [RunResult]] = Dictionary(grouping: runs, by: \.boundary)
        return boundaries.filter { $0.kind != .approval }.compactMap { boundary in
            byBoundary[boundary.name].map { runs in
                (boundary, columns.map { fault in runs.first { $0.fault == fault } })
            }
        }
    }

    /// The runs that have no place in ``rows``.
    package var otherRuns: [RunResult] {
        runs.filter { run in !Fault.all(at: .effect).contains { $0 == run.fault } }
    }
}
