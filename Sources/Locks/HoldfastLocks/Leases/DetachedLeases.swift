import HoldfastRuntime
import HoldfastValues

/// Renews and releases locks whose holder is not in this process, such as the client of a gateway.
///
/// It keeps no leases. A lock that nobody renews ends with its TTL.
package struct DetachedLeases: Sendable {
    private let cluster: LockCluster
    private let repairs: Bool
    private let timeout: Duration

    /// - Parameter repairs: Whether a renewal also brings the lease to the nodes that lack it.
    package init(_ cluster: LockCluster, repairs: Bool = true) {
        self.cluster = cluster
        self.repairs = repairs
        timeout = max(cluster.configuration.nodeTimeout, .seconds(1))
    }

    /// Extends a lock at the nodes that hold it. Only if they are a majority is it brought to the others too.
    /// - Parameter owner: The owner value of the lock.
    /// - Returns: how long the lock is valid now. Nil if no majority holds it any more.
    package func renew(_ name: LockName, owner: String, token: FencingToken, ttl: Duration) async -> Duration? {
        try? await cluster.awaitStore(for: name.text, ttl: ttl, wait: .none, isDurable: false)
        let validity = Validity(start: cluster.runtime.now, ttl: ttl)
        let requests = OwnerRequests(LockRequest(name, ttl: ttl), owner: owner, keys: cluster.keys)
        let patience = min(cluster.configuration.nodeTimeout, ttl / 10)
        let lacking = await Round(KeepMachine(cluster.quorum, findsLacking: repairs), cluster.rounds)
            .run(requests.keep(token), to: cluster.quorum.all, hedgeAfter: patience, timeout: timeout)
        guard let lacking else { return nil }
        await cluster.repair(
            requests, token: token, doubtful: [], holding: cluster.quorum.all.subtracting(lacking),
            until: cluster.runtime.now.advanced(by: patience))
        let left = validity.remaining(at: cluster.runtime.now)
        return left > .zero ? left : nil
    }

    /// Frees a lock at all nodes.
    /// - Returns: whether a majority has answered.
    package func release(_ name: LockName, owner: String) async -> Bool {
        let requests = OwnerRequests(LockRequest(name, ttl: .zero), owner: owner, keys: cluster.keys)
        return await Round(ReleaseMachine(cluster.quorum, asked: cluster.nodes.count), cluster.rounds)
            .run(requests.release, to: cluster.quorum.all, timeout: timeout)
    }
}

/// A renewal that also waits for the slower nodes, until its hedge delay is over, because nobody reads their answers
/// later. The verdict has the nodes that lack the lease, and is nil if no majority has renewed it.
private struct KeepMachine: RoundMachine {
    private let findsLacking: Bool
    private var renewal: RenewalMachine
    private var missing: Int
    private var lacking: NodeSet = []
    private var isRenewed: Bool = false

    /// - Parameter findsLacking: If false, it ends with the majority, and names no node.
    init(_ quorum: Quorum, findsLacking: Bool) {
        self.findsLacking = findsLacking
        renewal = RenewalMachine(quorum)
        missing = quorum.nodes
    }

    var mayHedge: Bool { true }

    mutating func receive(_ reply: NodeReply, phase: Int, from node: Int) -> RoundAction<NodeSet?> {
        missing -= 1
        if case .answer(.refused, _) = reply { lacking.insert(node) }
        if case .answer(.revoked, _) = reply { return .done(nil) }
        if case .done(let verdict) = renewal.receive(reply, phase: phase, from: node) {
            guard verdict == .renewed else { return .done(nil) }
            guard findsLacking else { return .done([]) }
            isRenewed = true
        }
        return missing == 0 ? expire() : .wait
    }

    mutating func hedge() -> RoundAction<NodeSet?> { isRenewed ? expire() : .wait }

    mutating func expire() -> RoundAction<NodeSet?> { .done(isRenewed ? lacking : nil) }
}
