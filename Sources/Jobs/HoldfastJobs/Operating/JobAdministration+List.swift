import HoldfastRedis
package import HoldfastRuntime
import HoldfastValues

extension JobAdministration {
    /// A job in a list.
    package struct ListedJob: Sendable, Hashable {
        package let id: JobID
        package let queue: QueueName
        package let status: JobStatus
        package let description: String
        /// Since when it is in this state; nil if its record does not say.
        package let since: WallTime?
        /// When it enters its queue; nil if it is not scheduled.
        package let due: WallTime?
    }

    /// The states that ``jobs(in:_:olderThan:limit:)-(QueueName,_,_,_)`` can list.
    package static let listedStates: [JobStatus] = [
        .started, .queued, .scheduled, .deferred, .rateLimited, .failed, .canceled, .finished,
    ]

    /// The jobs of a queue in one state, at most `limit`: waiting jobs in the order of the queue, scheduled jobs by
    /// their time, and the others in the order of RQ's registry. `failed` includes stopped jobs. Jobs whose records
    /// have expired are left out.
    ///
    /// - Parameter age: Only jobs that have been in this state for at least this long, by the server's clock.
    /// - Throws: ``JobsError`` with `redis`.
    package func jobs(
        in queue: QueueName, _ state: JobStatus, olderThan age: Duration = .zero, limit: Int = 100
    ) async throws(JobsError) -> [ListedJob] {
        try await jobs(in: [queue], [state], olderThan: age, limit: limit)
    }

    /// The same for several states and queues, or for all queues if none is given. Jobs that wait for a limit come
    /// last, because limits span queues.
    package func jobs(in queues: [QueueName], _ states: [JobStatus], olderThan age: Duration, limit: Int)
        async throws(JobsError) -> [ListedJob]
    {
        let parts: [[ListedJob]] = try await partitions.gather { part throws(JobsError) in
            try await part.jobs(in: queues, states, olderThan: age, limit: limit)
        }
        return parts.count == 1 ? parts[0] : Array(Self.merged(parts, queues, states).prefix(max(0, limit)))
    }

    /// The lists of several partitions as one. Times order the jobs that have the same queue and state.
    private static func merged(_ parts: [[ListedJob]], _ queues: [QueueName], _ states: [JobStatus]) -> [ListedJob] {
        func rank(_ job: ListedJob) -> (Int, Int, String, Int, Int64) {
            (
                job.status == .rateLimited ? 1 : 0, queues.firstIndex(of: job.queue) ?? 0, job.queue.text,
                states.firstIndex(of: job.status == .stopped ? .failed : job.status) ?? 0,
                (job.due ?? job.since)?.microseconds ?? 0
            )
        }
        return parts.joined().map { (rank($0), $0) }.sorted { $0.0 < $1.0 }.map(\.1)
    }
}

extension JobPartition {
    fileprivate typealias ListedJob = JobAdministration.ListedJob

    fileprivate func jobs(in queues: [QueueName], _ states: [JobStatus], olderThan age: Duration, limit: Int)
        async throws(JobsError) -> [ListedJob]
    {
        let now = try await JobsError.wrapping { () async throws(RedisError) in try await client.time() }
        let latest = now.microseconds - age.nanoseconds / 1000
        let wanted: Set<QueueName> = Set(queues)
        var jobs: [ListedJob] = []
        // A job that changes its state meanwhile is found in two places.
        var listed: Set<JobID> = []
        func add(_ page: [(String, WallTime?)], of source: Source) async throws(JobsError) {
            let entries: [(JobID, WallTime?)] = page.compactMap { entry, due in
                // Running jobs are listed as job:execution.
                let end: String.Index? = source.state == .started ? entry.lastIndex(of: ":") : nil
                return (try? JobID(existing: entry[..<(end ?? entry.endIndex)])).map { ($0, due) }
            }
            for job in try await read(entries, source) where jobs.count < limit {
                guard wanted.isEmpty || wanted.contains(job.queue) else { continue }
                guard age == .zero || (job.since.map { $0.microseconds <= latest } ?? true) else { continue }
                if listed.insert(job.id).inserted { jobs.append(job) }
            }
        }
        func collect(_ source: Source) async throws(JobsError) {
            guard source.state == .started else {
                var pages: OverlappingPages = OverlappingPages(step: 250)
                while jobs.count < limit, let range = pages.range {
                    try await add(pages.unseen(in: try await entries(source, in: range), id: \.0), of: source)
                }
                return
            }
            // Renewals reorder running jobs, so pages would miss some. The workers' concurrency bounds their number.
            var rest: ArraySlice<(String, WallTime?)> =
                jobs.count < limit ? try await entries(source, in: 0...Int(Int32.max))[...] : []
            while jobs.count < limit, !rest.isEmpty {
                try await add(Array(rest.prefix(500)), of: source)
                rest = rest.dropFirst(500)
            }
        }
        for source in try await sources(queues, states) { try await collect(source) }
        guard jobs.count < limit, states.contains(.rateLimited) else { return jobs }
        for use in try await limits() where use.waiting > 0 {
            try await collect(
                Source(key: keys.key(.rateLimited, use.limit.key), state: .rateLimited, queue: nil))
        }
        return jobs
    }

