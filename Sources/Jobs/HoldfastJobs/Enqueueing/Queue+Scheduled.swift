import HoldfastRedis
public import HoldfastRuntime

/// A job that starts at a later time.
public struct ScheduledJob: Sendable, Hashable {
    public let id: JobID
    public let due: WallTime

    public init(id: JobID, due: WallTime) {
        self.id = id
        self.due = due
    }

    /// Reads a score of `rq:scheduled`; nil if it is not a time.
    static func time(score: RedisReply) -> WallTime? {
        guard let seconds = score.text.flatMap({ Double($0) }), abs(seconds) < 1e12 else { return nil }
        return WallTime(microseconds: Int64((seconds * 1e6).rounded()))
    }
}

extension Queue {
    /// The jobs that start at a later time, earliest first, at most `limit`. They include retries and repeats.
    public func scheduled(limit: Int = 100) async throws(JobsError) -> [ScheduledJob] {
        let parts: [[ScheduledJob]] = try await partitions.gather { part throws(JobsError) in
            try await part.scheduled(limit: limit)
        }
        return Array(parts.joined().sorted { $0.due < $1.due }.prefix(max(1, limit)))
    }
}

extension QueuePartition {
    fileprivate func scheduled(limit: Int) async throws(JobsError) -> [ScheduledJob] {
        let reply = try await send(
            RedisCommand(
                "ZRANGE", RedisArgument(keys.registry(.scheduled, of: name)), 0, RedisArgument(max(1, limit) - 1),
                "WITHSCORES"
            ).idempotent)
        let parts = reply.array ?? []
        return stride(from: 0, to: parts.count - 1, by: 2).compactMap { index in
            guard let id = parts[index].text, JobID.mayExist(id), let due = ScheduledJob.time(score: parts[index + 1])
            else { return nil }
            return ScheduledJob(id: JobID(unchecked: id), due: due)
        }
    }
}
