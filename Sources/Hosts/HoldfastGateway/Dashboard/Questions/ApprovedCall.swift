import HoldfastAgents

/// The state of a call after its question.
enum ApprovedCall: Sendable, Hashable {
    /// The call is approved, and may still turn out to be stale.
    case pending
    /// The call was approved, and a conflict has ended it without an effect.
    case refused(Conflict)

    /// Nil if the call is not approved, or has come to another end.
    /// - Parameter later: The entries of the run's journal after the question.
    init?(at place: CallPlace, in later: some Sequence<RunEntry>) {
        var (isApproved, conflict): (Bool, Conflict?) = (false, nil)
        for entry in later {
            switch entry.event {
            case .decided(place, let decision):
                guard case .approve = decision.verdict else { return nil }
                isApproved = true
            case .conflicted(place, let found): conflict = found
            case .ended(place, .failed, _):
                guard isApproved, let conflict else { return nil }
                self = .refused(conflict)
                return
            case .ended(place, _, _), .asked(place, _), .finished: return nil
            default: continue
            }
        }
        guard isApproved else { return nil }
        self = .pending
    }
}
