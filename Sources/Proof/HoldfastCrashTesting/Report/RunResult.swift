package import HoldfastAgents
package import HoldfastHistory
package import HoldfastRaces

/// The verdict on one run.
package enum Outcome: String, Sendable, CaseIterable, Codable {
    case right, keys, waits, twice, lost, race, stuck, undecided

    package var verdict: Verdict {
        switch self {
        case .right, .keys, .waits: .valid
        case .twice, .lost, .race, .stuck: .invalid
        case .undecided: .unknown
        }
    }

    var isAcceptable: Bool { verdict == .valid }

    var meaning: String {
        switch self {
        case .right: "each effect happened once"
        case .keys: "right only because the service knows keys"
        case .waits: "nothing happened twice, and the run waits for a person"
        case .twice: "an effect happened too often"
        case .lost: "the run ended without a wanted effect"
        case .race: "no serial order gives this result"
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
    /// The task of a race that the process works for.
    package var task: Racer?
}

/// One run with its verdict.
package struct RunResult: Sendable, Codable {
    static let cleanName: String = "no-fault"

    /// Such as `kill-after@effect-2`, or `aab` in a race.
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
    /// The interleaving, if this is a run of a race.
    package var steps: [RaceStep]?
    /// The records of a race at its end.
    package var data: [String: JSONValue]?

    /// The interleaving in a line, such as `a: read, b: read model write, a: model write`; nil without a race.
    package var order: String? {
        steps.map { steps in
            // A start is worth a word only if it is not followed by a step of the same task.
            let shown: [RaceStep] = steps.indices.filter {
                steps[$0].kind != .start || steps.dropFirst($0 + 1).first?.task != steps[$0].task
            }.map { steps[$0] }
            return shown.indices.map { index in
                let isNew: Bool = index == 0 || shown[index - 1].task != shown[index].task
                let head: String = isNew ? "\(index == 0 ? "" : ", ")\(shown[index].task.rawValue):" : ""
                return "\(head) \(shown[index].kind.rawValue)"
            }.joined()
        }
    }
}
