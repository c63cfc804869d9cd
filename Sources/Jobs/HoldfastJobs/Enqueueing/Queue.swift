public import HoldfastRedis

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
        try await holding(id).fetch(id)
    }

    /// How many jobs are in each state.
    public func counts() async throws(JobsError) -> QueueCounts {
        QueueCounts(
            adding: try await partitions.gather { part throws(JobsError) in try await part.counts() })
    }

    /// The ids of the waiting jobs, next first, at most `limit`. Several partitions take turns.
    public func waiting(limit: Int = 100) async throws(JobsError) -> [JobID] {
        let parts: [[JobID]] = try await partitions.gather { part throws(JobsError) in
            try await part.waiting(limit: limit)
        }
        return parts.flatMap { $0.enumerated() }.sorted { $0.offset < $1.offset }.prefix(max(1, limit)).map(
            \.element)
    }

    /// Whether a worker is registered for the queue, in any language.
    package func hasWorkers() async throws(JobsError) -> Bool {
        let part: QueuePartition = await partitions.anyAvailable()
        let workers: RedisArgument = RedisArgument("\(part.keys.workers):\(name)")
        return try await part.send(RedisCommand("SCARD", workers).idempotent).integer != 0
    }
}
