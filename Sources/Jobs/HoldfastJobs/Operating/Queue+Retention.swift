import HoldfastRedis

extension Queue {
    /// How many finished and failed jobs a queue keeps, in addition to their TTLs.
    public struct Retained: Sendable, Hashable {
        /// Nil means any number.
        public var finished: Int?
        public var failed: Int?

        public init(finished: Int? = nil, failed: Int? = nil) {
            self.finished = finished
            self.failed = failed
        }
    }

    public static var maximumRetained: Int { 10_000_000 }

    /// Keeps only the last `finished` and `failed` jobs of this queue. When another job ends, the record that ended
    /// first is deleted with its result. This applies to jobs that end from now on, at Holdfast's workers. On a
    /// cluster each partition keeps so many.
    /// - Throws: ``JobsError`` with `invalid` or `redis`.
    public func retain(_ retained: Retained) async throws(JobsError) {
        let counts = [("finished", retained.finished), ("failed", retained.failed)]
        for (_, count) in counts where !(1...Self.maximumRetained).contains(count ?? 1) {
            throw JobsError(
                .invalid, "a queue can keep 1 to \(Self.maximumRetained) jobs: to keep none, use a TTL of zero")
        }
        _ = try await partitions.concurrentMap { part throws(JobsError) in try await part.retain(counts) }
    }

    /// The current setting of ``retain(_:)``.
    /// - Throws: ``JobsError`` with `redis`.
    public func retained() async throws(JobsError) -> Retained {
        let part: QueuePartition = await partitions.anyAvailable()
        let reply = try await part.send(
            RedisCommand("HMGET", RedisArgument(part.keys.retained(name)), "finished", "failed").idempotent)
        let counts = (reply.array ?? []).map { $0.text.flatMap { Int($0) } }
        guard counts.count == 2 else { return Retained() }
        return Retained(finished: counts[0], failed: counts[1])
    }
}

extension QueuePartition {
    fileprivate func retain(_ counts: [(String, Int?)]) async throws(JobsError) {
        let key = RedisArgument(keys.retained(name))
        for (field, count) in counts {
            if let count {
                try await send(RedisCommand("HSET", key, RedisArgument(field), RedisArgument(count)).idempotent)
            } else {
                try await send(RedisCommand("HDEL", key, RedisArgument(field)).idempotent)
            }
        }
    }
}
