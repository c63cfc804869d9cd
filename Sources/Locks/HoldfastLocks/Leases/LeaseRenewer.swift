import HoldfastRuntime

/// Renews one lease, every third of its TTL, until it is told to stop or the lease is lost.
struct LeaseRenewer: Sendable {
    /// The age at which a lease spreads to the nodes that were not asked for it. Most leases are released sooner.
    private static let spreadsAfter = Duration.milliseconds(50)

    /// How long the slower nodes get for their answers to a renewal, before the lease is brought back to them.
    private static let lateAnswers: Duration = .milliseconds(100)

    private static let revoked = "an operator has revoked it"

    private let cluster: LockCluster
    private let lease: Lease
    /// When the lease must end; nil for no limit.
    private let limit: Instant?
    private let firstRenewal: Instant
    /// When to call ``run()``. There is nothing to do before, and most locks are released sooner.
    let due: Instant
    /// The loss is declared before the validity ends, so that the lease's user hears of it in time.
    private let margin: Duration

    init(_ cluster: LockCluster, _ lease: Lease, holdAtMost: Duration?) {
        self.cluster = cluster
        self.lease = lease
        limit = holdAtMost.map { lease.heldSince.advanced(by: $0) }
        margin = min(lease.ttl / 20, .milliseconds(100))
        let spreads = cluster.runtime.now.advanced(by: Self.spreadsAfter)
        // The extension of a provisional lease is under way. An early renewal makes up for it if it fails.
        let usual = lease.handedOver == nil ? lease.validUntil.advanced(by: .zero - lease.ttl * 2 / 3) : spreads
        // While only a majority holds the lease, the loss of one node would leave the next renewal without a majority.
        firstRenewal = lease.holders == cluster.quorum.all ? usual : min(usual, spreads)
        due = min(usual, spreads, limit ?? spreads)
    }

    /// Runs until the task is cancelled, which means that the lease is no longer needed, or until the lease is lost.
    func run() async {
        let runtime = cluster.runtime
        var next = firstRenewal
        var token = lease.storedToken
        while !Task.isCancelled {
            let expiry = lease.validUntil.advanced(by: .zero - margin)
            let lastMoment = limit.map { min($0, expiry) } ?? expiry
            do { try await runtime.sleep(until: min(next, lastMoment)) } catch { return }
            let start = runtime.now
            if let limit, start >= limit {
                return cluster.declareLost(lease, "it was held for as long as was allowed")
            }
            guard start < lastMoment else { return cluster.declareLost(lease, "it could not be renewed in time") }
            let round = Round(RenewalMachine(cluster.quorum), cluster.rounds)
            let timeout = min(cluster.configuration.nodeTimeout, start.duration(to: lastMoment))
            switch await renew(with: token, in: round, within: timeout) {
            case .renewed:
                lease.renewed(Validity(start: start, ttl: lease.ttl))
                cluster.meters.renewed()
                cluster.notify(.renewed(lease))
                next = start.advanced(by: lease.ttl / 3)
                token = await repair(with: token, after: round, until: min(next, limit ?? next))
                if round.look(\.isRevoked) { return cluster.declareLost(lease, Self.revoked) }
            case .failed(definite: true):
                let isRevoked = round.look(\.isRevoked)
                return cluster.declareLost(lease, isRevoked ? Self.revoked : "a majority of nodes no longer holds it")
            case .failed(definite: false): next = runtime.now.advanced(by: cluster.configuration.firstRetry)
            }
        }
    }

    /// Asks all nodes once.
    private func renew(
        with token: FencingToken, in round: Round<RenewalMachine>, within timeout: Duration
    ) async -> RenewalMachine.Verdict {
        let all = cluster.quorum.all
        lease.spreads(to: all)
        let hedgeDelay = cluster.configuration.asks == .all ? nil : cluster.rounds.hedgeDelay
        return await round.run(
            lease.requests.extend(token, doubtful: lease.doubtful()), to: all,
            hedgeAfter: hedgeDelay?.current(within: timeout), timeout: timeout)
    }

    /// Brings the lease back to the nodes that have not renewed it in that round.
    /// - Returns: The number for the next renewal.
    private func repair(
        with token: FencingToken, after round: Round<RenewalMachine>, until deadline: Instant
    ) async -> FencingToken {
        guard round.look(\.holding) != cluster.quorum.all else { return token }
        let runtime = cluster.runtime
        try? await runtime.sleep(until: min(runtime.now.advanced(by: min(Self.lateAnswers, lease.ttl / 10)), deadline))
        if round.look(\.isRevoked) { return token }
        return await cluster.repair(
            lease.requests, token: token, doubtful: lease.doubtful(), holding: round.look(\.holding), until: deadline)
    }
}
