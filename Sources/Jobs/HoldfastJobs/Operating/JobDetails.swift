import HoldfastRedis
package import HoldfastRuntime

/// Everything that is known about one job.
package struct JobDetails: Sendable, Hashable {
    package let job: JobRecord
    /// The newest result.
    package let result: JobResult?
    /// How many jobs come before it in its queue; nil if it does not wait there.
    package let position: Int?
    /// When it enters its queue; nil if it is not scheduled.
    package let due: WallTime?
    /// The time until its record expires; nil means never.
    package let expiresIn: Duration?
    /// The jobs that it depends on.
    package let dependencies: [JobID]
    /// The jobs that depend on it.
    package let dependents: [JobID]
}

extension JobAdministration {
    /// - Throws: ``JobsError`` with `noSuchJob`; `unreadable` for a record that is not RQ's; `redis`.
    package func details(of id: JobID) async throws(JobsError) -> JobDetails {
        try await holding(id).details(of: id)
    }
}

extension JobPartition {
    fileprivate func details(of id: JobID) async throws(JobsError) -> JobDetails {
        let key = keys.job(id)
        // The status comes first: if it is final, the record and the result that follow are complete.
        let status: JobStatus? = try await JobsError.wrapping { () async throws(RedisError) in
            try await client.statuses(of: [id.text], keys).first ?? nil
        }
        let outcomes = try await JobsError.wrapping { () async throws(RedisError) in
            try await client.pipeline([
                RedisCommand("HGETALL", RedisArgument(key)),
                RedisCommand("XREVRANGE", RedisArgument(keys.results(id)), "+", "-", "COUNT", 1),
                RedisCommand("PTTL", RedisArgument(key)),
            ])
        }
        var replies: [RedisReply] = []
        for outcome in outcomes {
            do { replies.append(try outcome.get()) } catch { throw JobsError(error) }
        }
        var fields = HashFields.read(replies[0])
        guard fields[job: .data] != nil else { throw noSuchJob(id) }
        let written: JobStatus? = fields[job: .status].flatMap {
            JobStatus(rawValue: String(decoding: $0, as: UTF8.self))
        }
        if let status { fields[job: .status] = Array(status.rawValue.utf8) }
        let job = try JobRecord(id: id, fields: fields)
        var position: Int?
        if job.status == .queued {
            let found = try await send(
                RedisCommand("LPOS", RedisArgument(keys.queue(job.queue)), RedisArgument(id.text)))
            position = found.integer.map { Int($0) }
        }
        var due: WallTime?
        // A Python worker overwrites the status and the start of a job that has scheduled its own id again.
        if [.scheduled, .finished, .failed].contains(job.status) {
            let scheduled = RedisArgument(keys.registry(.scheduled, of: job.queue))
            due = ScheduledJob.time(score: try await send(RedisCommand("ZSCORE", scheduled, RedisArgument(id.text))))
        }
        let left = replies[2].integer ?? -1
        var result: JobResult? = try Queue.newest(of: id, entries: replies[1].array ?? [])
        let isOverwritten: Bool = written?.isFinal == true && !job.status.isFinal
        if isOverwritten || result?.isOfEarlierJob(job.status, createdAt: job.createdAt) == true { result = nil }
        return JobDetails(
            job: job, result: result, position: position,
            due: due, expiresIn: left >= 0 ? .milliseconds(left) : nil,
            dependencies: try await ids(keys.key(.dependencies, id.text)),
            dependents: try await ids(keys.key(.dependents, id.text)))
    }

    private func ids(_ key: String) async throws(JobsError) -> [JobID] {
        let members = try await JobsError.wrapping { () async throws(RedisError) in try await client.members(of: key) }
        return members.filter(JobID.mayExist).sorted().map { JobID(unchecked: $0) }
    }
}
