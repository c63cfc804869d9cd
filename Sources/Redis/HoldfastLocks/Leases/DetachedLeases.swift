import HoldfastRuntime

/// Renews and releases locks whose holder is not in this process, such as the client of a gateway.
///
/// It keeps no leases. A lock that nobody renews ends with its TTL.
package struct DetachedLeases: Sendable {
    private let cluster: LockCluster
    private let timeout: Duration

    package init(_ cluster: LockCluster) {
        self.cluster = cluster
        timeout = max(cluster.configuration.nodeTimeout, .seconds(1))
    }

    /// Extends a lock at the nodes that hold it. Only if they are a majority is it brought to the others too.
    /// - Parameter owner: The owner value of the lock.
    /// - Returns: how long the lock is valid now. Nil if no majority holds it any more.
    package func renew(_ name: LockName, owner: String, token: FencingToken, ttl: Duration) async -> Duration? {
        try? await cluster.awaitStore(for: name.text, ttl: ttl, wait: .none, isDurable: false)
        let validity = Validity(start: cluster.runtime.now, ttl: ttl)
        let requests = OwnerRequests(LockRequest(name, ttl: ttl), owner: owner, keys: cluster.keys)
        let round = Round(RenewalMachine(cluster.quorum), cluster.rounds)
        guard await round.run(requests.keep(token), to: cluster.quorum.all, timeout: timeout) == .renewed else {
            return nil
        }
        let deadline = cluster.runtime.now.advanced(by: min(cluster.configuration.nodeTimeout, ttl / 10))
        await cluster.repair(requests, token: token, doubtful: [], holding: round.look(\.holding), until: deadline)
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
