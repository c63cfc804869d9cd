import HoldfastCluster
import HoldfastProcess
import HoldfastRedis
import HoldfastRuntime
import JobFaults
import TestTags
import TestWorld
import Testing

@testable import HoldfastJobs

/// A worker in a process of its own is frozen while it waits for a job.
@Suite(.timeLimit(.minutes(5)), .lane(.slow)) struct FrozenIdleWorkerTests {
    private func survivor(_ redis: Fixture) throws -> Worker {
        var handlers = HandlerRegistry()
        Effects(on: redis.client).register(in: &handlers)
        var configuration = WorkerConfiguration()
        configuration.name = "survivor"
        configuration.lease = .seconds(2)
        configuration.maintenanceInterval = .milliseconds(200)
        configuration.crashLimit = 20
        return try Worker(
            queues: [QueueName("q")], client: redis.client, handlers: handlers, configuration: configuration)
    }

    /// The take of an idle worker waits at the server, which does not know that nobody waits for the answer.
    @Test func aJobThatComesToAFrozenIdleWorkerRunsElsewhereAndOnce() async throws {
        try await withRedis { redis in
            let queue = try redis.queue("q")
            let frozen = try await WorkerProcess.start("frozen", on: redis.server.url, lease: .seconds(3))
            try await withThrowingTaskGroup(of: Void.self) { group in
                group.addTask { try await frozen.follow() }
                var ids: [JobID] = []
                repeat {
                    // Its wait had just ended when it was stopped: again.
                    frozen.child.signal(.resume)
                    if let id = ids.last { _ = try await queue.wait(for: id, patience: .seconds(30)) }
                    try await redis.untilBlocked(1)
                    frozen.child.signal(.stop)
                    ids.append(try await queue.enqueue(Effects.function, ids.count))
                } while try await queue.fetch(ids[ids.count - 1])?.status != .started
                let held = ids[ids.count - 1]
                try await withWorker(try survivor(redis)) {
                    _ = try await queue.wait(for: held, patience: .seconds(30))
                }
                frozen.child.signal(.resume)
                await frozen.log.wait { $0.what == .ended && $0.job == held.text }
                frozen.child.signal(.terminate)
                try await group.waitForAll()
                #expect(frozen.outcomes(of: [held.text]) == ["lease lost"])
                #expect(try await Effects(on: redis.client).count(of: ids).allSatisfy { $0.bare == 1 })
            }
        }
    }
}
