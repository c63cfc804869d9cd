/// The active run of a thread, as a new message of a web page finds it. It decides what that message must do to get
/// the thread, and has no effects.
///
/// The user of a page may write in place of an approval, and the server that executed the last answer may be gone.
package struct ThreadOccupant: Sendable, Equatable {
    package enum Action: Sendable, Equatable {
        /// Another process goes on with the run.
        case wait
        /// The message replaces the approval that the run waits for.
        case cancel
        /// The page's server has the run's code, and may be the only process that has it.
        case execute
        case blockedByQuestion
        case blockedByMissingWorker
    }

    package enum State: Sendable, Equatable {
        case served
        /// It is ready to go on, but no process executes it and no worker knows its name.
        case unattended
        /// It waits for something other than a person.
        case waiting
        case askingUser
        /// At least one of its questions is about an unknown outcome, a switch or a cap.
        case askingOperator
    }

    let state: State
    /// Whether an earlier message of a page has started the run, for the same agent.
    let isOfSamePage: Bool

    /// - Parameter agent: The name of the agent that gets the new message.
    package init(
        _ run: String, _ request: RunRequest, _ status: RunStatus, questions: [RunQuestion], isUnattended: Bool,
        for agent: String
    ) {
        isOfSamePage = request.agent == agent && (request.kind?.isOfPage ?? EarlierKind.isOfPage(run))
        if questions.isEmpty {
            state = status == .waiting ? .waiting : isUnattended ? .unattended : .served
        } else {
            state = questions.allSatisfy(\.isForUser) ? .askingUser : .askingOperator
        }
    }

    /// - Parameter earlier: The previous look. A run that has just been woken has no process for a moment, and a worker
    ///   gets the first chance to continue one that waits.
    package func action(after earlier: ThreadOccupant?) -> Action {
        switch state {
        case .served: .wait
        case .askingOperator: .blockedByQuestion
        case .askingUser: isOfSamePage ? .cancel : .blockedByQuestion
        case _ where earlier != self: .wait
        case .waiting: isOfSamePage ? .execute : .wait
        case .unattended: isOfSamePage ? .execute : .blockedByMissingWorker
        }
    }
}
