package import HoldfastRedis

extension RedisClient {
    /// The partition that has a job. Without such a job, any partition.
    package func partition(
        of job: JobID, _ keys: RQKeys, likely: RedisClient? = nil
    ) async throws(JobsError) -> RedisClient {
        try await JobsError.wrapping { () async throws(RedisError) in
            try await partition(holding: keys.job(job), named: job.text, likely: likely)
        }
    }

    /// The partition that has the limits and unique keys of these jobs. Nil if they have none.
    /// - Throws: ``JobsError`` with `invalid` if these keys could be in different partitions. The refusal does not
    ///   depend on their hashes, so a program does not work by luck.
    func partition(owning jobs: [JobOptions]) async throws(JobsError) -> RedisClient? {
        let keys: [String] = jobs.flatMap { [$0.limit?.key, $0.unique?.text].compactMap(\.self) }
        guard isPartitioned, let first = keys.first else { return nil }
        let name: String = JobOptions.partitionName(of: first)
        if let other = keys.first(where: { JobOptions.partitionName(of: $0) != name }) {
            throw JobsError(
                .invalid,
                "the keys \(first) and \(other) may be in different partitions, so one call cannot use both: give them "
                    + "one tag, as in {acme}:mail and {acme}:order-7\(jobs.count > 1 ? ", or enqueue one by one" : "")")
        }
        return try await JobsError.wrapping { () async throws(RedisError) in try await partition(owning: name) }
    }
}

extension JobOptions {
    /// The part of a limit's key or of a unique key that chooses its partition: its first `{tag}`, or else all of it.
    static func partitionName(of key: String) -> String {
        let tag: Substring.UTF8View = key.utf8.drop { $0 != UInt8(ascii: "{") }.dropFirst()
        guard let end = tag.firstIndex(of: UInt8(ascii: "}")), end > tag.startIndex else { return key }
        return String(decoding: tag[..<end], as: UTF8.self)
    }
}
