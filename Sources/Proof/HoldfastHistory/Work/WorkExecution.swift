/// One execution of a job's function or of a step in a worker of a user's application.
package struct WorkExecution: Sendable, Hashable {
    /// A fault of the worker during the execution.
    package struct Interruption: Sendable, Hashable {
        package let fault: Int
        package let isKill: Bool
        package let time: Int64
        /// Nil unless the fault was aimed at this execution.
        var place: String?
    }

    /// The same in each execution of a job or a step.
    package let id: String
    package let function: String
    package let isJob: Bool
    /// The arguments of a job, or the run of a step.
    let arguments: String
    /// Why it will not be repeated if its worker dies; nil if it should be.
    package private(set) var caveat: String?
    package let worker: String
    package let from: Int64
    /// When it ended or was killed; nil if neither is recorded.
    package internal(set) var to: Int64?
    package internal(set) var interruptions: [Interruption] = []
    /// Whether it fails rather than runs twice, as the job of an unprotected tool does.
    package private(set) var isAtMostOnce: Bool = false

    package var wasKilled: Bool { interruptions.contains(where: \.isKill) }

    /// Whether the function has returned or thrown.
    package var hasEnded: Bool { to != nil && !wasKilled }

    mutating func forbidRepetition() {
        isAtMostOnce = true
        caveat = "it must not run twice"
    }

    var title: String {
        isJob ? "the job \(id), \(function)(\(arguments))" : "the step \(function) of the run \(arguments)"
    }
}
