/// What goes wrong in one run.
package enum Fault: String, Sendable, CaseIterable, Codable {
    case killBefore = "kill-before"
    case killAfter = "kill-after"
    case loseAnswer = "lose-answer"
    case unavailable = "503"
    case pause
    case slow
    case cancel
    case late
    case pauseBefore = "pause-before"
    case approveTwice = "approve-twice"
    case killApproved = "kill-approved"
    case startTwice = "start-twice"
    case startAgain = "start-again"

    /// The faults that can strike a boundary of this kind, or with nil the run as a whole.
    static func all(at kind: Boundary.Kind?) -> [Fault] {
        switch kind {
        case .model: [.killBefore, .killAfter, .loseAnswer, .unavailable, .pause, .slow]
        case .effect: all(at: .model) + [.cancel, .late, .pauseBefore]
        case .approval: [.approveTwice, .killApproved]
        case nil: [.startTwice, .startAgain]
        }
    }

    /// Whether the fault strikes only programs that look their effects up. For others it is like one of the rest.
    var testsLookUp: Bool { self == .late || self == .pauseBefore }

    /// What happens, as a sentence.
    package var meaning: String {
        switch self {
        case .killBefore: "The program is killed before the request arrives."
        case .killAfter: "The request is served, and the program is killed before it has the answer."
        case .loseAnswer: "The request is served, and the connection breaks before the answer."
        case .unavailable: "The request is not served, and gets the status 503."
        case .pause: "The program is paused before it has the answer. A second copy continues, then the first wakes."
        case .slow: "The request is slow to arrive, and a second copy resumes the run meanwhile."
        case .cancel: "The run is cancelled during the call, and resumed later."
        case .late: "The connection breaks, and the request is served as late as 'lands_within' allows."
        case .pauseBefore: "The program is paused before it sends. A second copy continues, then the first sends."
        case .approveTwice: "The approval is given twice at once, and once more after the end."
        case .killApproved: "The program is killed at its first request after the approval, which is then given again."
        case .startTwice: "The program is started twice at once."
        case .startAgain: "The program is started again after it has finished."
        }
    }
}
