/// What happens when a tool is called twice. The author of the tool declares it. It decides which calls run in
/// parallel, and what follows when a call ends without a result.
public enum ToolEffect: Sendable, Hashable {
    /// What to do when it is not known whether an unprotected call took effect.
    public enum UnknownPolicy: Sendable, Hashable {
        /// Stop the run, so that a person can check.
        case askHuman
        /// Stop the run as failed.
        case fail
        /// Call again, at the risk of a second effect.
        case `repeat`
    }

    /// The call changes nothing, so it can always be repeated.
    case pure
    /// A repeated call with the same idempotency key changes nothing more.
    case idempotent
    /// The call commits to these fenced resources under its idempotency key. Calls run one after the other.
    case fenced(resources: [String])
    /// Nothing prevents a second effect. Calls run one after the other.
    case unprotected(onUnknown: UnknownPolicy)

    /// Whether a repeated call is harmless because the other side recognises its key.
    var isKeyed: Bool {
        switch self {
        case .idempotent, .fenced: true
        case .pure, .unprotected: false
        }
    }

    /// Whether a call with an unknown outcome may be repeated under the same key.
    package var isRepeatable: Bool {
        switch self {
        case .pure, .idempotent, .fenced, .unprotected(.repeat): true
        case .unprotected(.askHuman), .unprotected(.fail): false
        }
    }
}
