import HoldfastRuntime

extension LockCluster {
    /// A new standing request for a waiter; nil if the lock cannot be handed over. The cluster itself must renew the
    /// lease, because it is provisional at first.
    func standingRequest(for request: LockRequest) -> StandingRequest? {
        guard request.mayBePassed, request.ttl >= StandingRequest.shortestTTL else { return nil }
        // The nodes check only the provisional TTL. A lease above the maximum would outlast a restarted node's wait.
        guard let maximum = descriptor?.maximumTTL, request.ttl <= maximum else { return nil }
        return StandingRequest(
            owner: newOwner(for: request), began: runtime.now, ttl: min(request.ttl, configuration.ticketLifetime))
    }

    /// Makes the lease of a standing request that a majority has granted, and extends it in the background. That
    /// also prepares the next hand-over.
    /// - Returns: nil if the caller has learned of it too late.
    func accept(
        _ handOver: TurnReports.HandOver, of standing: StandingRequest, with ticket: LockTicket,
        for request: LockRequest
    ) -> Lease? {
        runtime.pass(LockPoint.granted)
        let now: Instant = runtime.now
        guard let validity = standing.validity(at: now), !Task.isCancelled else { return nil }
        let requests: OwnerRequests = OwnerRequests(request, owner: standing.owner, keys: keys)
        // Otherwise a lease that had spread would make all nodes sync for every later holder.
        let holders: NodeSet = configuration.asks == .majority ? handOver.storing : quorum.all
        let lease: Lease = Lease(
            requests, token: handOver.token, owner: standing.owner, began: standing.began, rounds: 1,
            holders: holders, storing: handOver.storing, validity: validity, runtime: runtime,
            handedOver: now)
        rounds.dispatcher.sendSoon(
            requests.reserve(after: lease.token), for: LeaseExtension(lease, start: now, quorum), to: holders)
        // Behind a renewal, it would free the lock at a node that the renewal has counted.
        rounds.dispatcher.sendSoon(
            requests.withdraw(ticket), for: IgnoredReplies(mayRepeat: false), to: quorum.all.subtracting(holders))
        return lease
    }

    /// Returns the request that ends a lease at the nodes.
    func prepareRelease(of lease: Lease) -> RoundRequest {
        // A reservation that has not left yet would save no sync, and would leave a whole TTL on the disk.
        guard lease.handedOver != nil,
            !rounds.dispatcher.cancel(where: { ($0.receiver as? LeaseExtension)?.lease === lease })
        else { return lease.requests.release }
        return lease.requests.releaseReserved(longest: configuration.ticketLifetime)
    }

    /// Takes a standing request back, with whatever the nodes have granted for it. Does not wait for replies.
    func withdraw(_ standing: StandingRequest, with ticket: LockTicket, for request: LockRequest) {
        submit(OwnerRequests(request, owner: standing.owner, keys: keys).withdraw(ticket), to: quorum.all)
    }
}
