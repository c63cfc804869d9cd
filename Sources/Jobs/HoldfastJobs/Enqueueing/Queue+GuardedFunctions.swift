import HoldfastRedis

/// The store lists the functions that stand behind an approval. Outside callers may not enqueue them.
extension Queue {
    /// Asks the store about the functions that the enqueue script cannot check. A cluster has the list only in its
    /// first partition, and the script checks only one job.
    /// - Returns: the jobs, without ``JobOptions/functionToCheck`` if it has been checked here.
    func checkFunctionsAhead(of jobs: [NewJob]) async throws(JobsError) -> [NewJob] {
        guard client.isPartitioned || jobs.count > 1 else { return jobs }
        var jobs: [NewJob] = jobs
        for index in jobs.indices {
            guard let function = jobs[index].options.functionToCheck else { continue }
            let question: RedisCommand = RedisCommand("SISMEMBER", RedisArgument(keys.guarded), RedisArgument(function))
            if try await partitions.first.send(question.idempotent).integer == 1 { throw .guarded(function) }
            jobs[index].options.functionToCheck = nil
        }
        return jobs
    }
}

extension RQKeys {
    /// Holdfast's own: the set of the functions that stand behind an approval.
    package var guarded: String { key(.guarded) }
}

extension JobsError {
    package static func guarded(_ function: String) -> JobsError {
        JobsError(
            .forbidden,
            "the function \(function) stands behind an approval: start its agent, or the server with --allow-function")
    }
}
