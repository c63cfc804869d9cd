package import HoldfastJobs
import HoldfastProcess
package import HoldfastRedis
import HoldfastRuntime
import Synchronization

// With results, the server is the limit. Without them, round trips are: a worker makes one at a time, for at most 512
// jobs, so several workers are faster. A second round trip in flight would drain a full queue about a seventh faster.
// It does not raise the capacity, because there the store's CPU is full, so a worker keeps the simpler rule.

/// Measures a job queue: jobs are enqueued one by one and in bulk, then run, and finally picked up by an idle worker.
package struct JobLoad: Sendable {
    /// The number of jobs to run.
    package var jobs: Int
    /// The number of workers in this process. Each has its own connection.
    package var workers = 1
    /// The number of jobs that each worker runs at the same time.
    package var concurrency = 32
    /// The size of the text in each job in bytes.
    package var payload = 64
    /// Whether results are kept for 500 s as in RQ. If false, jobs leave nothing behind, as in queues without results.
    package var keepsResults = true
    /// The number of jobs for an idle worker to pick up.
    package var pickups = 200
    /// The interval between those jobs.
    package var pickupInterval: Duration = .milliseconds(10)

    package init(jobs: Int) { self.jobs = jobs }

    /// The number of callers that enqueue one job per call, and the number of those that enqueue ``bulk`` jobs per
    /// call.
    package static let producers = 16
    package static let bulkProducers = 2
    package static let bulk = 1000
    /// The prefix of all keys, so that the server's own queues are not affected.
    package static let keys: RQKeys = {
        do { return try RQKeys(prefix: "holdfast-bench") } catch { preconditionFailure("\(error)") }
    }()

    private static let function = "bench.nothing"

    /// Runs the load, and removes its keys before and after.
    ///
    /// - Parameter connect: Creates a client that knows ``JobScripts/all``. The load closes it.
    /// - Throws: `JobsError` or `RedisError`, ``JobLoadError`` when jobs are missing at the end, `CancellationError`.
    package func run(connect: @escaping @Sendable () throws -> RedisClient) async throws -> JobFigures {
        let client = try connect()
        var figures = try await Self.withOwnKeys([client]) { try await measure(client, connect) }
        figures.pickup = try await pickUp(connect)
        return figures
    }

    /// Connects the clients and closes them afterwards. The benchmark's keys are removed before and after `body`.
    static func withOwnKeys<Value>(_ clients: [RedisClient], _ body: () async throws -> Value) async throws -> Value {
        try await closing(clients) {
            for client in clients { try await client.ready() }
            try await clients[0].deleteKeys(prefix: keys.prefix + ":")
            return try await clients[0].removingKeys(of: keys, after: body)
        }
    }

    private func measure(
        _ client: RedisClient, _ connect: @escaping @Sendable () throws -> RedisClient
    ) async throws -> JobFigures {
        var figures = JobFigures(jobs: jobs)
        let queue = Queue(try QueueName("bench"), client: client, keys: Self.keys)
        let single = max(1, min(jobs / 10, 20_000))
        let progress = ProgressLog(client.runtime)
        figures.enqueue = try await enqueue(single, from: 0, callers: Self.producers, batch: 1, queue, progress)
        if jobs > single {
            figures.bulk = try await enqueue(
                jobs - single, from: single, callers: Self.bulkProducers, batch: Self.bulk, queue, progress)
        }
        try await drain(queue, connect, progress, &figures)
        figures.outage = progress.longestOutage()
        return figures
    }

    // MARK: - Enqueueing

    var options: JobOptions { JobOptions(resultTTL: keepsResults ? nil : .span(.zero)) }

    private func enqueue(
        _ count: Int, from first: Int, callers: Int, batch: Int, _ queue: Queue, _ progress: ProgressLog
    ) async throws -> Throughput {
        let text = String(repeating: "x", count: payload)
        let options = options
        let next = Shared(0)
        let runtime = queue.client.runtime
        let start = runtime.now
        try await withThrowingTaskGroup(of: Void.self) { group in
            for _ in 0..<callers {
                group.addTask {
                    while true {
                        let begin = next.value.withLock { next in
                            defer { next += batch }
                            return next
                        }
                        guard begin < count else { return }
                        let numbers = first + begin..<first + min(begin + batch, count)
                        try await queue.enqueue(
                            try numbers.map { try NewJob(Self.function, $0, text, options: options) })
                        progress.advance()
                    }
                }
            }
            try await group.waitForAll()
        }
        return Throughput(operations: count, elapsed: start.duration(to: runtime.now))
    }

    // MARK: - Draining

    private struct Call: Decodable {
        var number: Int
        var text: String
    }

    private func drain(
        _ queue: Queue, _ connect: @escaping @Sendable () throws -> RedisClient, _ progress: ProgressLog,
        _ figures: inout JobFigures
    ) async throws {
        var handlers = HandlerRegistry()
        handlers.register(Self.function) { (_: Call, _: JobContext) in progress.advance() }
        let clients = try (0..<workers).map { _ in try connect() }
        let crew = try clients.map { client in try worker(queue.name, client, handlers) { $0.burst = true } }
        let runtime = queue.client.runtime
        let peak = Shared(0)
        @Sendable func watchMemory() async {
            while (try? await runtime.sleep(for: .milliseconds(20))) != nil {
                peak.value.withLock { $0 = max($0, ProcessMemory.resident) }
            }
        }
        try await closing(clients) {
            for client in clients { try await client.ready() }
            async let _: Void = watchMemory()
            let server = try await ServerMeters(queue.client)
            let flushes = clients.map(\.writeCounters.batches).reduce(0, +)
            let cpu = ProcessTime.used
            let start = runtime.now
            try await withThrowingDiscardingTaskGroup { group in
                for worker in crew { group.addTask { try await worker.run() } }
            }
            figures.drain = Throughput(operations: jobs, elapsed: start.duration(to: runtime.now))
            figures.cpu = ProcessTime.used - cpu
            figures.roundTrips = clients.map(\.writeCounters.batches).reduce(0, +) - flushes
            if let server { figures.server = try await ServerMeters(queue.client).map { $0 - server } }
            figures.resident = max(peak.value.withLock { $0 }, ProcessMemory.resident)
        }
        let finished = crew.map(\.counters.finished).reduce(0, +)
        guard finished == jobs else { throw JobLoadError(expected: jobs, finished: finished) }
    }

    func worker(
        _ queue: QueueName, _ client: RedisClient, _ handlers: HandlerRegistry,
        _ configure: (inout WorkerConfiguration) -> Void
    ) throws -> Worker {
        try Worker.measured(queue, client, handlers, keys: Self.keys) { configuration in
            configuration.concurrency = concurrency
            configure(&configuration)
        }
    }

    /// Empty jobs arrive at an idle worker.
    private func pickUp(_ connect: @Sendable () throws -> RedisClient) async throws -> Latencies {
        var idle = JobLoad(jobs: pickups)
        idle.concurrency = concurrency
        idle.payload = 0
        var stream = JobStream(idle, rate: Int(.seconds(1) / pickupInterval), for: pickupInterval * pickups)
        stream.dropsBacklog = false
        // The worker needs a moment to begin its wait.
        let figures = try await stream.run(connect: connect) { LiveRuntime().now.advanced(by: .milliseconds(100)) }
        guard figures.ran == figures.due else { throw JobLoadError(expected: figures.due, finished: figures.ran) }
        return figures.pickup
    }
}

/// Some jobs did not finish.
package struct JobLoadError: Error, CustomStringConvertible {
    package var expected: Int
    package var finished: Int

    package var description: String {
        "only \(finished) of \(expected) jobs finished: another worker may serve this prefix, or the server is full"
    }
}
