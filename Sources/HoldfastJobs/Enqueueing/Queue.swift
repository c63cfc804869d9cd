public import HoldfastRedis
import HoldfastRuntime

/// A named queue on one Redis server, shared with Python's `rq`.
///
/// A value without resources of its own: many queues can use one client. Give the client ``JobScripts/all``.
public struct Queue: Sendable {
    public let name: QueueName
    public let client: RedisClient
    public let keys: RQKeys

    public init(_ name: QueueName, client: RedisClient, keys: RQKeys = .standard) {
        self.name = name
        self.client = client
        self.keys = keys.on(client)
    }

    /// - Throws: ``JobsError`` with `invalid` if the name is not a valid queue name.
    public init(_ name: String, client: RedisClient, keys: RQKeys = .standard) throws(JobsError) {
        self.init(try QueueName(name), client: client, keys: keys)
    }

    /// Reads a job's record. The job may be in any queue.
    /// - Returns: nil if there is none (any more).
    /// - Throws: ``JobsError`` with `redis`, or `unreadable` for a record that is not RQ's.
    public func fetch(_ id: JobID) async throws(JobsError) -> JobRecord? {
        if client.isPartitioned { return try await holding(id).fetch(id) }
        let reply = try await send(RedisCommand("HGETALL", RedisArgument(keys.job(id))).idempotent)
        var fields = HashFields.read(reply)
        guard fields["data"] != nil else { return nil }
        let record: JobRecord = try JobRecord(id: id, fields: fields, queue: name)
        // An outcome without a start may be that of an earlier job, whose id Python has used again.
        guard record.status.isFinal, fields["started_at"] == [] else { return record }
        let status: JobStatus? = try await JobsError.wrapping { () async throws(RedisError) in
            try await client.statuses(of: [id.text], keys).first ?? nil
        }
        guard let status, !status.isFinal else { return record }
        fields["status"] = Array(status.rawValue.utf8)
        return try JobRecord(id: id, fields: fields, queue: name)
    }

    /// How many jobs are in each state.
    public func counts() async throws(JobsError) -> QueueCounts {
        if client.isPartitioned {
            return QueueCounts(
                adding: try await partitions.concurrentMap { part throws(JobsError) in try await part.counts() })
        }
        let commands = QueueCounts.commands(name, keys)
        let outcomes = try await JobsError.wrapping { () async throws(RedisError) in
            try await client.pipeline(commands)
        }
        return try QueueCounts(outcomes)
    }

    /// The ids of the waiting jobs, next first, at most `limit`. Several partitions take turns.
    public func waiting(limit: Int = 100) async throws(JobsError) -> [JobID] {
        if client.isPartitioned {
            let parts: [[JobID]] = try await partitions.concurrentMap { part throws(JobsError) in
                try await part.waiting(limit: limit)
            }
            return parts.flatMap { $0.enumerated() }.sorted { $0.offset < $1.offset }.prefix(max(1, limit)).map(
                \.element)
        }
        let last = RedisArgument(max(1, limit) - 1)
        let reply = try await send(RedisCommand("LRANGE", RedisArgument(keys.queue(name)), 0, last).idempotent)
        return (reply.array ?? []).compactMap { $0.text }.filter(JobID.mayExist).map { JobID(unchecked: $0) }
    }

    /// Whether a worker is registered for the queue, in any language.
    package func hasWorkers() async throws(JobsError) -> Bool {
        let reply = try await send(RedisCommand("SCARD", RedisArgument("\(keys.workers):\(name)")).idempotent)
        return reply.integer != 0
    }

    @discardableResult
    func send(_ command: RedisCommand) async throws(JobsError) -> RedisReply {
        do { return try await client.send(command) } catch { throw JobsError(error) }
    }
}
