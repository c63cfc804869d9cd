import HoldfastRedis
package import HoldfastRuntime
import HoldfastValues

extension JobAdministration {
    /// How many jobs one call of a script handles. Between the calls the server can serve other clients.
    static let batch = 100

    /// Stops Holdfast's workers from taking jobs out of a queue. Running jobs continue, and jobs can still be enqueued.
    /// Python's workers ignore this; ``suspend(for:)`` stops them too.
    ///
    /// - Parameter span: The pause ends after this time, in whole seconds (rounded up). Nil means until
    ///   ``resume(_:)-(QueueName)``.
    /// - Throws: ``JobsError`` with `redis`.
    package func pause(_ queue: QueueName, for span: Duration? = nil) async throws(JobsError) {
        try await set(keys.paused(queue), for: span)
    }

    /// Ends ``pause(_:for:)-(QueueName,_)``.
    /// - Returns: Whether the queue was paused.
    /// - Throws: ``JobsError`` with `redis`.
    @discardableResult
    package func resume(_ queue: QueueName) async throws(JobsError) -> Bool {
        try await unset(keys.paused(queue))
    }

    /// Stops all workers, including Python's, from taking any job: `rq suspend`.
    ///
    /// - Parameter span: As for ``pause(_:for:)-(QueueName,_)``.
    /// - Throws: ``JobsError`` with `redis`.
    package func suspend(for span: Duration? = nil) async throws(JobsError) {
        try await set(keys.suspended, for: span)
    }

    /// Ends ``suspend(for:)``: `rq resume`. Paused queues stay paused.
    /// - Returns: Whether the store was suspended.
    /// - Throws: ``JobsError`` with `redis`.
    @discardableResult
    package func resume() async throws(JobsError) -> Bool {
        try await unset(keys.suspended)
    }

    /// `DEL` is sent again if its reply is lost, so it cannot tell whether the key was there.
    private func unset(_ key: String) async throws(JobsError) -> Bool {
        try await partitions.concurrentMap { part throws(JobsError) in
            let key: RedisArgument = RedisArgument(part.client.configuration.key(key))
            guard try await part.send(RedisCommand("EXISTS", key)).integer == 1 else { return false }
            try await part.send(RedisCommand("DEL", key))
            return true
        }.contains(true)
    }

    private func set(_ key: String, for span: Duration?) async throws(JobsError) {
        if let span, span <= .zero { throw JobsError(.invalid, "a pause must be longer than zero") }
        let expiry: [RedisArgument] = span.map { ["EX", RedisArgument($0.secondsRoundedUp)] } ?? []
        _ = try await partitions.concurrentMap { part throws(JobsError) in
            try await part.send(
                RedisCommand("SET", arguments: [RedisArgument(part.client.configuration.key(key)), 1] + expiry))
        }
    }

    /// Deletes the jobs that wait in a queue, at most as many as wait at the start. Registries (failed, scheduled, …)
    /// do not change. Jobs that depend on a deleted one do not run.
    ///
    /// - Returns: How many jobs were deleted.
    /// - Throws: ``JobsError`` with `redis`. Jobs that were deleted before that stay deleted.
    @discardableResult
    package func empty(_ queue: QueueName) async throws(JobsError) -> Int {
        try await partitions.concurrentMap { part throws(JobsError) in try await part.empty(queue) }
            .reduce(0, +)
    }

    /// A job that has failed or was stopped.
    package struct FailedJob: Sendable, Hashable {
        package let id: JobID
        package let status: JobStatus
        package let description: String
        package let endedAt: WallTime?
        /// The line of the failure that names the error; see ``JobResult/reason``.
        package let reason: String
    }

