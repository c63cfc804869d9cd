import HoldfastRedis
import TestWorld
import Testing

@testable import HoldfastJobs

@Suite(.timeLimit(.minutes(1))) struct CanceledJobTests {
    @Test func aCanceledJobExpiresAsAFailedOneDoes() async throws {
        try await withRedis { redis in
            let queue = try redis.queue("q")
            let brief = try await queue.enqueue("f", options: [.failureTTL(.span(.seconds(1)))])
            let usual = try await queue.enqueue("f")
            for id in [brief, usual] { try await JobAdministration(redis.client).cancel(id) }
            #expect(try await redis.text("TTL", "rq:job:\(usual)").flatMap { Int($0) } ?? 0 > 31_000_000)
            try await eventually {
                try await redis.client.run(JobScripts.repair, keys: [], arguments: ["rq", 10, 5, "", "q"])
                return try await queue.counts().canceled <= 1
            }
            #expect(try await queue.fetch(brief) == nil)
            #expect(try await queue.fetch(usual)?.status == .canceled)
        }
    }

    @Test func cancelingAScheduledJobDoesNotSearchTheQueue() async throws {
        try await withRedis { redis in
            let queue = try redis.queue("q")
            let queued = try await queue.enqueue("f")
            try await JobAdministration(redis.client).cancel(
                try await queue.enqueue("f", options: [.delay(.seconds(600))]))
            #expect(try await redis.text("INFO", "commandstats")?.contains("cmdstat_lrem") == false)
            try await JobAdministration(redis.client).cancel(queued)
            #expect(try await queue.waiting().isEmpty)
        }
    }
}
