import HoldfastRuntime
import HoldfastValues

extension LockCluster {
    /// Makes one attempt to acquire a lock.
    /// - Parameters:
    ///   - home: The node to ask first when clients compete; nil for none.
    ///   - ticket: The caller's, if it stands in line.
    func attempt(_ request: LockRequest, home: Int? = nil, ticket: LockTicket? = nil) async -> Result<Lease, LockError>
    {
        do throws(LockError) {
            return .success(try await tryOnce(request, home, ticket, repeats: quorum.tolerated))
        } catch {
            return .failure(Task.isCancelled ? .cancelled(name: request.text) : error)
        }
    }

    /// - Parameter repeats: How often to begin again because this client has counted on a superseded server.
    private func tryOnce(
        _ request: LockRequest, _ home: Int?, _ ticket: LockTicket?, repeats: Int
    ) async throws(LockError) -> Lease {
        let start = runtime.now
        let owner = newOwner(for: request)
        let requests = OwnerRequests(request, owner: owner, keys: keys)
        let grant = requests.grant(ticket: ticket)
        let reserve = reserve(for: request, home: home, at: start)
        let acquisition = Acquisition(quorum, home: home, reserve: reserve)
        let machine = AcquisitionMachine(acquisition, requests, grant: grant)
        let round = Round(machine, rounds) { late, verdict in
            // These nodes were asked after the release of a failed attempt. Without another release their grants would
            // stay for their whole TTL.
            guard case .failed = verdict else { return }
            self.submit(requests.release, to: late)
        }
        // The round trip to the home must not use up the time of a caller that does not try again.
        let trips = home != nil && configuration.expectsContention ? 2 : 1
        let timeout = min(configuration.nodeTimeout * trips, request.ttl)
        let hedgeDelay = reserve.isEmpty ? nil : rounds.hedgeDelay
        let hedgeAfter = hedgeDelay?.current(within: timeout)
        let verdict = await withTaskCancellationHandler {
            await round.run(grant, to: acquisition.asked, hedgeAfter: hedgeAfter, timeout: timeout)
        } onCancel: {
            round.expire()
        }
        switch verdict {
        case .issued(let token, let rounds, let holders, let tempo):
            runtime.pass(LockPoint.granted)
            let validity = Validity(start: start, ttl: request.ttl)
            let now = runtime.now
            switch tempo {
            case .usual: hedgeDelay?.note(start.duration(to: now), at: now, within: timeout)
            case .hedged: hedgeDelay?.note(start.duration(to: now) - (hedgeAfter ?? .zero), at: now, within: timeout)
            case .hindered: break
            }
            let remaining = validity.remaining(at: now)
            if remaining >= configuration.minimumValidity || remaining >= request.ttl / 4, !Task.isCancelled {
                // Only a reader's renewal uses this, so a writer's lease does not keep the round alive.
                var doubtful: @Sendable () -> NodeSet = { [] }
                if request.mode == .shared { doubtful = { round.look { $0.doubtful(for: token) } } }
                return Lease(
                    requests, token: token, owner: owner, began: start, rounds: rounds, holders: holders,
                    storing: request.mayBePassed ? round.look { $0.storing(token) } : [], validity: validity,
                    runtime: runtime, doubtful: doubtful,
                    readerCheck: request.mode == .shared
                        ? ReaderCheck(rounds: self.rounds, timeout: configuration.nodeTimeout) : nil)
            }
            await giveBack(requests, by: holders)
            throw Task.isCancelled
                ? .cancelled(name: request.text)
                : .unavailable(name: request.text, nodes: nodes.map { _ in .noAnswer })
        case .failed(let outcomes):
            // If every node that was asked has refused, there is nothing to release.
            if !outcomes.allSatisfy(\.isRefusal) {
                await giveBack(requests, by: NodeSet(outcomes.indices.filter { outcomes[$0] != .notAsked }))
            }
            if round.hadSupersededServer, repeats > 0, !Task.isCancelled {
                return try await tryOnce(request, home, ticket, repeats: repeats - 1)
            }
            throw Self.judge(outcomes, request.text, quorum)
        }
    }

