import HoldfastRedis
package import HoldfastValues

/// Runs the functions of whole modules in another language, which finds them by their names.
package struct Interpreter: Sendable {
    /// Stands for the function of a pickled job, which only Python can read.
    private static let pickled: String = "(pickled)"

    let modules: [String]
    /// Reading a pickle executes code, so whoever can enqueue one can run anything.
    let allowsPickle: Bool
    let body: @Sendable (JobPayload, JobContext) async throws -> [UInt8]?

    /// - Parameter body: Returns the result in the job's own format, or nil for none.
    package init(
        modules: [String], allowsPickle: Bool,
        body: @escaping @Sendable (JobPayload, JobContext) async throws -> [UInt8]?
    ) {
        (self.modules, self.allowsPickle, self.body) = (modules, allowsPickle, body)
    }

    func function(of payload: JobPayload) throws(JobsError) -> String {
        Pickle.begins(payload.json) ? Self.pickled : try payload.function()
    }

    func serves(_ function: String) -> Bool {
        allowsPickle && function == Self.pickled || modules.contains { function.hasPrefix($0 + ".") }
    }
}

extension JobContext {
    /// The fields of a job's record as they are stored, names and values in turn. Empty if there is no such job.
    package func storedFields(of job: JobID) async throws(RedisError) -> [[UInt8]] {
        let holder: RedisClient =
            job == jobID ? client : try await store.partition(holding: keys.job(job), named: job.text, likely: client)
        let reply: RedisReply = try await holder.send(
            RedisCommand("HGETALL", RedisArgument(keys.on(holder).job(job))).idempotent)
        return (reply.array ?? []).map { $0.bytes ?? [] }
    }

    /// See ``JobOptions/lackedGuards``.
    package func lackedGuards() async throws(RedisError) -> [ToolGuard] {
        let reply = try await client.send(JobRecordField.query([.lackedGuards], of: RedisArgument(keys.job(jobID))))
        return (reply.array?.first?.text ?? "").split(separator: " ").compactMap { ToolGuard(rawValue: String($0)) }
    }

    /// Keeps the job from running again by itself, whatever becomes of this execution.
    /// - Returns: false if this execution has lost the job. Then nothing was written.
    package func limitToOnce() async throws(RedisError) -> Bool {
        let arguments = [RedisArgument(keys.prefix)] + unsavedMeta.address
        return try await client.run(JobScripts.limitToOnce, keys: [], arguments: arguments, idempotent: true).integer
            == 1
    }

    /// Replaces the job's whole `meta`, as Python's `save_meta` does.
    /// - Returns: false if this execution has lost the job. Then nothing was written.
    package func replaceMeta(_ meta: [UInt8]) async throws(RedisError) -> Bool {
        let arguments: [RedisArgument] = [RedisArgument(keys.prefix)] + unsavedMeta.address + [RedisArgument(meta)]
        let reply: RedisReply = try await client.run(
            JobScripts.saveMeta, keys: [], arguments: arguments, idempotent: true)
        return reply.array?.first?.integer == 1
    }
}
