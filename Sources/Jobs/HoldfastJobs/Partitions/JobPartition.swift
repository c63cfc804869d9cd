package import HoldfastRedis

/// The jobs, groups, cron entries and workers of one partition. The public types stand for the whole store, and send
/// their commands through these.
package struct JobPartition: Sendable {
    package let client: RedisClient
    package let keys: RQKeys

    private init(_ client: RedisClient, _ keys: RQKeys) { (self.client, self.keys) = (client, keys.on(client)) }

    package static func all(of store: RedisClient, _ keys: RQKeys) -> Partitions<JobPartition> {
        Partitions(of: store) { JobPartition($0, keys) }
    }

    @discardableResult
    func run(_ script: RedisScript, _ arguments: [RedisArgument]) async throws(JobsError) -> RedisReply {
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
