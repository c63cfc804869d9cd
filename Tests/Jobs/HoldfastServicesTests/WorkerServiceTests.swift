import HoldfastJobs
import HoldfastRedis
import HoldfastServices
import RedisFixture
import ServiceLifecycle
import Testing

/// A `ServiceGroup` with a worker that ends in the middle of a job, on a real server.
@Suite(.timeLimit(.minutes(2))) struct WorkerServiceTests {
    private struct Arguments: Decodable, Sendable {}

    private struct Failure: Error {}

    /// Fails when the stream ends.
    private struct FailingService: Service {
        let signal: AsyncStream<Void>

        func run() async throws {
            for await _ in signal {}
            throw Failure()
        }
    }

    /// A group that runs one job at a time, with two jobs in its queue.
    private struct Server {
        let group: ServiceGroup
        let client: RedisClient
        /// The queue of the worker, on another connection than the worker's.
        let queue: Queue
        let jobs: [JobID]
        /// Ends when the first job has begun.
        let begun: AsyncStream<Void>
    }

    private func withServer(
        grace: Duration, fails: Bool = false, job: @escaping @Sendable () async throws -> Void,
        _ body: (Server) async throws -> Void
    ) async throws {
        try await RedisServer.with { redis in
            let (outside, client) = (
                RedisClient(redis.configuration), RedisClient(redis.configuration, scripts: JobScripts.all)
            )
            let queue = try Queue("work", client: outside)
            let jobs = [try await queue.enqueue("work"), try await queue.enqueue("work")]
            let (begun, begin) = AsyncStream.makeStream(of: Void.self)
            var handlers = HandlerRegistry()
            handlers.register("work") { (_: Arguments, _: JobContext) in
                begin.finish()
                try await job()
            }
            var configuration = WorkerConfiguration()
            configuration.concurrency = 1
            (configuration.lease, configuration.grace) = (.seconds(120), grace)
            let worker = try Worker(
                queues: [queue.name], client: client, handlers: handlers, configuration: configuration)
            let services: [any Service] = [RedisClientService(client), worker]
            let group = ServiceGroup(services: services + (fails ? [FailingService(signal: begun)] : []))
            try await body(Server(group: group, client: client, queue: queue, jobs: jobs, begun: begun))
            await client.close()
            await outside.close()
        }
    }

    private func shutDownInTheFirstJob(_ server: Server) async throws {
        try await withThrowingTaskGroup(of: Void.self) { tasks in
            tasks.addTask { try await server.group.run() }
            for await _ in server.begun {}
            await server.group.triggerGracefulShutdown()
            try await tasks.waitForAll()
        }
    }

    @Test func aShutdownLetsTheRunningJobFinish() async throws {
        // The job ends after the shutdown has begun.
        try await withServer(grace: .seconds(60), job: { try await gracefulShutdown() }) { server in
            try await shutDownInTheFirstJob(server)
            #expect(try await server.queue.result(of: server.jobs[0])?.outcome == .successful)
            #expect(try await server.queue.waiting() == [server.jobs[1]])
            await #expect("the client was closed after the worker") {
                try await server.client.send(RedisCommand("PING"))
            } throws: {
                ($0 as? RedisError)?.code == .closed
            }
        }
    }

    @Test func aShutdownGivesBackAJobThatTakesTooLong() async throws {
        try await withServer(grace: .zero, job: { try await Task.sleep(for: .seconds(3600)) }) { server in
            try await shutDownInTheFirstJob(server)
            #expect(try await server.queue.waiting() == server.jobs)
        }
    }

    @Test func aFailureOfAnotherServiceGivesTheJobBack() async throws {
        let job: @Sendable () async throws -> Void = { try await Task.sleep(for: .seconds(3600)) }
        try await withServer(grace: .seconds(60), fails: true, job: job) { server in
            await #expect(throws: Failure.self) { try await server.group.run() }
            let waiting = try await server.queue.waiting()
            #expect(waiting == server.jobs)
        }
    }
}
