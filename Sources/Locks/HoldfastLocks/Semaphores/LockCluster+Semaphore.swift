import HoldfastRedis
import HoldfastRuntime

/// A semaphore with k slots is a set of k locks, and each holder has one of them. It looks simpler to count the holders
/// on every node, but that is wrong: with k permits on each of N nodes, and majorities of Q nodes, k * N / Q clients
/// could hold a permit at the same time.
extension LockCluster {
    /// How many slots a semaphore may have.
    public static let maximumSlots = 1024

    /// The name of one slot's lock. Tokens are counted for each slot, so a resource that several slots write to needs a
    /// fence for each of them.
    /// - Parameter slot: From 0.
    public static func slot(_ slot: Int, of semaphore: LockName) throws(LockError) -> LockName {
        try LockName("\(semaphore)#\(slot)")
    }

    /// Lists the holders of all slots of a semaphore.
    package func holders(ofSlotsOf semaphore: LockName) async -> HeldLocks {
        let names = (0..<Self.maximumSlots).compactMap { try? Self.slot($0, of: semaphore) }
        return await HeldLockReader(clients: NodeClients(all: nodes.map(\.client)), keys: keys)
            .look(at: names, withWaiters: false)
    }

    /// Acquires one slot of a semaphore; ``Lease/name`` tells which. All clients should pass the same number of slots.
    /// A client that passes a smaller number uses the first slots only.
    ///
    /// If all slots are held, `retryAfter` in ``LockError/held(name:retryAfter:nodes:)`` is the time until the first of
    /// their leases ends.
    /// - Parameter slots: 1 to ``maximumSlots``.
    package func acquireSlot(
        of semaphore: LockName, slots: Int, ttl: Duration = .seconds(10), wait: LockWait = .none
    ) async throws(LockError) -> Lease {
        guard (1...Self.maximumSlots).contains(slots) else {
            throw .invalid("a semaphore has 1 to \(Self.maximumSlots) slots, not \(slots)")
        }
        var requests: [LockRequest] = []
        for slot in 0..<slots {
            requests.append(LockRequest(try Self.slot(slot, of: semaphore), semaphore: semaphore, ttl: ttl))
        }
        let pick = SlotPick(self, requests)
        // The line, the channel and the errors are those of the whole semaphore.
        let whole = LockRequest(semaphore, semaphore: semaphore, ttl: ttl)
        return try await compete(whole, wait: wait) { await pick.attempt(home: $0, ticket: $1) }
    }

    /// Runs `body` while holding a slot of a semaphore. Otherwise like
    /// `withLock(_:ttl:wait:holdAtMost:reentrant:_:)`.
    public func withSlot<Result: Sendable>(
        of semaphore: LockName, slots: Int, ttl: Duration = .seconds(10), wait: LockWait = .standard,
        holdAtMost: Duration? = nil, _ body: @escaping @Sendable (Lease) async throws -> Result
    ) async throws -> Result {
        let lease = try await acquireSlot(of: semaphore, slots: slots, ttl: ttl, wait: wait)
        return try await hold(lease, atMost: holdAtMost, body)
    }
}

/// Chooses the slots that an attempt tries to lock.
private struct SlotPick: Sendable {
    /// The attempt of a client that waits in line fails when others were faster at this many vacant slots.
    private static let triesOfWaiter = 3

    let cluster: LockCluster
    let slots: [LockRequest]

    init(_ cluster: LockCluster, _ slots: [LockRequest]) {
        self.cluster = cluster
        self.slots = slots
    }

    /// The first attempt tries a slot without looking. Later attempts look for free slots before. The slot is chosen at
    /// random, so that competitors rarely meet.
    /// - Parameter home: The semaphore's, if competitors are expected; else nil.
    func attempt(home: Int?, ticket: LockTicket?) async -> Result<Lease, LockError> {
        var failure: LockError?
        if home == nil, ticket == nil {
            switch await cluster.attempt(slots[random(slots.count)]) {
            case .success(let lease): return .success(lease)
            case .failure(.held(_, let left, let nodes)) where nodes.areKeptForWaiter:
                return .failure(full(left, nodes))
            case .failure(.held(_, _, let nodes)): failure = full(nil, nodes)
            case .failure(let error): return .failure(error)
            }
        }
        // How often each slot has looked vacant, and was refused.
        var refusals: [Int: Int] = [:]
        var wasFull = false
        while !Task.isCancelled {
            let (soonest, vacant) = await look()
            // Clients that have met at a slot give it back, so an attempt without a second chance looks twice.
            if vacant.isEmpty, wasFull || failure == nil || ticket != nil {
                if case .held(_, _, let nodes)? = failure { return .failure(full(soonest, nodes)) }
                return .failure(full(soonest, []))
            }
            wasFull = vacant.isEmpty
            if wasFull { continue }
            let worthTrying = vacant.filter { refusals[$0, default: 0] < 2 }
            guard !worthTrying.isEmpty, ticket == nil || refusals.values.reduce(0, +) < Self.triesOfWaiter else {
                // A slot was free a moment ago, so trying again soon is right.
                return .failure(failure ?? full(nil, []))
            }
            let place = worthTrying[random(worthTrying.count)]
            // The home decides between clients that have chosen the same slot, so that one of them gets it. But it may
            // be silent, or keep a grant that nobody uses.
            let asksHome = refusals[place] == nil && (home != nil || ticket == nil)
            let first = asksHome ? NodePreference.home(of: slots[place].names[0], nodes: cluster.nodes.count) : nil
            switch await cluster.attempt(slots[place], home: first, ticket: ticket) {
            case .success(let lease): return .success(lease)
            case .failure(.held(_, let left, let nodes)) where nodes.areKeptForWaiter:
                return .failure(full(left, nodes))
            case .failure(.held(_, _, let nodes)):
                failure = full(nil, nodes)
                refusals[place, default: 0] += 1
            case .failure(let error): return .failure(error)
            }
        }
        return .failure(.cancelled(name: text))
    }

    private var text: String { slots[0].channels[0].text }

    private func full(_ soonest: Duration?, _ nodes: [NodeOutcome]) -> LockError {
        .held(name: text, retryAfter: soonest, nodes: nodes)
    }

    private func random(_ count: Int) -> Int { Int(cluster.runtime.randomBits() % UInt64(count)) }

    /// Asks until a majority has answered. At least one node of it knows each slot that is held. Waits at most the node
    /// timeout.
    private func look() async -> (soonest: Duration?, vacant: [Int]) {
        let keys = slots.map { cluster.keys.owner($0.names[0]) }
        let voters = cluster.nodes.filter { $0.votingRunID != nil }
        var soonest: Int64?
        var vacant = Set(slots.indices)
        await withTaskGroup(of: (isAnswer: Bool, [Int64]).self) { group in
            for node in voters {
                group.addTask {
                    let reply = try? await node.client.run(LockScripts.vacant, keys: keys).array
                    return (true, reply?.compactMap(\.integer) ?? [])
                }
            }
            group.addTask {
                try? await cluster.runtime.sleep(for: cluster.configuration.nodeTimeout)
                return (false, [])
            }
            var answers = 0
            var due = voters.count
            while answers < cluster.quorum.majority, due > 0, let (isAnswer, reply) = await group.next(), isAnswer {
                due -= 1
                guard let left = reply.first else { continue }
                answers += 1
                if left >= 0 { soonest = min(soonest ?? left, left) }
                vacant.formIntersection(reply.dropFirst().map { Int($0) - 1 })
            }
            group.cancelAll()
        }
        return (soonest.map { .milliseconds($0) }, vacant.sorted())
    }
}