    /// A list or sorted set with the ids of jobs in one state.
    private struct Source {
        let key: String
        let state: JobStatus
        /// Nil for a limit, which has jobs of any queue.
        let queue: QueueName?

        /// The status under which to list a job that has an entry here; nil if the entry does not count.
        func listed(_ status: JobStatus) -> JobStatus? {
            switch state {
            // Python enqueues an id again without removing it from the registries of ended jobs.
            case .failed, .stopped: status == .failed || status == .stopped ? status : nil
            case .finished, .canceled: status == state ? status : nil
            // Python leaves the entry if it enqueues a deferred job at once.
            case .deferred: status.isFinal || status == .started ? nil : state
            // Python's `job.save()` writes an old status.
            default: status.isFinal || status == .started ? status : state
            }
        }
    }

    private func sources(_ queues: [QueueName], _ states: [JobStatus]) async throws(JobsError) -> [Source] {
        var queues: [QueueName] = queues
        if queues.isEmpty {
            queues = try await JobsOverview.queueNames(client, keys: keys).compactMap { try? QueueName($0) }
        }
        return queues.flatMap { queue in
            states.filter { $0 != .rateLimited }.map { state in
                let registry = RQKeys.Registry(rawValue: state == .started ? "wip" : state.rawValue) ?? .failed
                let key: String = state == .queued ? keys.queue(queue) : keys.registry(registry, of: queue)
                return Source(key: key, state: state, queue: queue)
            }
        }
    }

    /// One page of entries, with their times if they are scheduled.
    private func entries(_ source: Source, in range: ClosedRange<Int>) async throws(JobsError) -> [(String, WallTime?)]
    {
        let (key, state) = (RedisArgument(source.key), source.state)
        let (start, end) = (RedisArgument(range.lowerBound), RedisArgument(range.upperBound))
        if state == .queued {
            return (try await send(RedisCommand("LRANGE", key, start, end)).array ?? []).map { ($0.text ?? "", nil) }
        }
        let parts = try await send(RedisCommand("ZRANGE", key, start, end, "WITHSCORES")).array ?? []
        return stride(from: 0, to: parts.count - 1, by: 2).map { index in
            (parts[index].text ?? "", state == .scheduled ? ScheduledJob.time(score: parts[index + 1]) : nil)
        }
    }

    private func read(_ entries: [(JobID, WallTime?)], _ source: Source) async throws(JobsError) -> [ListedJob] {
        let records = try await JobsError.wrapping { () async throws(RedisError) in
            try await client.fields(
                [.origin, .description, .createdAt, .enqueuedAt, .startedAt, .endedAt],
                of: entries.map(\.0), keys)
        }
        let statuses: [JobStatus?] = try await JobsError.wrapping { () async throws(RedisError) in
            try await client.statuses(of: entries.map(\.0.text), keys)
        }
        return zip(zip(entries, records), statuses).compactMap { record, actual in
            let (entry, fields): ((JobID, WallTime?), [RedisReply]?) = record
            guard let fields, let queue = source.queue ?? fields[0].text.flatMap({ try? QueueName($0) }) else {
                return nil
            }
            guard let status = source.listed(actual ?? source.state) else { return nil }
            let changed =
                switch status {
                case .queued: fields[3]
                // Python's `job.save()` can clear the start.
                case .started: fields[2...4].last { $0.text?.isEmpty == false } ?? fields[4]
                // RQ writes no end for a job that it stops or finds abandoned.
                case .finished, .failed, .stopped: fields[2...5].last { $0.text?.isEmpty == false } ?? fields[5]
                // A retry or a repetition waits since its last execution.
                default: fields[5].text?.isEmpty == false ? fields[5] : fields[2]
                }
            return ListedJob(
                id: entry.0, queue: queue, status: status, description: fields[1].text ?? "",
                since: changed.text.flatMap(RQTime.parse), due: entry.1)
        }
    }
}
