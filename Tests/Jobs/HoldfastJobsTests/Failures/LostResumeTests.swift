import HoldfastRedis
import LockFaults
import TestWorld
import Testing

@testable import HoldfastJobs

@Suite(.timeLimit(.minutes(1))) struct LostResumeTests {
    @Test func aResumeWhoseReplyIsLostSaysThatTheQueueWasPaused() async throws {
        try await withRedis { redis in
            let queue = try QueueName("q")
            try await JobAdministration(redis.client).pause(queue)
            try await redis.withFaultyClient { client, link in
                _ = try await redis.text("CLIENT", "PAUSE", 60_000, "WRITE")
                async let wasPaused = JobAdministration(client).resume(queue)
                try await redis.untilBlocked(1)
                link.hold(replies: true)
                _ = try await redis.text("CLIENT", "UNPAUSE")
                try await redis.eventually("EXISTS", RedisArgument(redis.keys.paused(queue)), is: "0")
                link.cut()
                try await eventually { link.isIdle }
                link.heal()
                #expect(try await wasPaused)
            }
        }
    }
}
