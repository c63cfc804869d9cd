import HoldfastRuntime

extension LockCluster {
    /// Makes one attempt, with the node to ask first and the caller's ticket, if there are any.
    typealias Attempt = @Sendable (_ home: Int?, _ ticket: LockTicket?) async -> Result<Lease, LockError>

    /// Acquires a lock. The caller renews and releases the lease; `withLock(_:ttl:wait:holdAtMost:reentrant:_:)` does
    /// both by itself.
    ///
    /// Cancellation ends the attempt at once. What nodes granted meanwhile is released.
    /// - Parameters:
    ///   - ttl: At least 10 ms, at most the cluster's maximum TTL.
    ///   - wait: How long to wait in line while others hold the lock or nodes are missing.
    package func acquire(
        _ name: LockName, ttl: Duration = .seconds(10), wait: LockWait = .none
    ) async throws(LockError) -> Lease {
        try await take(LockRequest(name, ttl: ttl), wait: wait)
    }

    /// Acquires several locks at once, all of them or none. So two callers cannot each hold a part and wait for the
    /// other's. The lease has one token, which is larger than every earlier token of each name.
    ///
    /// - Parameter names: 1 to 256, in any order.
    package func acquire(
        all names: [LockName], ttl: Duration = .seconds(10), wait: LockWait = .none
    ) async throws(LockError) -> Lease {
        try await take(LockRequest(all: names, ttl: ttl), wait: wait)
    }

    /// Acquires a lock together with other readers, while no writer holds it or has waited longer. A writer is a
    /// caller of `acquire(_:ttl:wait:)`. The caller renews and releases the lease;
    /// `withSharedLock(_:ttl:wait:holdAtMost:reentrant:_:)` does both by itself.
    package func acquireShared(
        _ name: LockName, ttl: Duration = .seconds(10), wait: LockWait = .none
    ) async throws(LockError) -> SharedLease {
        SharedLease(lease: try await take(LockRequest(name, mode: .shared, ttl: ttl), wait: wait))
    }

    /// Frees the lease's locks at every node that may have them, and waits until a majority is free, at most the node
    /// timeout.
    ///
    /// The lease is no longer valid when this is called. A cancelled task may call it too. Repeating it does no harm.
    package func release(_ lease: Lease) async {
        // First, because another client may hold the lock before the last node has answered.
        let wasHeld = lease.release()
        meters.released(wasHeld: wasHeld)
        // Another call may be passing the lock on. The nodes would free the next holder, who has the same owner value.
        if !wasHeld { localQueue.freed(lease) }
        guard !lease.isPassedOn else { return }
        if wasHeld, await passOn(lease, released: { notify(.released(lease)) }) { return }
        await free(lease)
        notify(.released(lease))
    }

    /// Releases the lock at the nodes, and wakes the next task that waits for it.
    private func free(_ lease: Lease) async {
        await submitAndWait(prepareRelease(of: lease), to: lease.holders) { localQueue.freed(lease) }
        guard let handedOver = lease.handedOver else { return }
        rejoinPause.released(lease.request.text, waited: lease.began.duration(to: handedOver), at: runtime.now)
    }

    /// See ``release(_:)-(Lease)``.
    package func release(_ lease: SharedLease) async { await release(lease.lease) }

    func take(_ request: LockRequest, wait: LockWait) async throws(LockError) -> Lease {
        try await compete(request, wait: wait) { await self.attempt(request, home: $0, ticket: $1) }
    }

    /// Attempts once, and then waits in line while `wait` lasts.
    func compete(_ request: LockRequest, wait: LockWait, _ attempt: @escaping Attempt) async throws(LockError) -> Lease
    {
        try check(request.ttl)
        let began = runtime.now
        let outcome = await spans.acquire(request) {
            do throws(LockError) {
                try await awaitStore(for: request.text, ttl: request.ttl, wait: wait, isDurable: request.waiter != nil)
                // A store tells its maximum only now.
                try check(request.ttl)
            } catch { return .failure(error) }
            if wait == .none { return await onlyAttempt(request, attempt) }
            // It may have an older rank than the other tasks of this process, so it does not queue behind them.
            if request.waiter != nil { return await attemptAndWait(request, wait, began, attempt) }
            let left = wait.remaining(since: began, now: runtime.now)
            switch await localQueue.turn(for: request, since: began, atMost: left, strand) {
            case .first:
                let outcome = await attemptAndWait(request, wait, began, attempt)
                localQueue.competed(for: request, lease: try? outcome.get(), strand)
                return outcome
            case .passed(let lease):
                guard Task.isCancelled else { return .success(lease) }
                if await !passOn(lease, released: {}) { await free(lease) }
                return .failure(.cancelled(name: request.text))
            case nil:
                return .failure(
                    Task.isCancelled
                        ? .cancelled(name: request.text) : .held(name: request.text, retryAfter: nil, nodes: []))
            }
        }
        let now = runtime.now
        let waited = began.duration(to: now)
        switch outcome {
        case .success(let lease):
            meters.acquired(lease, after: waited, at: now)
            notify(.acquired(lease, waited: waited))
            return lease
        case .failure(let refusal):
            let error = await explain(refusal)
            meters.refused(request.mode, error, after: waited)
            notify(.refused(names: request.names, error))
            throw error
        }
    }

    private func attemptAndWait(
        _ request: LockRequest, _ wait: LockWait, _ began: Instant, _ attempt: @escaping Attempt
    ) async -> Result<Lease, LockError> {
        let outcome: Result<Lease, LockError>
        if let end = rejoinPause.end(for: request.text, after: began) {
            try? await runtime.sleep(until: end)
            outcome = .failure(.held(name: request.text, retryAfter: nil, nodes: []))
        } else {
            outcome = await attempt(home(of: request), nil)
        }
        guard case .failure(let refusal) = outcome else { return outcome }
        return await LockWaiter(self, request, wait, began, attempt).run(after: refusal)
    }

    private func onlyAttempt(_ request: LockRequest, _ attempt: Attempt) async -> Result<Lease, LockError> {
        if let home = home(of: request) {
            let outcome = await attempt(home, nil)
            // If readers have refused, the other nodes were asked too.
            guard case .failure(let error) = outcome, !error.isByReaders, !Task.isCancelled else { return outcome }
            // The home may be silent or keep a grant that nobody uses, so the other nodes have the last word. The
            // client that won at the home gets the time to reach them first.
            try? await runtime.sleep(for: .milliseconds(50))
        }
        return await attempt(nil, nil)
    }

    /// The node that a first attempt asks before the others; nil for none.
    private func home(of request: LockRequest) -> Int? {
        configuration.expectsContention ? NodePreference.home(of: request.names[0], nodes: nodes.count) : nil
    }

    private func check(_ ttl: Duration) throws(LockError) {
        guard ttl >= .milliseconds(10), ttl <= descriptor?.maximumTTL ?? ttl else {
            let maximum = descriptor.map { " \($0.maximumTTL)" } ?? ""
            throw .invalid("a TTL of \(ttl) is not between 10 ms and the cluster's maximum\(maximum)")
        }
    }
}

extension LockError {
    /// Whether readers kept a writer out.
    fileprivate var isByReaders: Bool {
        switch self {
        case .held(_, _, let nodes), .unavailable(_, let nodes):
            nodes.contains { if case .heldByReaders = $0 { true } else { false } }
        case .invalid, .lost, .cancelled: false
        }
    }
}
