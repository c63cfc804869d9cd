/// Something that happened to a lock, for metrics and histories.
public enum LockEvent: Sendable {
    /// A lock was acquired, `waited` after the call began.
    case acquired(Lease, waited: Duration)
    case refused(names: [LockName], LockError)
    case renewed(Lease)
    /// A lease was declared lost. Its holder may still be at work.
    case lost(Lease, reason: String)
    case released(Lease)
}
