package import HoldfastJobs
package import HoldfastRedis

/// The runs of the whole store. It sends no command of its own, but finds the ``RunStore`` of a partition.
///
/// A run lives in one partition of a cluster, with its journal, its thread and the runs below it.
package struct PartitionedRunStore: Sendable {
    package let client: RedisClient
    package let keys: RQKeys
    let archiveType: any RunArchive.Type
    /// Spares the search for a run that the caller asks about many times.
    var located: (run: String, part: RunStore)?

    package init(_ client: RedisClient, keys: RQKeys, archiveType: any RunArchive.Type) {
        (self.client, self.keys, self.archiveType) = (client, keys.on(client), archiveType)
    }

    package var partitions: Partitions<RunStore> { Partitions(of: client) { RunStore($0, of: self) } }

    /// The part with the data that an installation has only once.
    package var first: RunStore { partitions.first }

    package func part(in partition: RedisClient) -> RunStore { partitions[partition] }

    /// The part that has a running job.
    package func part(of job: JobContext) -> RunStore { part(in: client.partition(like: job.client)) }

    /// The part that has a run, or has moved it to the archive. Without such a run, any part.
    package func holding(_ run: String, likely: RedisClient? = nil) async throws(RunError) -> RunStore {
        guard client.isPartitioned else { return first }
        if let located, located.run == run { return located.part }
        let holder: RedisClient?
        do {
            holder = try await client.findPartition(holding: first.recordKey(run), named: run, likely: likely)
        } catch { throw .store(error) }
        if let holder { return part(in: holder) }
        return try await archiving(run) ?? part(in: client.partition(hashing: run))
    }

    /// The partition that a new run needs. Nil if any will do.
    func requiredPartition(for request: RunRequest) async throws(RunError) -> RedisClient? {
        guard client.isPartitioned else { return nil }
        if let original = request.originals.last {
            let part = try await holding(original)
            if let record = try await part.record(of: original), record.status != .completed || record.fork != nil {
                if let thread = request.thread, try await owning(thread: thread).client !== part.client {
                    throw .invalid("with several partitions the fork of an unfinished run cannot join another thread")
                }
                return part.client
            }
        }
        if let parent = request.parent {
            guard request.thread == nil else {
                throw .invalid("with several partitions a run cannot have both a parent and a thread: leave one out")
            }
            return try await holding(parent).client
        }
        guard let thread = request.thread else { return nil }
        return try await owning(thread: thread).client
    }

    package func owning(thread: String) async throws(RunError) -> RunStore {
        do { return part(in: try await client.partition(owning: thread)) } catch { throw .store(error) }
    }
}

extension AgentRuns {
    /// The client of the partition that has a run.
    package func partition(of run: String) async throws(RunError) -> RedisClient { try await store.holding(run).client }
}
