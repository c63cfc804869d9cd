import HoldfastRedis
import HoldfastRuntime
import Logging
import Patience
import RedisFixture
import Synchronization
import TestWorld
import Testing

@testable import HoldfastJobs

/// What an idle worker asks of the server.
@Suite(.timeLimit(.minutes(1))) struct IdleTests {
    /// Nothing but its waits disturbs it.
    private func worker(
        _ client: RedisClient, _ handlers: HandlerRegistry = HandlerRegistry(), queues: [String] = ["q"],
        observe: @escaping @Sendable (WorkerEvent) -> Void = { _ in }
    ) throws -> Worker {
        var configuration = WorkerConfiguration.patient
        configuration.maintenanceInterval = .seconds(60)
        return try Worker(
            queues: queues.map { try QueueName($0) }, client: client, handlers: handlers,
            configuration: configuration, observe: observe)
    }

    /// How often the server was asked to wait for an entry.
    private func waits(_ redis: Fixture) async throws -> Int {
        let stats = try await redis.text("INFO", "commandstats") ?? ""
        let line = stats.split(whereSeparator: \.isNewline).first { $0.hasPrefix("cmdstat_blmove:calls=") }
        return line?.split(separator: "=")[1].split(separator: ",").first.flatMap { Int($0) } ?? 0
    }

    /// Its heartbeat or its maintenance may come between once, but not each time.
    @Test func aJobComesWithoutARoundTrip() async throws {
        try await withRedis { redis in
            try await redis.withClient { client in
                let asked = Mutex(0)
                var handlers = HandlerRegistry()
                handlers.register("f") { (_: NoArguments, _) in
                    asked.withLock { $0 = client.writeCounters.batches }
                }
                try await withWorker(try worker(client, handlers)) {
                    let queue = try redis.queue("q")
                    var trips: [Int] = []
                    while trips.count < 20, !trips.contains(0) {
                        try await redis.untilBlocked(1)
                        let before = client.writeCounters.batches
                        _ = try await queue.wait(for: try await queue.enqueue("f"), patience: .seconds(30))
                        trips.append(asked.withLock { $0 } - before)
                    }
                    #expect(trips.contains(0), "\(trips)")
                }
            }
        }
    }

    /// An entry that it may not take is there each time that it looks.
    @Test func itDoesNotComeBackToAQueueThatIsPaused() async throws {
        try await withRedis { redis in
            let queue = try redis.queue("q")
            try await withWorker(try worker(redis.client)) {
                try await redis.untilBlocked(1)
                try await JobAdministration(redis.client).pause(queue.name)
                try await queue.enqueue("f")
                try await redis.client.send(RedisCommand("CONFIG", "RESETSTAT"))
                try await redis.untilBlocked(0)
                // Time enough to ask many times.
                for _ in 0..<200 { try await redis.client.send(RedisCommand("PING")) }
                let waits = try await waits(redis)
                // One wait may have been on its way.
                #expect(waits <= 1)
                #expect(try await queue.counts().queued == 1)
            }
        }
    }

    /// Each wait ends at once there. Only the loop makes pauses, so none may come without it.
    @Test func queuesThatCannotBeUsedDoNotWakeEachOther() async throws {
        let clock = ManualClock(isRunning: true)
        try await withRedis(runtime: clock) { redis in
            let names = ["q", "other"]
            for name in names {
                try await redis.queue(name).enqueue("f")
                try await redis.client.send(RedisCommand("SET", RedisArgument("rq:finished:\(name)"), "something else"))
            }
            // More than it takes until the queues count as empty.
            let troubles = 16
            let (seen, stands) = (Counter(), Gate())
            let worker = try worker(redis.client, queues: names) { event in
                guard case .troubled = event, seen.increment() == troubles else { return }
                // The loop's pause lasts until the waits are counted.
                clock.pause()
                stands.open()
            }
            try await withWorker(worker) {
                defer { clock.resume() }
                try await stands.pass()
                let waits = try await waits(redis)
                #expect(waits <= 2 * troubles)
            }
            try await redis.client.send(RedisCommand("FLUSHALL"))
        }
    }

    /// Else its last job might come by the wait, while the loop sees the queues empty and ends.
    @Test func aWorkerThatEndsWithItsQueuesDoesNotWait() async throws {
        try await withRedis { redis in
            var configuration = WorkerConfiguration()
            let queues = [try QueueName("q")]
            for (burst, count) in [(false, 1), (true, 0)] {
                configuration.burst = burst
                let worker = try Worker(
                    queues: queues, client: redis.client, handlers: HandlerRegistry(), configuration: configuration)
                #expect(worker.watchedQueues.count == count)
            }
        }
    }

    /// It may have become busy by another queue since it asked.
    @Test func aTakeThatWaitsBringsNoMoreThanFits() async throws {
        try await withRedis { redis in
            let ids = try await redis.queue("q").enqueue((0..<4).map { _ in try NewJob("f") })
            func take(total: Int) async throws -> (jobs: [JobID], isCut: Bool) {
                let call = redis.takeRequest(4, ["q"], total: total)
                let reply = try #require(TakeReply(try await redis.ask(call), to: call, at: redis.client.runtime.now))
                return (reply.executions.map(\.job), reply.isCut)
            }
            #expect(try await take(total: 1) == ([ids[0]], true))
            #expect(try await take(total: 1) == ([], true), "the queue is not empty")
            #expect(try await take(total: 3) == ([ids[1], ids[2]], true))
            #expect(try await take(total: 9) == ([ids[3]], false))
        }
    }
}
