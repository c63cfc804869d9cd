package import HoldfastHistory

/// The verdict on one run.
package enum Outcome: String, Sendable, CaseIterable, Codable {
    case right, keys, waits, twice, lost, stuck, undecided

    package var verdict: Verdict {
        switch self {
        case .right, .keys, .waits: .valid
        case .twice, .lost, .stuck: .invalid
        case .undecided: .unknown
        }
    }

    var isAcceptable: Bool { verdict == .valid }

    package var meaning: String {
        switch self {
        case .right: "each effect happened once"
        case .keys: "right only because the service knows keys"
        case .waits: "nothing happened twice, and the run waits for a person"
        case .twice: "an effect happened too often"
        case .lost: "the run ended without a wanted effect"
        case .stuck: "the run cannot be finished"
        case .undecided: "the run shows too little for a verdict"
        }
    }
}

/// A line in the history of a run.
package struct TimelineEvent: Sendable, Codable {
    package enum Kind: String, Sendable, Codable {
        /// `request` is one that had no effect.
        case process, model, request, effect, fault
    }

    /// Since the run began.
    package let seconds: Double
    /// The processes of the program are counted from 1.
    package let process: Int?
    package let kind: Kind
    package let text: String
}

/// One run with its verdict.
package struct RunResult: Sendable, Codable {
    static let cleanName: String = "no-fault"

    /// Such as `kill-after@effect-2`.
    package let name: String
    package let fault: Fault?
    package let boundary: String?
    package let outcome: Outcome
    /// What is wrong, or why there is no verdict.
    package let finding: String?
    /// The usual reason for the finding, as a sentence.
    package let cause: String?
    /// Repeats this run.
    package let command: String
    package let seconds: Double
    package let timeline: [TimelineEvent]
    /// The last lines of the program, if something is wrong.
    package let output: String?
}
