import HoldfastRedis

extension JobAdministration {
    /// A limit and how much of it is used.
    package struct LimitUse: Sendable, Hashable {
        package let limit: JobLimit
        /// How many jobs have a place. They wait in their queues, or run.
        package let allowed: Int
        /// How many jobs wait for a place.
        package let waiting: Int
    }

    /// The limits in use, sorted by key. A limit without jobs disappears within seconds.
    /// - Throws: ``JobsError`` with `redis`.
    package func limits() async throws(JobsError) -> [LimitUse] {
        try await partitions.gather { part throws(JobsError) in try await part.limits() }.joined()
            .sorted { $0.limit.key < $1.limit.key }
    }
}

extension JobPartition {
    typealias LimitUse = JobAdministration.LimitUse

    func limits() async throws(JobsError) -> [LimitUse] {
        let (client, prefix) = (client, RedisArgument(keys.prefix))
        return try await JobsError.wrapping { () async throws(RedisError) in
            let names = try await client.members(of: keys.key(.limits)).sorted()
            var uses: [LimitUse] = []
            try await client.inPieces { () throws(RedisError) in
                let some = names.dropFirst(uses.count).prefix(JobAdministration.batch)
                let reply = try await client.run(
                    JobScripts.listLimits, keys: [], arguments: [prefix] + some.map { RedisArgument($0) },
                    idempotent: true)
                uses += (reply.array ?? []).compactMap(Self.use)
                return !some.isEmpty && uses.count < names.count
            }
            return uses
        }
    }

    private static func use(_ reply: RedisReply) -> LimitUse? {
        guard let parts = reply.array, parts.count == 6, let key = parts[0].text, let allowed = parts[4].integer,
            let waiting = parts[5].integer
        else { return nil }
        let names: [JobRecordField: Int] = [.rateInterval: 2, .rateBurst: 3]
        let rate = JobLimit.Rate { name in names[name].flatMap { parts[$0].text } }
        let concurrency = parts[1].text.flatMap { Int($0) } ?? 0
        return LimitUse(
            limit: JobLimit(key, concurrency: concurrency, rate: rate), allowed: Int(allowed), waiting: Int(waiting))
    }
}