    /// The failed jobs of a queue, newest first: at most `limit` (up to 10000), after the first `offset`. Jobs whose
    /// records have expired do not count. RQ's registry is ordered by expiry, so a job with a shorter `failure_ttl` is
    /// on a later page.
    ///
    /// - Throws: ``JobsError`` with `redis`, or `unreadable` for a result that is not RQ's.
    package func failed(
        _ queue: QueueName, limit: Int = 100, offset: Int = 0
    ) async throws(JobsError) -> [FailedJob] {
        let limit: Int = min(max(1, limit), 10_000)
        guard client.isPartitioned else {
            return try await partitions.first.failed(queue, limit: limit, offset: offset)
        }
        let skipped: Int = min(max(0, offset), .max - limit)
        let parts: [[FailedJob]] = try await partitions.gather { part throws(JobsError) in
            try await part.failed(queue, limit: skipped + limit, offset: 0)
        }
        return Array(parts.joined().sorted(by: Self.isNewer).dropFirst(skipped).prefix(limit))
    }

    fileprivate static func isNewer(_ job: FailedJob, than other: FailedJob) -> Bool {
        job.endedAt?.microseconds ?? 0 > other.endedAt?.microseconds ?? 0
    }

    /// Those entries of a registry of failed jobs that still count.
    package func stillFailed(_ entries: [String]) async throws(JobsError) -> [String] {
        try await partitions.concurrentMap { part throws(JobsError) in try await part.stillFailed(entries) }
            .flatMap(\.self)
    }

    /// The result of ``requeueFailed(_:)-(QueueName)``.
    package struct RequeueTally: Sendable, Hashable, Codable {
        package var requeued = 0
        /// Jobs whose records had expired. Their entries were removed.
        package var vanished = 0
        /// Jobs that stay failed, because another job with their unique key is live. Nil if there are none.
        package var doubled: Int?

        package init() {}
    }

    /// Enqueues all jobs of a queue again that have failed until now, oldest first. It works in atomic batches. A job
    /// that fails again meanwhile is not enqueued a second time.
    ///
    /// - Throws: ``JobsError`` with `redis`. Jobs that were enqueued before that stay enqueued, and the others stay
    ///   failed.
    @discardableResult
    package func requeueFailed(_ queue: QueueName) async throws(JobsError) -> RequeueTally {
        try await requeueFailed(queue, only: nil)
    }

    /// The same for those jobs that `isWanted` accepts.
    @discardableResult
    package func requeueFailed(
        _ queue: QueueName, only isWanted: ((FailedJob) -> Bool)?
    ) async throws(JobsError) -> RequeueTally {
        var tally: RequeueTally = RequeueTally()
        try await partitions.inTurn { part throws(JobsError) in
            try await part.requeueFailed(queue, only: isWanted, &tally)
        }
        return tally
    }
}

extension JobPartition {
    fileprivate typealias FailedJob = JobAdministration.FailedJob
    fileprivate typealias RequeueTally = JobAdministration.RequeueTally

    fileprivate func empty(_ queue: QueueName) async throws(JobsError) -> Int {
        var left = Int(try await send(RedisCommand("LLEN", RedisArgument(keys.queue(queue)))).integer ?? 0)
        var deleted = 0
        try await inPieces(JobScripts.empty) {
            guard left > 0 else { return nil }
            return JobScripts.Empty.arguments {
                switch $0 {
                case .queue: RedisArgument(queue.text)
                case .most: RedisArgument(min(left, JobAdministration.batch))
                }
            }
        } read: { reply in
            let entries = Int(reply.array?.first?.integer ?? 0)
            deleted += Int(reply.array?.last?.integer ?? 0)
            left = entries == 0 ? 0 : left - entries
        }
        return deleted
    }

    fileprivate func failed(_ queue: QueueName, limit: Int, offset: Int) async throws(JobsError) -> [FailedJob] {
        var pages: OverlappingPages = OverlappingPages(step: 250)
        var (skipped, ids): (Int, [String]) = (0, [])
        while ids.count < limit, let new = try await nextFailed(of: queue, by: "ZREVRANGE", &pages) {
            for id in try await stillFailed(new) {
                if skipped < offset { skipped += 1 } else { ids.append(id) }
            }
        }
        return try await failedJobs(Array(ids.prefix(limit))).sorted(by: JobAdministration.isNewer)
    }

