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
    private let doubted: Mutex<Set<String>> = Mutex([])

    /// Whether a release with this reply should be sent again.
    static func isUnconfirmed(_ reply: NodeReply) -> Bool {
        switch reply {
        case .answer: false
        case .notVoting: true
        case .error(let error): error.outcome != .answered || ["LOADING", "BUSY"].contains(error.serverPrefix)
        }
    }

    func add(_ request: RoundRequest) { requests.withLock { if $0.count < Self.capacity { $0.append(request) } } }

    /// Notes an owner whose request may still arrive at the node.
    func doubt(_ owner: String) {
        doubted.withLock { owners in
            // Owners that have lost their leases never release.
            if owners.count >= Self.capacity { owners.removeAll() }
            owners.insert(owner)
        }
    }

    func isDoubted(_ owner: String?) -> Bool { doubted.withLock { !$0.isEmpty && owner.map($0.contains) == true } }

    /// The releases, each behind the tombstone that it needs.
    func take() -> [RoundRequest] {
        requests.withLock { exchange(&$0, with: []) }.flatMap { request in
            guard let owner = request.owner, doubted.withLock({ $0.remove(owner) }) != nil else { return [request] }
            return [request.burial(of: owner), request]
        }
    }
}

extension RequestDispatcher {
    /// Hands a node's reply to the sender of a request, and remembers a release that may not have arrived, or that a
    /// request of its owner may still follow.
    func deliver(_ reply: NodeReply, to step: RequestBatch.Step, from node: Int) {
        let (request, unconfirmed) = (step.request, nodes[node].unconfirmed)
        if request.needsVote {
            if case .error(let error) = reply, error.outcome == .outcomeUnknown, let owner = request.owner {
                unconfirmed.doubt(owner)
            }
        } else if case let isDoubted = unconfirmed.isDoubted(request.owner),
            isDoubted || UnconfirmedReleases.isUnconfirmed(reply), request.isRelease, step.receiver.stillWants(request)
        {
            unconfirmed.add(request)
            // The next connection may have been made and checked already.
            if isDoubted || !reply.isFromNode, nodes[node].connectionError == nil { nodes[node].wakeAdmitter() }
        }
        step.receiver.receive(reply, phase: request.phase, from: node)
    }

    /// Sends the unconfirmed releases of the connected nodes again.
    func repeatReleases() {
        for node in nodes where node.connectionError == nil {
            for request in node.unconfirmed.take() { send(request, for: IgnoredReplies(), to: [node.index]) }
        }
    }
}
