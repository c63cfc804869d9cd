import HoldfastRedis
import TestWorld
import Testing

@testable import HoldfastJobs

@Suite(.timeLimit(.minutes(2))) struct SuspectTests {
    /// The worker dies with all that it has taken, if the deadly job is among that.
    @Test(arguments: [true, false]) func oneDeadlyJobAmongFiftyFailsAlone(isProtected: Bool) async throws {
        try await withRedis { redis in
            let queue = try redis.queue("q")
            var ids: [JobID] = []
            for _ in 0..<50 { ids.append(try await queue.enqueue("f")) }
            while case let taken = try await redis.take(50, from: "q", lease: .zero), !taken.isEmpty {
                guard taken.contains(where: { $0.job == ids[7] }) else {
                    for job in taken { #expect(try await redis.finish(job, value: "1") == "finished") }
                    continue
                }
                _ = try await redis.repair("q")
                for id in ids where !isProtected {
                    try await redis.client.send(RedisCommand("HDEL", RedisArgument("rq:job:\(id)"), "hf_suspect"))
                }
            }
            let counts = try await queue.counts()
            #expect([counts.finished, counts.failed] == (isProtected ? [49, 1] : [0, 50]))
            #expect(try await queue.fetch(ids[7])?.status == .failed)
        }
    }

    @Test func suspectsWithALimitAreKeptApartAndLoseNoPlace() async throws {
        try await withRedis { redis in
            let queue = try redis.queue("q")
            var options = JobOptions()
            options.limit = JobLimit("mail", concurrency: 2)
            for _ in 0..<2 { _ = try await queue.enqueue("f", options: options) }
            for _ in 0..<2 {
                #expect(try await redis.take(2, from: "q", lease: .zero).count == 2)
                _ = try await redis.repair("q")
            }
            let taken = try await redis.take(2, from: "q", lease: .seconds(60))
            #expect(taken.count == 1)
            for job in taken { #expect(try await redis.finish(job, value: "1") == "finished") }
            try await eventually { try await redis.promote("q") == 1 }
            #expect(try await redis.take(2, from: "q", lease: .seconds(60)).count == 1)
        }
    }
}
