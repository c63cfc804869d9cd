import HoldfastRedis
import HoldfastRuntime

/// Jobs on a cluster that say `queued`, and are in no queue. A worker leaves them behind if it takes their ids while
/// their records are on another shard. ``requeue(_:atFront:)`` puts them back.
///
/// A single store is not searched, because a job looks the same for a moment while a worker of Python's `rq` takes it.
extension JobAdministration {
    package struct LostJobs: Sendable {
        package var ids: [JobID] = []
        /// Whether every job was looked at.
        package var isComplete: Bool = true
    }

    /// Reads the record of every job, and changes nothing.
    /// - Parameter patience: The search ends after this time, with what it has found.
    package func lostJobs(within patience: Duration) async throws(JobsError) -> LostJobs {
        guard client.configuration.partition != nil else { return LostJobs() }
        let deadline: Instant = client.runtime.now.advanced(by: patience)
        let parts: [LostJobs] = try await partitions.gather { partition throws(JobsError) in
            try await JobsError.wrapping { () async throws(RedisError) in try await partition.search(until: deadline) }
        }
        return LostJobs(
            ids: Set(parts.flatMap(\.ids)).sorted { $0.text < $1.text }, isComplete: parts.allSatisfy(\.isComplete))
    }
}

extension JobPartition {
    fileprivate typealias LostJobs = JobAdministration.LostJobs

    private static let page: Int = 1000
    /// The script may search a whole queue for each job.
    private static let jobsInOneScript: Int = 10

    fileprivate func search(until deadline: Instant) async throws(RedisError) -> LostJobs {
        let prefix: String = keys.key(.job)
        var lost: LostJobs = LostJobs()
        // A copy of each queue spares the server a search for every job that waits in it.
        var queues: [String: Set<String>] = [:]
        lost.isComplete = try await client.scan(prefix: prefix, until: deadline) { records throws(RedisError) in
            let replies: [Result<RedisReply, RedisError>] = try await client.pipeline(
                records.map { JobRecordField.query([.status, .origin], of: RedisArgument($0)) })
            var suspects: [RedisArgument] = []
            for (record, reply) in zip(records, replies) {
                // The sets of a job's dependents and dependencies have the same prefix.
                if case .failure(let error) = reply, error.serverPrefix == "WRONGTYPE" { continue }
                let fields: [String] = (try reply.get().array ?? []).compactMap(\.text)
                guard fields.count == 2, fields[0] == "queued" else { continue }
                let id: String = String(decoding: record.dropFirst(prefix.utf8.count), as: UTF8.self)
                if queues[fields[1]] == nil { queues[fields[1]] = try await entries(of: fields[1]) }
                if queues[fields[1]]?.contains(id) == false { suspects.append(RedisArgument(id)) }
            }
            for start in stride(from: 0, to: suspects.count, by: Self.jobsInOneScript) {
                let batch: [RedisArgument] = Array(suspects[start...].prefix(Self.jobsInOneScript))
                let reply: RedisReply = try await client.run(
                    JobScripts.findLost, keys: [], arguments: [RedisArgument(keys.prefix)] + batch, idempotent: true)
                lost.ids += (reply.array ?? []).compactMap(\.text).map { JobID(unchecked: $0) }
            }
        }
        return lost
    }

    /// Workers shift the list meanwhile, so some entries can be missing.
    private func entries(of queue: String) async throws(RedisError) -> Set<String> {
        let list: RedisArgument = RedisArgument(keys.queue(QueueName(unchecked: queue)))
        var entries: Set<String> = []
        var start: Int = 0
        while true {
            let range: RedisCommand = RedisCommand(
                "LRANGE", list, RedisArgument(start), RedisArgument(start + Self.page - 1))
            let ids: [String] = (try await client.send(range.idempotent).array ?? []).compactMap(\.text)
            entries.formUnion(ids)
            guard ids.count == Self.page else { return entries }
            start += Self.page
        }
    }
}
