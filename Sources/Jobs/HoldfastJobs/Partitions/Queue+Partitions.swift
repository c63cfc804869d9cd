import HoldfastRedis
import HoldfastRuntime

/// A queue on a cluster with several partitions: each partition has a part of its jobs.
extension Queue {
    var partitions: Partitions<QueuePartition> { QueuePartition.all(of: self) }

    /// The part in the partition that has a job.
    func holding(_ id: JobID) async throws(JobsError) -> QueuePartition {
        partitions[try await client.partition(of: id, keys)]
    }

    /// Enqueues jobs in one partition, which keeps their order and makes the call atomic.
    func place(_ jobs: [NewJob], preferring preferred: RedisClient?) async throws(JobsError) -> [JobID] {
        var finished: [JobID: RedisClient] = [:]
        var required: RedisClient? = try await requiredPartition(of: jobs, finished: &finished)
        let named: [JobID] = jobs.compactMap(\.options.id)
        let hashed: String? = jobs.lazy.compactMap(\.options.group).first?.text ?? named.first?.text
        let fixed: RedisClient? = required ?? preferred ?? hashed.map(client.partition(hashing:))
        let usual: RedisClient = if let fixed { fixed } else { await client.availablePartition() }
        // The id of a tool's job derives from that of its run, which is unique. So the run needs no other shard.
        if named.isEmpty || required == nil && preferred != nil {
            return try await write(jobs, to: usual, reservation: nil, finished: finished)
        }
        let reservation: IDReservation = IDReservation(.job, ids: named.map(\.text), keys: keys, store: client)
        while true {
            let target: RedisClient = required ?? usual
            let outcome: IDReservation.Outcome<[JobID]> = try await reservation.create(
                in: target, wrap: JobsError.init, redis: \.redis
            ) { [finished] token throws(JobsError) in
                try await write(jobs, to: target, reservation: token, finished: finished)
            }
            switch outcome {
            case .created(let ids): return ids
            case .taken(let records):
                // A job that is enqueued again goes where its record, its token and its dependents are.
                guard required == nil, records.allSatisfy({ $0.partition === records[0].partition }) else {
                    throw try await refusal(of: records, isOnce: jobs.contains(where: \.options.keepsEndedID))
                }
                required = records[0].partition
            }
        }
    }

    private func write(
        _ jobs: [NewJob], to partition: RedisClient, reservation: String?, finished: [JobID: RedisClient]
    ) async throws(JobsError) -> [JobID] {
        var jobs: [NewJob] = jobs
        for index in jobs.indices where jobs[index].options.id != nil { jobs[index].options.reservation = reservation }
        for index in jobs.indices {
            let elsewhere = jobs[index].options.dependencies.filter { (finished[$0] ?? partition) !== partition }
            jobs[index].options.looseDependencies.formUnion(elsewhere)
        }
        let ids: [JobID] = jobs.map { job in
            job.options.id ?? JobID(unchecked: client.id(in: partition) { JobID.fresh(client.runtime).text })
        }
        return try await partitions[partition].write(jobs, ids: ids)
    }

    /// The partition that the jobs' limits, unique keys and dependencies need. Nil if any will do.
    /// - Parameter finished: Gets the partition of each dependency that has finished.
    private func requiredPartition(of jobs: [NewJob], finished: inout [JobID: RedisClient]) async throws(JobsError)
        -> RedisClient?
    {
        var required: RedisClient? = try await client.partition(owning: jobs.map(\.options))
        let advice: String =
            required == nil
            ? "than another job that it waits for: enqueue these jobs in one call, or in one group"
            : "than its limit or unique key: give that job a key with the same {tag}, or leave the key out"
        let own: Set<JobID> = Set(jobs.compactMap(\.options.id))
        let awaited: [String] = Set(jobs.flatMap(\.options.dependencies)).subtracting(own).map(\.text).sorted()
        guard !awaited.isEmpty else { return required }
        let statuses: [[JobStatus?]] = try await client.partitions.concurrentMap { partition throws(JobsError) in
            try await JobsError.wrapping { () async throws(RedisError) in
                try await partition.statuses(of: awaited, keys.on(partition))
            }
        }
        for (partition, found) in zip(client.partitions, statuses) {
            for (id, status) in zip(awaited, found) where status == .finished {
                finished[JobID(unchecked: id)] = partition
            }
            // A job that has finished holds nothing up, wherever it is.
            guard let index = found.firstIndex(where: { $0 != nil && $0 != .finished }) else { continue }
            guard required == nil || required === partition else {
                throw JobsError(
                    .invalid, "a job cannot wait for \(awaited[index]), which is in another partition \(advice)")
            }
            required = partition
        }
        return required
    }

    private func refusal(
        of records: [(id: String, partition: RedisClient)], isOnce: Bool
    ) async throws(JobsError) -> JobsError {
        var live: [JobID] = []
        for (id, partition) in records {
            let status: JobStatus? = try await JobsError.wrapping { () async throws(RedisError) in
                try await partition.statuses(of: [id], keys.on(partition)).first ?? nil
            }
            if isOnce || status?.isFinal == false { live.append(JobID(unchecked: id)) }
        }
        guard live.isEmpty else { return Self.alreadyLive(live) }
        return JobsError(
            .invalid,
            "the id \(records[0].id) belongs to an ended job in another partition than this call needs: delete that "
                + "job, use another id, or enqueue it alone with its former limit and unique key")
    }
}
