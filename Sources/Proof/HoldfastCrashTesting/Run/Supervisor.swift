import HoldfastProcess

/// How a run came to its end.
enum Ending: Sendable, Equatable {
    case finished
    /// The program waits for a person, and no approval is due.
    case waiting
    /// The commands ended, again and again, but the run did not.
    case unfinished
    case timedOut
    /// The program sent more requests than a run may have.
    case endless
}

/// Decides which command follows when all commands of a run have ended, as an operator and an approver would.
struct Supervisor: Sendable {
    static let resumes: Int = 4
    /// Approvals in a row that led to no request.
    static let idleApprovals: Int = 3

    /// What the commands since the last step have done.
    struct Round: Sendable {
        var isFinished: Bool = false
        /// Whether a command ended with the status that means "I wait for a person".
        var isWaiting: Bool = false
        /// Whether a command ended with success.
        var hasSuccess: Bool = false
        var hasRequests: Bool = false
        /// The fault that struck meanwhile.
        var fault: Fault?
        /// Whether a fault has hit an effect since the model's last answer. The program may then ask whether to repeat
        /// the effect, and an approval would be the approver's mistake.
        var isInDoubt: Bool = false

        /// Adds the end of a command.
        /// - Parameter hasFinalAnswer: Nil if success means the end also without the model's last answer.
        mutating func add(_ status: ExitStatus, of role: Role, waitStatus: Int32, hasFinalAnswer: Bool?) {
            if status == .exited(waitStatus) { isWaiting = true }
            guard status.isSuccess else { return }
            hasSuccess = true
            if hasFinalAnswer ?? (role != .approve) { isFinished = true }
        }
    }

    enum Step: Sendable, Equatable {
        /// `isDelayed`: the last attempt did nothing, so a lease may have to end first.
        case run(Role, isDelayed: Bool = false)
        case end(Ending)
    }

    private let canApprove: Bool
    private var last: Role = .start
    private var resumesLeft: Int
    private var idleApprovals: Int = 0
    private var isOver: Bool = false
    /// Commands that follow when the run is over.
    private var epilogue: [Role]

    /// - Parameters:
    ///   - fault: Nil for a run without faults, in which a failure is final.
    ///   - hasRival: Whether another task runs at the same time, which may make this one fail.
    init(fault: Fault?, canApprove: Bool, hasRival: Bool = false) {
        self.canApprove = canApprove
        resumesLeft = fault == nil && !hasRival ? 0 : Self.resumes
        epilogue =
            switch fault {
            case .startAgain: [.start]
            case .approveTwice: [.approve, .resume]
            case .cancel: [.resume]
            default: []
            }
    }

    mutating func next(after round: Round) -> Step {
        let step: Step = decide(round)
        if case .run(let role, _) = step { last = role }
        return step
    }

    private mutating func decide(_ round: Round) -> Step {
        if round.hasRequests { idleApprovals = 0 }
        if round.isFinished || round.fault == .cancel { isOver = true }
        if isOver { return epilogue.isEmpty ? .end(.finished) : .run(epilogue.removeFirst()) }
        if round.fault == .killApproved { return .run(.approve) }
        // An approval may only record the decision, and leave the work to the next command.
        if last == .approve { return .run(.resume) }
        if round.isWaiting || round.hasSuccess && canApprove {
            guard canApprove, !round.isInDoubt, idleApprovals < Self.idleApprovals else { return .end(.waiting) }
            idleApprovals += 1
            return .run(.approve)
        }
        guard resumesLeft > 0 else { return .end(.unfinished) }
        resumesLeft -= 1
        return .run(.resume, isDelayed: last == .resume && !round.hasRequests)
    }
}