    /// The new entries in the next page of a queue's registry of failed jobs; nil after the last page.
    private func nextFailed(
        of queue: QueueName, by command: String, _ pages: inout OverlappingPages
    ) async throws(JobsError) -> [String]? {
        guard let range = pages.range else { return nil }
        let key: RedisArgument = RedisArgument(keys.registry(.failed, of: queue))
        let page: RedisReply = try await send(
            RedisCommand(command, key, RedisArgument(range.lowerBound), RedisArgument(range.upperBound)))
        return pages.unseen(in: (page.array ?? []).map { $0.text ?? "" }, id: \.self)
    }

    fileprivate func stillFailed(_ entries: [String]) async throws(JobsError) -> [String] {
        let statuses: [JobStatus?] = try await JobsError.wrapping { () async throws(RedisError) in
            try await client.statuses(of: entries, keys)
        }
        return zip(entries, statuses).filter { $1 == .failed || $1 == .stopped }.map(\.0)
    }

    private func failedJobs(_ entries: [String]) async throws(JobsError) -> [FailedJob] {
        let ids = entries.filter(JobID.mayExist).map { JobID(unchecked: $0) }
        if ids.isEmpty { return [] }
        let commands = ids.map { RedisCommand("XREVRANGE", RedisArgument(keys.results($0)), "+", "-", "COUNT", 1) }
        let records = try await JobsError.wrapping { () async throws(RedisError) in
            let results = try await client.pipeline(commands).map { (reply) throws(RedisError) in try reply.get() }
            return Array(zip(try await client.fields([.status, .description, .endedAt], of: ids, keys), results))
        }
        var jobs: [FailedJob] = []
        for (id, (fields, results)) in zip(ids, records) {
            guard let fields, let status = fields[0].text.flatMap(JobStatus.init(rawValue:)) else { continue }
            let result = try Queue.newest(of: id, entries: results.array ?? [])
            jobs.append(
                FailedJob(
                    id: id, status: status == .stopped ? .stopped : .failed, description: fields[1].text ?? "",
                    endedAt: fields[2].text.flatMap(RQTime.parse) ?? result?.recordedAt, reason: result?.reason ?? ""))
        }
        return jobs
    }

    fileprivate func requeueFailed(
        _ queue: QueueName, only isWanted: ((FailedJob) -> Bool)?, _ tally: inout RequeueTally
    ) async throws(JobsError) {
        let now: WallTime = try await JobsError.wrapping { () async throws(RedisError) in try await client.time() }
        // All ids are read first, because requeued jobs can fail again and return to the registry.
        var (pages, ids): (OverlappingPages, [String]) = (OverlappingPages(), [])
        while let new = try await nextFailed(of: queue, by: "ZRANGE", &pages) {
            guard let isWanted else {
                ids += new
                continue
            }
            ids += try await failedJobs(new).filter(isWanted).map(\.id.text)
        }
        var rest: ArraySlice<String> = ids[...]
        let arguments = JobScripts.RequeueFailed.arguments {
            switch $0 {
            case .queue: RedisArgument(queue.text)
            case .began: RedisArgument(RQTime.format(now))
            }
        }
        try await inPieces(JobScripts.requeueFailed) {
            rest.isEmpty ? nil : arguments + rest.prefix(JobAdministration.batch).map { RedisArgument($0) }
        } read: { reply in
            rest = rest.dropFirst(JobAdministration.batch)
            guard let counts = reply.array?.map({ Int($0.integer ?? 0) }), counts.count == 3 else { return }
            tally.requeued += counts[0]
            tally.vanished += counts[1]
            if counts[2] > 0 { tally.doubled = (tally.doubled ?? 0) + counts[2] }
        }
    }
}
