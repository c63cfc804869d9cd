package import HoldfastRuntime

/// The state of the code that asks for calls.
package struct CodeStatus: Sendable {
    /// Whether the code can do nothing before it gets another result.
    package var isIdle = true
    /// Whether the code has found that it does not fit the journal. No call may begin then.
    package var isStopped = false
    /// When its next pause or time limit ends.
    package var due: WallTime?
    /// The same without the pauses for a model that is away, which last longer while other runs probe it.
    package var dueBesideOutage: WallTime?
    /// The first call that the exchange has added or cancelled.
    package var firstChange: Int?

    package init() {}
}
