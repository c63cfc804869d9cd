import HoldfastRedis
import HoldfastRuntime

/// Leader election. The leader is the candidate that holds a lock, and its term is the lock's fencing token.
///
/// At most one candidate is the leader at a time, if clocks and pauses of processes are bounded, as with every lease.
/// Terms are always unique and always grow.
public struct Election: Sendable {
    public let name: LockName
    public let ttl: Duration
    private let locks: LockCluster

    /// - Parameter ttl: The longest time until a leader that has died can be replaced.
    public init(_ name: LockName, on locks: LockCluster, ttl: Duration = .seconds(10)) {
        self.name = name
        self.locks = locks
        self.ttl = ttl
    }

    /// See ``init(_:on:ttl:)``.
    /// - Throws: ``LockError/invalid(_:)`` if the text is no valid ``LockName``.
    public init(
        _ name: some StringProtocol, on locks: LockCluster, ttl: Duration = .seconds(10)
    ) throws(LockError) {
        self.init(try LockName(String(name)), on: locks, ttl: ttl)
    }

    /// Waits until this candidate is elected, leads while `body` runs, and then resigns.
    ///
    /// `body`'s task is cancelled when the leadership is lost. If the caller is cancelled, it stops waiting, or
    /// `body`'s task is cancelled.
    /// - Parameters:
    ///   - candidate: The name that ``leader()`` and ``changes()`` report: 1 to 128 bytes without control characters.
    ///     Nil for the cluster's label.
    ///   - wait: How long to try to be elected.
    ///   - campaignAgain: Whether to try again when the leadership is lost while `body` runs, and to run `body` again.
    /// - Throws: ``LockError`` when the candidate was not elected, or ``LockError/lost(name:token:reason:)`` when it
    ///   lost the leadership. Otherwise what `body` throws.
    public func lead<Result: Sendable>(
        as candidate: String? = nil, wait: LockWait = .forever, campaignAgain: Bool = false,
        _ body: @escaping @Sendable (Leadership) async throws -> Result
    ) async throws -> Result {
        let candidate = candidate ?? locks.configuration.label
        guard !candidate.isEmpty else { throw LockError.invalid("a candidate needs a name") }
        try LockClusterConfiguration.check(label: candidate)
        let request = LockRequest(name, ttl: ttl, label: candidate)
        while true {
            let lease = try await locks.take(request, wait: wait)
            announce()
            do {
                return try await locks.holdObserved(lease, atMost: nil) { lease in
                    try await body(Leadership(candidate: candidate, lease: lease))
                }
            } catch LockError.lost(_, let term, _) where term == lease.token && campaignAgain && !Task.isCancelled {
                continue
            }
        }
    }

    /// The present leader, as a majority of nodes reports it; nil if there is none, or no majority answers.
    public func leader() async -> Leader? { await look()?.leader }

    /// The present leader, and each change from now on; nil while there is no leader.
    ///
    /// Nodes announce elections and resignations. If a leader dies, or a message is lost, the change is noticed when
    /// the lease has ended. Terms never decrease. Of several quick changes only the latest may be reported. The stream
    /// ends when the consumer stops iterating or the cluster is closed.
    public func changes() -> AsyncStream<Leader?> {
        let (stream, changes) = AsyncStream.makeStream(of: Leader?.self, bufferingPolicy: .bufferingNewest(1))
        let watching = locks.runtime.own {
            await watch { if case .terminated = changes.yield($0) { false } else { true } }
            changes.finish()
        }
        changes.onTermination = { _ in watching.cancel() }
        return stream
    }

    /// Makes the consumers of ``changes()`` look again. The message is only a hint.
    private func announce() {
        let publish = RedisCommand.encodePrefix(
            "PUBLISH", [RedisArgument(locks.keys.channel(name)), ""], missing: 0)
        for node in locks.nodes { node.client.submit(publish, to: IgnoredReply.shared, tag: 0) }
    }

    private struct Sighting {
        var leader: Leader?
        /// The time until the leader's lease must have been renewed or has ended.
        var remaining: Duration?
    }

    /// Nil during an election, or if no majority answers.
    private func look() async -> Sighting? {
        let holders = await locks.holders(of: name, withWaiters: false)
        guard holders.sawMajority else { return nil }
        guard let held = holders.locks.first(where: \.isHeld) else {
            return holders.locks.isEmpty ? Sighting() : nil
        }
        if held.isRevoked { return Sighting(remaining: held.remaining) }
        guard let term = held.token else { return nil }
        return Sighting(leader: Leader(candidate: held.label ?? held.owner, term: term), remaining: held.remaining)
    }

    /// Reports the leader and each change to `report`, until it returns false or the task is cancelled.
    private func watch(_ report: (Leader?) -> Bool) async {
        await withTaskGroup(of: Void.self) { group in
            let wakeUp = WakeUp()
            let subscribers = locks.releases.subscribers
            for subscriber in subscribers {
                let messages = subscriber.messages(on: locks.keys.channel(name))
                group.addTask {
                    for await event in messages where event != .interrupted { wakeUp.signal() }
                    wakeUp.signal()
                }
            }
            var reported: Leader??
            while !Task.isCancelled, !subscribers.isEmpty, !locks.isClosed {
                wakeUp.reset()
                let sighting = await look()
                if let sighting, reported != .some(sighting.leader), isNews(sighting.leader, after: reported) {
                    reported = .some(sighting.leader)
                    guard report(sighting.leader) else { break }
                }
                let pause = sighting?.remaining ?? (sighting == nil ? .milliseconds(50) : .seconds(1))
                await wakeUp.wait(atMost: max(pause, .milliseconds(10)), locks.strand)
            }
            group.cancelAll()
        }
    }

    /// A node that answers late may still report an earlier term.
    private func isNews(_ leader: Leader?, after reported: Leader??) -> Bool {
        guard let leader, case .some(.some(let before)) = reported else { return true }
        return leader.term > before.term
    }
}
