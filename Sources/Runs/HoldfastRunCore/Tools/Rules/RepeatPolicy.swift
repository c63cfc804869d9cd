/// The policy for a repeated call with equal arguments, which a model makes when it is caught in a loop.
///
/// Equal calls have different idempotency keys, so nothing else keeps them from having one effect each. A call that was
/// refused does not count. New cases may be added; switch with a default.
public enum RepeatPolicy: Sendable, Hashable {
    /// The call is made.
    case allow
    /// A person must allow the call.
    case askHuman
    /// The call is not made, and has the result of the first one.
    case firstResult
}
