import HoldfastRedis

extension RedisClient {
    /// Reads some fields of jobs in one round trip, without their arguments, which may have megabytes.
    /// - Returns: the values for each job; nil for a job that does not exist.
    func fields(_ names: [JobRecordField], of jobs: [JobID], _ keys: RQKeys) async throws(RedisError)
        -> [[RedisReply]?]
    {
        if jobs.isEmpty { return [] }
        let commands = jobs.flatMap { job in
            let key = RedisArgument(keys.job(job))
            return [RedisCommand("HEXISTS", key, JobRecordField.data.argument), JobRecordField.query(names, of: key)]
        }
        let replies = try await pipeline(commands.map(\.idempotent)).map { (reply) throws(RedisError) in try reply.get()
        }
        return jobs.indices.map { index in
            let values = replies[2 * index + 1].array
            return replies[2 * index].integer == 1 && values?.count == names.count ? values : nil
        }
    }

    /// The statuses of jobs, corrected where Python has overwritten them. Nil for a job that has none.
    func statuses(of jobs: [String], _ keys: RQKeys) async throws(RedisError) -> [JobStatus?] {
        var found: [JobStatus?] = []
        for start in stride(from: 0, to: jobs.count, by: JobAdministration.batch) {
            let call: [RedisArgument] = ([keys.prefix] + jobs[start...].prefix(JobAdministration.batch)).map {
                RedisArgument($0)
            }
            let reply: RedisReply
            do throws(RedisError) {
                reply = try await run(JobScripts.statuses, keys: [], arguments: call, idempotent: true)
            } catch {
                guard error.serverPrefix == "NOPERM" else { throw error }
                // A user who may only read gets the statuses as they are written.
                return try await fields([.status], of: jobs.map { JobID(unchecked: $0) }, keys)
                    .map { $0?[0].text.flatMap(JobStatus.init(rawValue:)) }
            }
            found += (reply.array ?? []).map { $0.text.flatMap(JobStatus.init(rawValue:)) }
        }
        return found
    }
}
