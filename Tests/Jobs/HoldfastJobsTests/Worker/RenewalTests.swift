import HoldfastRedis
import HoldfastRuntime
import Patience
import TestWorld
import Testing

@testable import HoldfastJobs

@Suite(.timeLimit(.minutes(1))) struct RenewalTests {
    @Test func longJobsKeepTheirLease() async throws {
        let (steps, clock) = (Log<String>(), ManualClock(isRunning: true))
        var handlers = HandlerRegistry()
        handlers.register("long") { (_: NoArguments, context) in
            await steps.wait(for: "read")
            // Until the lease was renewed three times, which is longer than it lasts by itself.
            for _ in 0..<3 {
                let renewed = clock.now.advanced(by: .seconds(50 + 120))
                clock.advance(by: .seconds(50))
                try await eventually { context.leaseDeadline >= renewed }
            }
            steps.add("renewed")
            await steps.wait(for: "read again")
            return context.attempt
        }
        let registry = handlers
        try await withRedis(runtime: clock) { redis in
            let queue = try redis.queue("q")
            var configuration = WorkerConfiguration.patient
            (configuration.lease, configuration.maintenanceInterval) = (.seconds(120), .milliseconds(100))
            let worker = try Worker(
                queues: [queue.name], client: redis.client, handlers: registry, configuration: configuration)
            try await withWorker(worker) {
                func leaseAtServer() async throws -> Double? {
                    let reply = try await redis.client.send(RedisCommand("ZRANGE", "rq:lease:q", 0, 0, "WITHSCORES"))
                    return reply.array?.last?.text.flatMap(Double.init)
                }
                let id = try await queue.enqueue("long", options: .init(timeout: nil))
                try await eventually { try await leaseAtServer() != nil }
                let first = try #require(try await leaseAtServer())
                steps.add("read")
                await steps.wait(for: "renewed")
                #expect(try #require(try await leaseAtServer()) > first)
                steps.add("read again")
                #expect(try await queue.wait(for: id, patience: .seconds(30)).value(as: Int.self) == 1)
            }
            #expect(worker.counters.recovered == 0 && worker.counters.leasesLost == 0)
        }
    }
}
