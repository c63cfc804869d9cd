import HoldfastRuntime

/// How long to wait for a lock that is held or unavailable. Clients that wait are served in the order of their arrival.
public enum LockWait: Sendable, Hashable {
    /// Make one attempt, which does not overtake clients that wait.
    case none
    case upTo(Duration)
    case forever

    /// A minute. In the code of a workflow it has no limit, so that a busy lock never stops a run.
    public static let standard: LockWait = .upTo(.seconds(60))

    package var inWorkflow: LockWait { self == .standard ? .forever : self }

    /// The time that is left; nil if there is no limit.
    func remaining(since began: Instant, now: Instant) -> Duration? {
        switch self {
        case .none: .zero
        case .forever: nil
        case .upTo(let limit): limit - began.duration(to: now)
        }
    }
}
