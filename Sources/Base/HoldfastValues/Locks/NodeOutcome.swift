import HoldfastRuntime

/// What one node answered to an attempt, or why there is no answer.
public enum NodeOutcome: Sendable, Hashable {
    case granted(FencingToken)
    case confirmed(FencingToken)
    /// Another client holds the lock; with the time until it expires at the node, if it does.
    case held(remaining: Duration?)
    /// Readers hold the lock; with the time until the last of them expires at the node.
    case heldByReaders(remaining: Duration?)
    /// A client that came earlier waits for the lock: a writer, or a reader if a writer asks. With the time until its
    /// ticket expires at the node.
    case writerWaits(remaining: Duration?)
    /// The node may not vote, because it may have forgotten locks and tokens.
    case notAdmitted
    /// The node no longer holds the lock for this owner.
    case lostHold
    /// The node did not answer in time. It may have granted the lock.
    case noAnswer
    /// The attempt ended before the node answered. It may have granted the lock.
    case pending
    /// The node was not asked for a grant, because other nodes had refused.
    case notAsked
    case unreachable(RedisError)
    /// The node answered with an error.
    case failed(RedisError)
}

extension NodeOutcome: CustomStringConvertible {
    public var description: String {
        switch self {
        case .granted(let token): "granted \(token)"
        case .confirmed(let token): "confirmed \(token)"
        case .held(let remaining):
            remaining.map { "held by another for \($0.milliseconds) ms more" } ?? "held by another"
        case .heldByReaders(let remaining):
            "held by readers" + (remaining.map { " for \($0.milliseconds) ms more" } ?? "")
        case .writerWaits(let remaining):
            "another client waits" + (remaining.map { ", for \($0.milliseconds) ms more" } ?? "")
        case .notAdmitted: "not admitted to vote"
        case .lostHold: "no longer holds the lock for this client"
        case .noAnswer: "no answer in time"
        case .pending: "had not answered when the attempt ended"
        case .notAsked: "not asked"
        case .unreachable(let error): "unreachable (\(error.message))"
        case .failed(let error): "failed (\(error.message))"
        }
    }
}

extension [NodeOutcome] {
    /// Whether nodes refused, and all of them only because another client waits.
    package var areKeptForWaiter: Bool {
        let refusals = filter(\.isByOthers)
        return !refusals.isEmpty && refusals.allSatisfy { if case .writerWaits = $0 { true } else { false } }
    }
}

extension NodeOutcome {
    /// The node works, and holds or keeps the lock for another client.
    package var isByOthers: Bool {
        switch self {
        case .held, .heldByReaders, .writerWaits: true
        case .granted, .confirmed, .lostHold, .notAdmitted, .noAnswer, .pending, .notAsked, .unreachable, .failed: false
        }
    }
}
