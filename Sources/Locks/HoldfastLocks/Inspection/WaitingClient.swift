/// A client that waits for a lock. If several tasks of one process wait for it, the nodes know only the first.
public struct WaitingClient: Sendable, Hashable {
    /// The lock, or the semaphore. A client that waits for several names has an entry for each.
    public var name: LockName
    /// Whether it waits for any slot of the semaphore ``name``.
    public var wantsSlot: Bool
    /// Its place in the line, from 1.
    public var position: Int
    /// See ``LockClusterConfiguration/label``. Nil if the client has none.
    public var label: String?
    public var mode: LockMode
    /// The time since it got its place, by the clocks of the nodes.
    public var waited: Duration
}
