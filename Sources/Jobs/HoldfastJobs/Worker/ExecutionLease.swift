import HoldfastRuntime
import Synchronization

/// How long a worker may rely on an execution being registered, by this machine's clock.
///
/// It counts from before the take or the renewal was sent, so it ends here earlier than at the server.
final class ExecutionLease: Sendable {
    private let end: Mutex<(deadline: Instant, isRenewed: Bool)>

    init(deadline: Instant) { end = Mutex((deadline, false)) }

    var deadline: Instant { end.withLock { $0.deadline } }

    /// Whether it was renewed since the take.
    var isRenewed: Bool { end.withLock { $0.isRenewed } }

    /// Answers to renewals may arrive out of order. None of them shortens the lease.
    func extend(to deadline: Instant) { end.withLock { $0 = (max($0.deadline, deadline), true) } }
}
