import HoldfastRedis

/// The jobs that a ``Queue`` has in one partition.
struct QueuePartition: Sendable {
    let name: QueueName
    let client: RedisClient
    let keys: RQKeys

    private init(_ queue: Queue, _ client: RedisClient) {
        (name, self.client, keys) = (queue.name, client, queue.keys.on(client))
    }

    static func all(of queue: Queue) -> Partitions<QueuePartition> {
        Partitions(of: queue.client) { QueuePartition(queue, $0) }
    }

    func fetch(_ id: JobID) async throws(JobsError) -> JobRecord? {
        let reply = try await send(RedisCommand("HGETALL", RedisArgument(keys.job(id))).idempotent)
        var fields = HashFields.read(reply)
        guard fields[job: .data] != nil else { return nil }
        let record: JobRecord = try JobRecord(id: id, fields: fields, queue: name)
        // An outcome without a start may be that of an earlier job, whose id Python has used again.
        guard record.status.isFinal, fields[job: .startedAt] == [] else { return record }
        let status: JobStatus? = try await JobsError.wrapping { () async throws(RedisError) in
            try await client.statuses(of: [id.text], keys).first ?? nil
        }
        guard let status, !status.isFinal else { return record }
        fields[job: .status] = Array(status.rawValue.utf8)
        return try JobRecord(id: id, fields: fields, queue: name)
    }

    func counts() async throws(JobsError) -> QueueCounts {
        let commands = QueueCounts.commands(name, keys)
        let outcomes = try await JobsError.wrapping { () async throws(RedisError) in
            try await client.pipeline(commands)
        }
        return try QueueCounts(outcomes)
    }

    func waiting(limit: Int) async throws(JobsError) -> [JobID] {
        let last = RedisArgument(max(1, limit) - 1)
        let reply = try await send(RedisCommand("LRANGE", RedisArgument(keys.queue(name)), 0, last).idempotent)
        return (reply.array ?? []).compactMap { $0.text }.filter(JobID.mayExist).map { JobID(unchecked: $0) }
    }

    @discardableResult
    func send(_ command: RedisCommand) async throws(JobsError) -> RedisReply {
        do { return try await client.send(command) } catch { throw JobsError(error) }
    }
}
