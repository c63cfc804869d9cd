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

    /// Extends a lock at the nodes that hold it.
    /// - Parameter owner: The owner value of the lock.
    /// - Returns: how long the lock is valid now. Nil if no majority holds it any more.
    package func renew(_ name: LockName, owner: String, token: FencingToken, ttl: Duration) async -> Duration? {
        try? await cluster.awaitStore(for: name.text, ttl: ttl, wait: .none, isDurable: false)
        let validity = Validity(start: cluster.runtime.now, ttl: ttl)
        let requests = OwnerRequests(LockRequest(name, ttl: ttl), owner: owner, keys: cluster.keys)
        let verdict = await ask(RenewalMachine(cluster.quorum), requests.keep(token))
        let left = validity.remaining(at: cluster.runtime.now)
        return verdict == .renewed && left > .zero ? left : nil
    }

    /// Frees a lock at all nodes.
    /// - Returns: whether a majority has answered.
    package func release(_ name: LockName, owner: String) async -> Bool {
        let requests = OwnerRequests(LockRequest(name, ttl: .zero), owner: owner, keys: cluster.keys)
        return await ask(ReleaseMachine(cluster.quorum, asked: cluster.nodes.count), requests.release)
    }

    private func ask<Machine: RoundMachine>(_ machine: Machine, _ request: RoundRequest) async -> Machine.Verdict {
        await Round(machine, cluster.rounds).run(request, to: cluster.quorum.all, timeout: timeout)
    }
}
