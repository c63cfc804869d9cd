import HoldfastJobs
import HoldfastRedis
import HoldfastRuntime

/// The ids that callers have given to runs. Their digests outlive the records, so that a late repetition of a request
/// starts no second run.
enum UsedIDs {
    private static let page = 1000

    /// Lua: the digest of the id in this expression.
    static func digest(_ id: String) -> String { "string.sub(redis.sha1hex(\(id)), 1, 20)" }

    static let forget = RedisScript(
        ofRuns: "agent.forgetID", parameters: "id",
        contract: """
            Lets an id be used again, as soon as it has no record.

            - ARGV: prefix; id.
            - Returns: 1, or 0 if the id was not known.
            """,
        Lua.basics.source + "return call('ZREM', $runKey.ids, \(digest("$arg.id")))")

    static let forgetOld = RedisScript(
        ofRuns: "agent.forgetOldIDs", parameters: "age",
        contract: """
            Does the same for some of the ids that were used longer ago than this.

            - ARGV: prefix; the age in seconds.
            - Returns: how many it has forgotten.
            """,
        Lua.basics.source + """
            local old = call('ZRANGEBYSCORE', $runKey.ids, '-inf', int(SEC - $arg.age), 'LIMIT', 0, \(page))
            return old[1] and call('ZREM', $runKey.ids, unpack(old)) or 0
            """)
}

extension AgentRuns {
    /// - Returns: Whether the id was known.
    package func forget(id: String) async throws(RunError) -> Bool {
        try await store.partitions.concurrentMap { part throws(RunError) in
            try await part.call(UsedIDs.forget, [RedisArgument(id)]).integer
        }.contains(1)
    }

    /// - Returns: How many ids it has forgotten.
    package func forgetIDs(olderThan age: Duration) async throws(RunError) -> Int64 {
        try await store.partitions.concurrentMap { part throws(RunError) in
            var total: Int64 = 0
            let arguments = [RedisArgument(age.components.seconds)]
            while let count = try await part.call(UsedIDs.forgetOld, arguments).integer, count > 0 { total += count }
            return total
        }.reduce(0, +)
    }
}

extension RunRequest {
    /// False if Holdfast has derived the run's id: from a call, a page's message, a schedule's time or an effect.
    var hasCallersID: Bool { !isUnnamed && inherited == nil && kind?.isOfPage != true && due == nil && !isInternal }
}
