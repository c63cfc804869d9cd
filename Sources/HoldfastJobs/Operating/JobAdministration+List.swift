import HoldfastRedis
public import HoldfastRuntime

extension JobAdministration {
    /// A job in a list.
    public struct ListedJob: Sendable, Hashable {
        public let id: JobID
        public let queue: QueueName
        public let status: JobStatus
        public let description: String
        /// Since when it is in this state; nil if its record does not say.
        public let since: WallTime?
        /// When it enters its queue; nil if it is not scheduled.
        public let due: WallTime?
    }

    /// The states that ``jobs(in:_:olderThan:limit:)`` can list.
    public static let listedStates: [JobStatus] = [
        .started, .queued, .scheduled, .deferred, .failed, .canceled, .finished,
    ]

    /// How many records one round trip reads.
    private static let page = 500

    /// The jobs of a queue in one state, at most `limit`: waiting jobs in the order of the queue, scheduled jobs by
    /// their time, and the others in the order of RQ's registry. `failed` includes stopped jobs. Jobs whose records
    /// have expired are left out.
    ///
    /// - Parameter age: Only jobs that have been in this state for at least this long, by the server's clock.
    /// - Throws: ``JobsError`` with `redis`.
    public func jobs(
        in queue: QueueName, _ state: JobStatus, olderThan age: Duration = .zero, limit: Int = 100
    ) async throws(JobsError) -> [ListedJob] {
        let now = try await JobsError.wrapping { () async throws(RedisError) in try await client.time() }
        let latest = now.microseconds - age.nanoseconds / 1000
        var jobs: [ListedJob] = []
        var first = 0
        while jobs.count < limit {
            let entries = try await entries(queue, state, from: first)
            if entries.isEmpty { break }
            first += Self.page
            for job in try await read(entries, queue, state) where jobs.count < limit {
                if age == .zero || (job.since.map { $0.microseconds <= latest } ?? true) { jobs.append(job) }
            }
        }
        return jobs
    }

    /// One page of ids, with their times if they are scheduled.
    private func entries(
        _ queue: QueueName, _ state: JobStatus, from first: Int
    ) async throws(JobsError) -> [(JobID, WallTime?)] {
        let (start, end) = (RedisArgument(first), RedisArgument(first + Self.page - 1))
        if state == .queued {
            let reply = try await send(RedisCommand("LRANGE", RedisArgument(keys.queue(queue)), start, end))
            return (reply.array ?? []).compactMap(\.text).compactMap { try? JobID(existing: $0) }.map { ($0, nil) }
        }
        let registry = RQKeys.Registry(rawValue: state == .started ? "wip" : state.rawValue) ?? .failed
        let reply = try await send(
            RedisCommand("ZRANGE", RedisArgument(keys.registry(registry, of: queue)), start, end, "WITHSCORES"))
        let parts = reply.array ?? []
        return stride(from: 0, to: parts.count - 1, by: 2).compactMap { index in
            guard let entry = parts[index].text else { return nil }
            // Running jobs are listed as job:execution.
            let end = state == .started ? entry.lastIndex(of: ":") : nil
            guard let id = try? JobID(existing: entry[..<(end ?? entry.endIndex)]) else { return nil }
            return (id, state == .scheduled ? ScheduledJob.time(score: parts[index + 1]) : nil)
        }
    }

    private func read(
        _ entries: [(JobID, WallTime?)], _ queue: QueueName, _ state: JobStatus
    ) async throws(JobsError) -> [ListedJob] {
        let records = try await JobsError.wrapping { () async throws(RedisError) in
            try await client.fields(
                ["status", "description", "created_at", "enqueued_at", "started_at", "ended_at"], of: entries.map(\.0),
                keys)
        }
        return zip(entries, records).compactMap { entry, fields in
            guard let fields else { return nil }
            let status = fields[0].text.flatMap(JobStatus.init(rawValue:)) ?? state
            let changed =
                switch status {
                case .queued: fields[3]
                case .started: fields[4]
                case .finished, .failed, .stopped: fields[5]
                default: fields[2]
                }
            return ListedJob(
                id: entry.0, queue: queue, status: status, description: fields[1].text ?? "",
                since: changed.text.flatMap(RQTime.parse), due: entry.1)
        }
    }
}
