import HoldfastRuntime
import Synchronization

/// Finds out which partitions of a cluster are up.
extension RedisClient {
    /// How long a shard may take to answer a probe. A shard that hangs delays a new client's first
    /// ``SplitSurvey``, and with it the other shards, by up to 2 s.
    private static let probeTimeout: Duration = .seconds(3)
    /// How long a shard that the cluster suspects already may take to connect or to answer.
    private static let suspectTimeout: Duration = .milliseconds(500)
    private static let pollInterval: Duration = .milliseconds(20)

    /// A random partition that is up, for new work that may go anywhere. It sends no command. If all are down, it
    /// returns one of them.
    package func availablePartition() async -> RedisClient {
        guard isPartitioned else { return self }
        var candidates: [RedisClient] = partitions
        while true {
            let draw: UInt64 = PartitionLayout.hash(runtime.randomHex(bytes: 4))
            let candidate: RedisClient = candidates.remove(at: Int(draw % UInt64(candidates.count)))
            if await candidate.isAvailable() || candidates.isEmpty { return candidate }
        }
    }

    /// Probes all partitions at once. A store that is no cluster has no shards to miss.
    /// - Parameter promptly: Whether to wait only half a second as long as some partition answers in that time. The
    ///   health checks of Kubernetes give up after one second, so one shard that hangs would fail them all.
    package func missingShards(promptly: Bool = false) async -> [MissingShard] {
        guard configuration.partition != nil else { return [] }
        let outages: [MissingShard] = await partitions.concurrentMap {
            await $0.probe(within: promptly ? Self.suspectTimeout : nil)
        }.compactMap(\.self)
        return promptly && outages.count == partitions.count ? await missingShards() : MissingShard.merged(outages)
    }

    /// Works like ``ready(within:)``, but does not need the first partition if another one is up.
    package func readyInAnyPartition() async throws(RedisError) -> ServerInfo {
        guard isPartitioned else { return try await ready() }
        let partition: RedisClient = await firstAvailablePartition()
        // The nodes have had their time to answer, and a wrong URL should not take twice as long to fail.
        let info: ServerInfo = try await partition.ready(within: owner == nil && failoverTimeout == .zero ? .zero : nil)
        try await checkLayout()
        return info
    }

    /// The lowest partition that is up, or else the first one.
    package func firstAvailablePartition() async -> RedisClient {
        guard isPartitioned else { return self }
        for partition in partitions {
            if await partition.isAvailable() { return partition }
            if link.watch?.hasNamedPrimary != true { break }
        }
        return partitions[0]
    }

    /// Applies the task's ``OutagePolicy`` before an attempt to send a command to a cluster.
    func checkOutage() async throws(RedisError) {
        switch OutagePolicy.current {
        case .wait: return
        case .skip(let read) where configuration.partition?.count != 1:
            if let missing = await read.outage(of: self) { throw missing.error }
        case .failFast, .skip: if isBeyondFailover, let missing = await probe() { throw missing.error }
        }
    }

    var partitionIndex: Int { configuration.partition?.index ?? 0 }

    /// Whether this partition is connected, whole, and not suspected by the cluster.
    func isAvailable() async -> Bool {
        guard owner?.isFailing != true, let connection = try? await firstConnection() else { return false }
        guard let slot = configuration.partition?.slot,
            case .split? = link.watch?.splits.verdict(slot, on: connection.pipeline.address, at: runtime.now)
        else { return true }
        return false
    }

    /// Reads a key of this partition, because a node answers `PING` even if it does not serve the slot.
    /// - Returns: nil if the partition answers.
    func probe(within limit: Duration? = nil) async -> MissingShard? {
        guard let key = configuration.partition?.guardKey else { return nil }
        let command = RedisCommand("EXISTS", key)
        // A health check has no time for a new survey, which a shard that hangs would delay.
        guard let error = await sendOnce(limit == nil ? command : command.splitTolerant, within: limit) else {
            return nil
        }
        // A refusal by an ACL is an answer too.
        if error.code == .server, !error.isPassing { return nil }
        return MissingShard(node: owner, partitions: [partitionIndex], cause: error)
    }

    /// Sends a command without waiting for a failover.
    /// - Returns: Why it has failed.
    func sendOnce(_ command: RedisCommand, within limit: Duration? = nil) async -> RedisError? {
        do { _ = try await firstConnection() } catch { return error }
        let raced: Raced<RedisError?> = await runtime.race(until: runtime.now.advanced(by: limit ?? patience)) {
            do throws(RedisError) { _ = try await self.attempt(command) } catch { return error }
            return nil
        }
        guard raced.isLate, raced.value != nil else { return raced.value }
        return RedisError(.timedOut, .outcomeUnknown, "no reply came in time", server: server)
    }

    private var owner: ClusterNode? { configuration.partition.flatMap { link.watch?.splits.topology.owners[$0.slot] } }

    private var patience: Duration { owner?.isFailing == true ? Self.suspectTimeout : Self.probeTimeout }

    private var isBeyondFailover: Bool {
        guard let owner, owner.isFailing, let nodes = link.watch?.splits.topology.nodes else { return false }
        return !nodes.contains { $0.primary == owner.id && $0.mayTakeOver && !$0.isFailing }
    }

    /// The connection. Only a new client waits for it, until its first attempt has had its time.
    private func firstConnection() async throws(RedisError) -> Link.ReadyConnection {
        while !link.hasFailed {
            do { return try await link.connection(patience: Self.pollInterval) } catch {
                let since: Instant = routing.withLock { routing in
                    let since: Instant = routing.awaitedSince ?? runtime.now
                    routing.awaitedSince = since
                    return since
                }
                let limit: Duration = owner?.isFailing == true ? Self.suspectTimeout : configuration.connectTimeout
                guard error.code != .closed, error.code != .cancelled, since.duration(to: runtime.now) < limit
                else { throw error }
            }
        }
        return try link.current()
    }
}