    func newOwner(for request: LockRequest) -> String {
        let owner: String = runtime.randomHex(bytes: 16) + (request.label.map { " " + $0 } ?? ownerSuffix)
        return request.makesClaims ? LockScripts.claimingMark + owner : owner
    }

    /// The nodes that are not asked at first.
    private func reserve(for request: LockRequest, home: Int?, at now: Instant) -> NodeSet {
        // Each of several names would have another majority, and their counters would differ from node to node.
        guard configuration.asks == .majority, request.names.count == 1 else { return [] }
        var others = quorum.all
        if let home { others.remove(home) }
        func preferred(_ count: Int, of nodes: NodeSet) -> NodeSet {
            NodePreference.preferred(count, of: nodes, for: request.names[0])
        }
        func isPrompt(_ node: Int) -> Bool { nodes[node].isPrompt(at: now) }
        let wanted = quorum.majority - (home == nil ? 0 : 1)
        var chosen = preferred(wanted, of: others)
        if !chosen.allSatisfy(isPrompt) {
            let prompt = NodeSet(others.filter(isPrompt))
            chosen = preferred(wanted, of: prompt)
            chosen = chosen.union(preferred(wanted - chosen.count, of: others.subtracting(prompt)))
        }
        return others.subtracting(chosen)
    }

    /// Releases a lock at all nodes that were asked, also at those that never answered. A grant may still be on its
    /// way, and the connection keeps the release behind it.
    /// - Parameter holders: The nodes that were asked.
    func giveBack(_ requests: OwnerRequests, by holders: NodeSet) async {
        await submitAndWait(requests.release, to: holders)
    }

    /// Sends a request to those of these nodes that are connected, behind everything that was sent before. Does not
    /// wait for replies.
    func submit(_ request: RoundRequest, to targets: NodeSet) {
        rounds.dispatcher.send(request, for: IgnoredReplies(), to: targets)
    }

    /// Sends a request that frees a lock to the nodes that may have it. Waits until a majority is free, at most the
    /// node timeout.
    /// - Parameter whenSent: Called after the request was sent, before the wait.
    func submitAndWait(_ request: RoundRequest, to targets: NodeSet, whenSent: () -> Void = {}) async {
        // There is no cancellation handler, because a cancelled holder must release its lock, too.
        let machine = ReleaseMachine(quorum, asked: targets.count)
        guard machine.needed > 0 else {
            submit(request, to: targets)
            return whenSent()
        }
        _ = await Round(machine, rounds).run(
            request, to: targets, timeout: configuration.nodeTimeout, whenSent: whenSent)
    }

    /// The error for a failed attempt: `held` if a majority of the nodes works, `unavailable` if nodes are missing.
    static func judge(_ outcomes: [NodeOutcome], _ name: String, _ quorum: Quorum) -> LockError {
        var remaining: [Duration] = []
        var held = 0
        var available = 0
        for outcome in outcomes {
            switch outcome {
            case .held(let left), .heldByReaders(let left), .writerWaits(let left):
                held += 1
                available += 1
                if let left { remaining.append(left) }
            // A few refusals decide when nodes are down, so nodes that were not waited for do not count as missing.
            case .granted, .confirmed, .lostHold, .pending: available += 1
            case .notAdmitted, .noAnswer, .unreachable, .failed: break
            // The name's home refused, which decided.
            case .notAsked: available += 1
            }
        }
        if held > 0, available >= quorum.majority {
            return .held(name: name, retryAfter: remaining.max(), nodes: outcomes)
        }
        // Several clients got a part of the nodes each. No holder is known, so trying again soon is right.
        if available >= quorum.majority { return .held(name: name, retryAfter: nil, nodes: outcomes) }
        return .unavailable(name: name, nodes: outcomes)
    }
}

extension NodeOutcome {
    /// The node has certainly granted nothing.
    fileprivate var isRefusal: Bool {
        switch self {
        case .held, .heldByReaders, .writerWaits, .notAdmitted, .notAsked: true
        case .granted, .confirmed, .lostHold, .noAnswer, .pending, .unreachable, .failed: false
        }
    }
}
