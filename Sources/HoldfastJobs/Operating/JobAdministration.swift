public import HoldfastRedis

/// Manages the jobs, queues and workers of a server, including Python's.
///
/// A value without resources of its own. Give the client ``JobScripts/all``.
///
/// Every change is atomic, and never affects a job that a worker has taken meanwhile. If the outcome of a call is
/// unknown, you can repeat it.
public struct JobAdministration: Sendable {
    public let client: RedisClient
    public let keys: RQKeys

    public init(_ client: RedisClient, keys: RQKeys = .standard) {
        self.client = client
        self.keys = keys.on(client)
    }

    /// One for each partition of a cluster. Otherwise only this one.
    var partitions: [JobAdministration] { client.partitions.map { JobAdministration($0, keys: keys) } }

    /// The one for the partition that has a job.
    func holding(_ id: JobID) async throws(JobsError) -> JobAdministration {
        JobAdministration(try await client.partition(of: id, keys), keys: keys)
    }

    /// What happened to the dependents of a job that was canceled or deleted.
    public struct Dependents: Sendable, Hashable, Codable {
        /// How many do not wait for that job any longer. They were enqueued, or wait for other jobs.
        public let enqueued: Int
        /// How many stay deferred. Cancel or delete them too.
        public let waiting: Int
    }

    @discardableResult
    func run(_ script: RedisScript, _ arguments: RedisArgument...) async throws(JobsError) -> RedisReply {
        let call = [RedisArgument(keys.prefix)] + arguments
        return try await JobsError.wrapping { () async throws(RedisError) in
            try await client.run(script, keys: [], arguments: call)
        }
    }

    /// Repeats a script until there are no more arguments for it, and leaves other clients time between the calls.
    func inPieces(
        _ script: RedisScript, _ arguments: () -> [RedisArgument]?, read: (RedisReply) -> Void
    ) async throws(JobsError) {
        try await JobsError.wrapping { () async throws(RedisError) in
            try await client.inPieces { () throws(RedisError) in
                guard let next = arguments() else { return false }
                read(try await client.run(script, keys: [], arguments: [RedisArgument(keys.prefix)] + next))
                return true
            }
        }
    }

    @discardableResult
    func send(_ command: RedisCommand) async throws(JobsError) -> RedisReply {
        try await JobsError.wrapping { () async throws(RedisError) in try await client.send(command.idempotent) }
    }

    func noSuchJob(_ id: JobID) -> JobsError {
        JobsError(.noSuchJob, "there is no job \(id): it was never enqueued, has expired or was deleted")
    }
}
