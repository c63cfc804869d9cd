/// What has become of a call. It follows from the journal alone, so no later cancellation, resume or fork forgets it.
package enum CallState: Sendable, Hashable {
    /// The call has not begun, or each of its attempts has ended without an effect.
    case notMade
    /// The same for a call that a person has approved. `failure` is nil unless the call has failed.
    case approved(failure: String?)
    case inFlight
    case unknown(reason: String)
    case done
    case undone
    case undoFailed(reason: String)

    /// Whether the other side has the call's effect, or may have it.
    package var mayRemain: Bool {
        switch self {
        case .inFlight, .unknown, .done, .undoFailed: true
        case .notMade, .approved, .undone: false
        }
    }
}

extension CallTable.Call {
    private static let unanswered = "the run ended before its outcome was known"

    /// The state of the call itself. ``RunProjection/account(isOver:)`` adds that of its undo.
    package func state(isOver: Bool) -> CallState {
        switch stage {
        case .ended(.succeeded): return details.didNothing ? unmade(details.refusal) : .done
        case .ended(.failed(let message)):
            return details.mayHaveTakenEffect ? .unknown(reason: message) : unmade(message)
        case .ended(.unknown(let message)), .uncertain(let message): return .unknown(reason: message)
        case .begun, .deferred(.job), .deferred(.run): return isOver ? .unknown(reason: Self.unanswered) : .inFlight
        case .retrying, .lookingUp: return .unknown(reason: Self.unanswered)
        case .asking(let question, _):
            if case .unknownOutcome(let text) = question.reason { return .unknown(reason: text) }
        case .decided(let decision): if case .settle = decision.verdict { return .done }
        case .ready, .deferred(.until): break
        }
        return attempts.hadUnknownOutcome || attempts.doubt == .interrupted
            ? .unknown(reason: Self.unanswered) : unmade(nil)
    }

    /// Whether a doubt about the call's outcome matters. Releases before 0.5.0 did not mark calls with an effect, and
    /// the start of a child has no mark, but the journal of a pure call never has these stages.
    func isDoubtOfEffect() -> Bool {
        switch stage {
        case .ended(.unknown), .uncertain, .lookingUp: true
        case .asking(let question, _): attempts.effect != nil || question.reason != .permission
        case .ended(.failed): attempts.effect != nil || attempts.hadUnknownOutcome
        // A child lists what it owes by itself.
        case .deferred(.run): false
        default: attempts.effect != nil
        }
    }

    /// Whether the call has only started a run, which has an account of its own.
    package var isOfChild: Bool { attempts.awaitedRun != nil && attempts.effect == nil }

    /// The id that this step has drawn for a run which the workflow's code executes itself, and which is no child.
    package var namedRun: String? {
        guard wanted.tool == "run.id", case .succeeded(let id)? = outcome else { return nil }
        return id.string
    }

    private func unmade(_ failure: String?) -> CallState {
        switch approval.verdict {
        case .approved: .approved(failure: failure)
        case .lapsed(let earlier): .approved(failure: earlier)
        case .none, .declined: .notMade
        }
    }
}
