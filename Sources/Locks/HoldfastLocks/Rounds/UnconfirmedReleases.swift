import HoldfastRedis
import Synchronization

/// The releases that a node may not have received. They are sent again when it answers, because a grant that reached
/// the node before its connection broke would otherwise block the lock for its whole TTL.
///
/// They do not expire: a server that stands still carries out the grant only when it goes on.
final class UnconfirmedReleases: Sendable {
    /// While a node is away, later releases are dropped beyond this number. Their grants cannot have reached it.
    private static let capacity: Int = 10_000

    private let requests: Mutex<[RoundRequest]> = Mutex([])

    /// Whether a release with this reply should be sent again.
    static func isUnconfirmed(_ reply: NodeReply) -> Bool {
        switch reply {
        case .answer: false
        case .notVoting: true
        case .error(let error): error.outcome != .answered || ["LOADING", "BUSY"].contains(error.serverPrefix)
        }
    }

    func add(_ request: RoundRequest) { requests.withLock { if $0.count < Self.capacity { $0.append(request) } } }

    func take() -> [RoundRequest] { requests.withLock { exchange(&$0, with: []) } }
}

extension RequestDispatcher {
    /// Hands a node's reply to the sender of a request, and remembers a release that may not have arrived.
    func deliver(_ reply: NodeReply, to step: RequestBatch.Step, from node: Int) {
        if UnconfirmedReleases.isUnconfirmed(reply), step.request.isRelease, step.receiver.stillWants(step.request) {
            nodes[node].unconfirmed.add(step.request)
            // The next connection may have been made and checked already.
            if !reply.isFromNode, nodes[node].connectionError == nil { nodes[node].wakeAdmitter() }
        }
        step.receiver.receive(reply, phase: step.request.phase, from: node)
    }

    /// Sends the unconfirmed releases of the connected nodes again.
    func repeatReleases() {
        for node in nodes where node.connectionError == nil {
            for request in node.unconfirmed.take() { send(request, for: IgnoredReplies(), to: [node.index]) }
        }
    }
}
