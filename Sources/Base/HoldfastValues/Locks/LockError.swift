import HoldfastRuntime

/// Why a lock was not acquired, or was lost.
public enum LockError: Error, Sendable, Hashable {
    /// A name, a time or a configuration cannot be used. The sentence says what to change.
    case invalid(String)
    /// Another client holds the lock, or has waited for it longer. `retryAfter` is the time until its lease or its
    /// ticket ends, if a node reported it.
    case held(name: String, retryAfter: Duration?, nodes: [NodeOutcome])
    /// No majority of nodes can vote now. Nodes are unreachable, not admitted or failing.
    case unavailable(name: String, nodes: [NodeOutcome])
    /// The lease ended while it was in use. Fenced resources have accepted writes with its token in the right order, or
    /// refused them. Nothing is known about other effects.
    case lost(name: String, token: FencingToken, reason: String)
    /// The caller was cancelled before the lock was acquired. Nothing is held.
    case cancelled(name: String)
}

extension LockError: CustomStringConvertible {
    public var description: String {
        switch self {
        case .invalid(let sentence): sentence
        case .held(let name, _, let nodes) where nodes.areKeptForWaiter:
            "\(name) goes first to another client, which has waited longer"
        case .held(let name, let retryAfter, _):
            "\(name) is held by another"
                + (retryAfter.map { ", whose lease ends in \($0.milliseconds) ms unless it is renewed" } ?? "")
        case .unavailable(let name, let nodes):
            "no majority of lock nodes can vote for \(name): "
                + nodes.enumerated().map { "\(NodeName.of($0.offset)): \($0.element)" }.joined(separator: "; ")
        case .lost(let name, let token, let reason): "the lease of \(name) with token \(token) was lost: \(reason)"
        case .cancelled(let name): "cancelled while waiting for \(name)"
        }
    }
}
