import HoldfastCluster
import HoldfastRedis
import HoldfastRuntime
import TestWorld
import Testing

@testable import HoldfastJobs

@Suite(.timeLimit(.minutes(2))) struct ServerChangeTests {
    @Test func aLeaseThatEndedWhileTheServerWasAwayIsNoCrash() async throws {
        try await withRedis { redis in
            var configuration = WorkerConfiguration()
            configuration.lease = .seconds(3600)
            let bystander = try Worker(
                queues: [QueueName("q")], client: redis.client, handlers: HandlerRegistry(),
                configuration: configuration)
            await bystander.maintainOnce()
            try await redis.queue("q").enqueue("f")
            let execution = try #require(try await redis.take(from: "q", lease: .milliseconds(1)).first)
            try await redis.server.restart()
            try await redis.eventually("PING", is: "PONG")
            await bystander.maintainOnce()
            #expect(try await redis.finish(execution, value: "1") == "finished")
        }
    }

    @Test func repairsGoOnOneLeaseAfterTheChange() {
        var pause = RepairPause()
        let allowed = [("a", Int64(0)), ("a", 1), ("b", 2), ("b", 6), ("b", 7)].map { server, second in
            pause.allowsRepair(on: server, lease: .seconds(5), now: Instant(nanoseconds: second * 1_000_000_000))
        }
        #expect(allowed == [true, true, false, false, true])
    }
}
