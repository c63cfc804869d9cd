import HoldfastCluster
import HoldfastRedis
import HoldfastRuntime
import Testing

@testable import HoldfastJobs

/// Many jobs at once are copies of the first one, and must be what the script would have made of them.
@Suite(.timeLimit(.minutes(2))) struct EnqueueCopiesTests {
    private func sections(_ jobs: [NewJob]) throws -> [EnqueueSection] {
        let ids = jobs.indices.map { JobID(unchecked: "j\($0)") }
        return try EnqueueSection.divide(zip(jobs, ids), queue: QueueName("q"), trace: Array("{\"a\": 1}".utf8))
    }

    private func copies(_ jobs: [NewJob]) throws -> EnqueueCopies? {
        EnqueueCopies(prefix: "rq", queue: try QueueName("q"), try sections(jobs))
    }

    private func calls(_ count: Int) throws -> [NewJob] { try (0..<count).map { try NewJob("f", $0) } }

    @Test func theSameIsStoredEitherWay() async throws {
        let large = (0..<10_000).map { String($0 * 7919, radix: 36) }.joined()
        var slow = JobOptions(timeout: .seconds(7), resultTTL: .span(.seconds(3)), retry: .init(maximum: 2))
        slow.meta = ["a": 1]
        let jobs = try (0..<50).map { try NewJob("f", $0 % 7 == 3 ? large : "\($0)", options: slow) }
        try await withRedis { redis in
            let script = EnqueueSection.arguments(prefix: "rq", queue: try QueueName("q"), try sections(jobs))
            try await redis.client.run(JobScripts.enqueue, keys: [], arguments: script)
            let expected = try await Keyspace.read(redis.client)
            try await redis.client.send(RedisCommand("FLUSHALL"))
            let copies = try #require(try copies(jobs))
            #expect(EnqueueCopies.succeeded(try await redis.client.send(copies.transaction)))
            #expect(try await Keyspace.read(redis.client).differences(from: expected) == [])
            try await redis.client.send(RedisCommand("FLUSHALL"))
        }
    }

    @Test func onlyWhatDiffersInItsCallsIsCopied() throws {
        let many = try calls(EnqueueCopies.fewest)
        #expect(try copies(many) != nil)
        #expect(try copies(Array(many.dropLast())) == nil)
        #expect(try copies(many + [try NewJob("f", options: [.front])]) == nil)
        #expect(try copies(many + [try NewJob("f", options: [.timeout(.seconds(1))])]) == nil)
        #expect(try copies(many.map { NewJob($0.payload, options: [.delay(.seconds(1))]) }) == nil)
        let large = try NewJob("f", (0..<1000).map { String($0 * 7919, radix: 36) })
        #expect(try copies([large] + many) == nil && copies(many + [large]) != nil)
        let told = try NewJob("f", options: .init(description: String(repeating: "x", count: 1000)))
        #expect(try copies([told] + many) == nil && copies(many + [told]) != nil)
    }

    @Test func theyStandInTheQueueInTheirOrder() async throws {
        try await withRedis { redis in
            let queue = try redis.queue("q")
            let first = try await queue.enqueue("f")
            try await redis.client.send(RedisCommand("CONFIG", "RESETSTAT"))
            let most = EnqueueSection.largestStep
            let ids = try await queue.enqueue(try calls(most))
            #expect(try await queue.waiting(limit: most + 1) == [first] + ids)
            let stats = try await redis.text("INFO", "commandstats") ?? ""
            #expect(stats.contains("cmdstat_copy:calls=\(most - 1),"), "\(stats)")
            let last = try #require(try await queue.fetch(ids[most - 1]))
            #expect(last.description == "f(\(most - 1))")
        }
    }

    @Test func aServerThatForgotTheScriptsGetsThemAgain() async throws {
        try await withRedis { redis in
            try await redis.client.send(RedisCommand("SCRIPT", "FLUSH"))
            let ids = try await redis.queue("q").enqueue(calls(100))
            #expect(try await redis.queue("q").waiting() == ids)
        }
    }

    /// Killed while it reads the copies: that they are there together, or not at all, is the transaction's doing.
    @Test func aServerThatDiesKeepsNoPartOfABatch() async throws {
        try await withRedis { redis in
            let copies = try #require(try copies(calls(Queue.maximumBatch)))
            let producer = Task { try await redis.client.send(copies.transaction) }
            try await redis.withClient { other in
                let list = RedisCommand("CLIENT", "LIST")
                // On a busy machine it may be over before it is seen.
                while try await other.send(list).text?.contains(" cmd=copy ") != true,
                    try await other.send(RedisCommand("DBSIZE")).integer == 0
                { await Task.yield() }
                await redis.server.kill()
            }
            producer.cancel()
            _ = await producer.result
            try await redis.server.restart()
            try await redis.client.ready()
            // With the queue and the set of queues.
            let all = "\(Queue.maximumBatch + 2)"
            let found = try await redis.text("DBSIZE")
            #expect(found == "0" || found == all)
        }
    }

    /// Without a transaction its commands would be executed one by one, and then once more by the script.
    @Test func aUserWhoMayNotBeginTransactionsEnqueuesAllTheSame() async throws {
        try await withRedis { redis in
            try await redis.client.send(
                RedisCommand("ACL", "SETUSER", "limited", "on", ">secret", "~*", "&*", "+@all", "-multi"))
            var configuration = redis.client.configuration
            (configuration.username, configuration.password) = ("limited", "secret")
            let client = RedisClient(configuration, scripts: JobScripts.all)
            let queue = try Queue("q", client: client)
            let ids = try await queue.enqueue(calls(100)) + queue.enqueue(calls(100))
            #expect(try await queue.waiting(limit: 1000) == ids)
            await client.close()
        }
    }

    /// What was executed one by one must not be taken for refused.
    @Test func aRightThatIsWithdrawnLeavesTheOutcomeUnknownOnce() async throws {
        try await withRedis { redis in
            let queue = try redis.queue("q")
            try await queue.enqueue(calls(100))
            try await redis.client.send(RedisCommand("ACL", "SETUSER", "default", "-multi"))
            let error = await #expect(throws: JobsError.self) { try await queue.enqueue(calls(100)) }
            #expect(error?.redis?.outcome == .outcomeUnknown)
            #expect(try await queue.counts().queued == 200)
            try await queue.enqueue(calls(100))
            #expect(try await queue.counts().queued == 300)
        }
    }
}
