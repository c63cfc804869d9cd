import HoldfastRuntime
import Synchronization

/// The partitions of an installation on a Redis Cluster, and which of them has what. Any other client is its own only
/// partition.
extension RedisClient {
    struct Routing {
        /// They connect at their first use, because many commands need only the first partition.
        var partitions: [RedisClient] = []
        var layout: PartitionLayout?
        var hasCopiedLayout: Bool = false
        /// Since when callers have waited to learn whether this partition is up.
        var awaitedSince: Instant?
        /// Where keys were last found that are not in the partition of their name.
        var hints: [String: Int] = [:]
        var isClosed: Bool = false
    }

    private static let mostHints: Int = 10_000

    /// Whether this client stands for several partitions. Its own commands go to the first one, which is for the keys
    /// of users. Holdfast's own code goes through ``Partitions``.
    package var isPartitioned: Bool { configuration.partition.map { $0.index == nil && $0.count > 1 } ?? false }

    /// A client of each partition. They are closed with this one.
    package var partitions: [RedisClient] {
        guard isPartitioned, let whole = configuration.partition else { return [self] }
        return routing.withLock { routing in
            guard routing.partitions.isEmpty else { return routing.partitions }
            let all: [RedisPartition] = whole.all
            // A closed client opens no connection. Through the first partition's, every command fails.
            routing.partitions = all.map { RedisClient(routing.isClosed ? all[0] : $0, of: self) }
            return routing.partitions
        }
    }

    /// - Returns: The partitions that have connections of their own.
    func closeRouting() -> [RedisClient] {
        routing.withLock { routing in
            routing.isClosed = true
            return Array(routing.partitions.dropFirst())
        }
    }

    /// This client's own client of the partition that another client has.
    package func partition(like other: RedisClient) -> RedisClient {
        let index: Int = other.configuration.partition?.index ?? 0
        return partitions.indices.contains(index) ? partitions[index] : self
    }

    /// The partition that a name's hash chooses.
    package func partition(hashing name: String) -> RedisClient {
        guard isPartitioned else { return self }
        let partitions: [RedisClient] = partitions
        return partitions[Int(PartitionLayout.hash(name) % UInt64(partitions.count))]
    }

    /// Makes random ids until one's hash chooses `partition`, so that a search for it ends with the first look.
    package func id(in partition: RedisClient, _ random: () -> String) -> String {
        guard isPartitioned, let own = partition.configuration.partition, let index = own.index else { return random() }
        while true {
            let id: String = random()
            if PartitionLayout.hash(id) % UInt64(own.count) == UInt64(index) { return id }
        }
    }

    /// The partition that has a key. If none has it, the one that `name` chooses.
    package func partition(
        holding key: String, named name: String, likely: RedisClient? = nil
    ) async throws(RedisError) -> RedisClient {
        try await findPartition(holding: key, named: name, likely: likely) ?? partition(hashing: name)
    }

    /// The partition that has a key, or the only one.
    ///
    /// It looks at the likeliest partition, and then at all others at once.
    /// - Parameter likely: A partition that is likelier than that of the name.
    /// - Throws: If no partition has the key and one of them does not answer.
    package func findPartition(
        holding key: String, named name: String, likely: RedisClient?
    ) async throws(RedisError) -> RedisClient? {
        guard isPartitioned else { return self }
        let (partitions, home): ([RedisClient], RedisClient) = (partitions, partition(hashing: name))
        let first: RedisClient = likely ?? routing.withLock { $0.hints[key] }.map { partitions[$0] } ?? home
        // A partition that is down must not hide a key that another one has.
        let isUp: Bool = await first.isAvailable()
        if isUp, try await first.has(key) { return first }
        guard let holder = try await Self.search(partitions.filter { !isUp || $0 !== first }, for: key).get() else {
            return nil
        }
        routing.withLock { routing in
            if routing.hints.count >= Self.mostHints { routing.hints = [:] }
            routing.hints[key] = holder.configuration.partition?.index
        }
        return holder
    }

    /// Does not wait for the other partitions once one has the key.
    private static func search(_ partitions: [RedisClient], for key: String) async -> Result<RedisClient?, RedisError> {
        await withTaskGroup(of: Result<RedisClient?, RedisError>.self) { group in
            for partition in partitions {
                group.addTask {
                    do throws(RedisError) { return .success(try await partition.has(key) ? partition : nil) } catch {
                        return .failure(error)
                    }
                }
            }
            defer { group.cancelAll() }
            var outcome: Result<RedisClient?, RedisError> = .success(nil)
            for await result in group {
                if case .success(_?) = result { return result }
                if case .failure = result { outcome = result }
            }
            return outcome
        }
    }

    private func has(_ key: String) async throws(RedisError) -> Bool {
        try await send(RedisCommand("EXISTS", RedisArgument(configuration.key(key))).idempotent).integer == 1
    }
}
