import HoldfastRedis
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
}
