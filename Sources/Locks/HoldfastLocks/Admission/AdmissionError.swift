public import HoldfastRedis

/// Why a node was not admitted by ``LockCluster/admit(_:of:floor:patience:transport:runtime:)``.
public enum AdmissionError: Error, Sendable, Hashable {
    /// An argument is wrong. The sentence says what to change.
    case invalid(String)
    /// The node did not answer, or the connection failed. If the error's outcome is unknown, the node may have been
    /// admitted. Repeating the call does no harm.
    case unreachable(RedisError)
    /// The node may have forgotten leases that are still valid. Try again when `remaining` has passed.
    case tooEarly(server: String, remaining: Duration)
    /// The node must not be admitted like this. The sentence says why, and what to do.
    case refused(server: String, String)
    case cancelled
}

extension AdmissionError: CustomStringConvertible {
    public var description: String {
        switch self {
        case .invalid(let sentence): sentence
        case .unreachable(let error): "the node does not answer: \(error)"
        case .tooEarly(let server, let remaining):
            "\(server) may have forgotten leases that still count: try again in \(remaining.roundedUpSeconds) s"
        case .refused(let server, let sentence): "\(server): \(sentence)"
        case .cancelled: "cancelled before the node was admitted"
        }
    }
}

extension Duration {
    var roundedUpSeconds: Int64 { components.seconds + (components.attoseconds > 0 ? 1 : 0) }
}
