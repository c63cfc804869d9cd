import HoldfastRedis
import Testing

@testable import HoldfastJobs

@Suite("The store's format", .timeLimit(.minutes(1))) struct StoreFormatTests {
    private static let current = String(StoredFormat.current)

    private func enqueue(_ redis: Fixture) async throws {
        try await redis.withClient { _ = try await Queue("q", client: $0).enqueue("f") }
    }

    private func register(_ name: String, _ fields: [RedisArgument], _ redis: Fixture) async throws {
        let key = RedisArgument("rq:worker:\(name)")
        try await redis.client.send(RedisCommand("HSET", arguments: [key] + fields))
        try await redis.client.send(RedisCommand("SADD", "rq:workers", key))
    }

    @Test func theFirstWriteMigratesAndAReadDoesNot() async throws {
        try await withRedis { redis in
            _ = try await JobsOverview.read(redis.client)
            try await StoreFormat(redis.client, redis.keys).check()
            #expect(try await redis.text("DBSIZE") == "0")
            try await enqueue(redis)
            #expect(try await redis.text("GET", "rq:hf:format") == Self.current)
        }
    }

    @Test func aLaterFormatStopsAlsoAClientThatRuns() async throws {
        try await withRedis { redis in
            let queue = try redis.queue("q")
            try await queue.enqueue("f")
            try await redis.client.send(RedisCommand("INCR", "rq:hf:format"))
            let refusal = await #expect(throws: JobsError.self) { try await queue.enqueue("f") }
            #expect("\(try #require(refusal))".contains("the format \(StoredFormat.current + 1)"))
            await #expect(throws: RedisError.self) { try await redis.take(from: "q", lease: .seconds(60)) }
            #expect(try await redis.text("LLEN", "rq:queue:q") == "1")
            await #expect(throws: RedisError.self) { try await RQKeys(prefix: "rq").checkStore(of: redis.client) }
        }
    }

    @Test(arguments: [false, true]) func onlyLivingWorkersOfAnEarlierReleaseStopIt(isMigrated: Bool) async throws {
        try await withRedis { redis in
            if isMigrated { try await enqueue(redis) }
            try await register("python", ["version", "2.6.0"], redis)
            try await register("dead", ["version", "holdfast", "hf_until", 1], redis)
            try await register("new", ["hf_until", 99_999_999_999, "hf_format", RedisArgument(Self.current)], redis)
            try await register("old", ["version", "holdfast", "hf_until", 99_999_999_999], redis)
            let refusal = await #expect(throws: JobsError.self) { try await enqueue(redis) }
            #expect("\(try #require(refusal))".contains("still use the store (old)"))
            #expect(try await redis.text("EXISTS", "rq:hf:format", "rq:queue:q") == (isMigrated ? "2" : "0"))
            try await redis.client.send(RedisCommand("DEL", "rq:worker:old"))
            try await enqueue(redis)
            try await redis.client.send(
                RedisCommand("DEL", "rq:workers", "rq:worker:python", "rq:worker:dead", "rq:worker:new"))
        }
    }

    @Test func aPausedCronEntryLosesItsTime() async throws {
        try await withRedis { redis in
            try await redis.client.send(RedisCommand("ZADD", "rq:hf:cron:next", 1, "paused", 1, "active"))
            try await redis.client.send(RedisCommand("SADD", "rq:hf:cron:paused", "paused"))
            try await StoreFormat(redis.client, redis.keys).migrate()
            let names = try await redis.client.send(RedisCommand("ZRANGE", "rq:hf:cron:next", 0, -1)).array
            #expect(names?.map(\.text) == ["active"])
            try await redis.client.send(RedisCommand("DEL", "rq:hf:cron:next", "rq:hf:cron:paused"))
        }
    }
}
