package import HoldfastRedis

/// Manages the jobs, queues and workers of a server, including Python's.
///
/// A value without resources of its own. Give the client ``JobScripts/all``.
///
/// Every change is atomic, and never affects a job that a worker has taken meanwhile. If the outcome of a call is
/// unknown, you can repeat it.
package struct JobAdministration: Sendable {
    package let client: RedisClient
    package let keys: RQKeys

    package init(_ client: RedisClient, keys: RQKeys = .standard) {
        self.client = client
        self.keys = keys.on(client)
    }

    var partitions: Partitions<JobPartition> { JobPartition.all(of: client, keys) }

    /// The partition that has a job.
    func holding(_ id: JobID) async throws(JobsError) -> JobPartition {
        partitions[try await client.partition(of: id, keys)]
    }

    /// What happened to the dependents of a job that was canceled or deleted.
    package struct Dependents: Sendable, Hashable, Codable {
        /// How many do not wait for that job any longer. They were enqueued, or wait for other jobs.
        package let enqueued: Int
        /// How many stay deferred. Cancel or delete them too.
        package let waiting: Int
    }
}
