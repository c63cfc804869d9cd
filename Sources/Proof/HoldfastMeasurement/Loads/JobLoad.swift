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
    private static let pickupFunction = "bench.pickup"

    /// Runs the load, and removes its keys before and after.
    ///
    /// - Parameter connect: Creates a client that knows ``JobScripts/all``. The load closes it.
    /// - Throws: `JobsError` or `RedisError`, ``JobLoadError`` when jobs are missing at the end, `CancellationError`.
    package func run(connect: @escaping @Sendable () throws -> RedisClient) async throws -> JobFigures {
        let client = try connect()
        return try await Self.withOwnKeys([client]) { try await measure(client, connect) }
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
        figures.pickup = try await pickUp(queue, connect)
        return figures
    }

    // MARK: - Enqueueing

    var options: JobOptions { JobOptions(resultTTL: keepsResults ? nil : .span(.zero)) }

    private func enqueue(
        _ count: Int, from first: Int, callers: Int, batch: Int, _ queue: Queue, _ progress: ProgressLog
    ) async throws -> Throughput {
        let text = String(repeating: "x", count: payload)
        let options = options
        let shared = Shared()
        let runtime = queue.client.runtime
        let start = runtime.now
        try await withThrowingTaskGroup(of: Void.self) { group in
            for _ in 0..<callers {
                group.addTask {
                    while true {
                        let begin = shared.next.add(batch, ordering: .relaxed).oldValue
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
        let crew = try (0..<workers).map { _ in
            let client = try connect()
            return (client, try worker(queue.name, client, handlers) { $0.burst = true })
        }
        let runtime = queue.client.runtime
        for (client, _) in crew { try await client.ready() }
        let shared = Shared()
        let watch = runtime.own {
            while !Task.isCancelled {
                shared.peak.max(ProcessMemory.resident, ordering: .relaxed)
                try? await runtime.sleep(for: .milliseconds(20))
            }
        }
        let server = try await ServerMeters(queue.client)
        let flushes = crew.reduce(0) { $0 + $1.0.writeCounters.batches }
        let cpu = ProcessTime.used
        let start = runtime.now
        let outcome: Result<Void, any Error>
        do {
            try await withThrowingTaskGroup(of: Void.self) { group in
                for (_, worker) in crew { group.addTask { try await worker.run() } }
                try await group.waitForAll()
            }
            outcome = .success(())
        } catch { outcome = .failure(error) }
        figures.drain = Throughput(operations: jobs, elapsed: start.duration(to: runtime.now))
        figures.cpu = ProcessTime.used - cpu
        figures.roundTrips = crew.reduce(0) { $0 + $1.0.writeCounters.batches } - flushes
        if let server { figures.server = try await ServerMeters(queue.client).map { $0 - server } }
        await watch.end()
        figures.resident = max(shared.peak.load(ordering: .relaxed), ProcessMemory.resident)
        for (client, _) in crew { await client.close() }
        try outcome.get()
        let finished = crew.reduce(0) { $0 + $1.1.counters.finished }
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

    // MARK: - Picking up

    /// An open loop: each job is due at a moment of its own, whether or not the one before was picked up, and its span
    /// counts from that moment to its handler's first step.
    private func pickUp(
        _ queue: Queue, _ connect: @escaping @Sendable () throws -> RedisClient
    ) async throws -> Latencies {
        let shared = Shared()
        var handlers = HandlerRegistry()
        handlers.register(Self.pickupFunction) { (due: Int64, context: JobContext) in
            let span = Instant(nanoseconds: due).duration(to: context.runtime.now)
            shared.spans.withLock { $0.record(span) }
        }
        let client = try connect()
        try await client.ready()
        // It ends by itself: whoever looked again and again whether it is done would disturb what is measured.
        let worker = try worker(queue.name, client, handlers) { $0.maximumJobs = 1 + pickups }
        let (count, interval, runtime) = (pickups, pickupInterval, queue.client.runtime)
        let outcome: Result<Void, any Error>
        do {
            try await withThrowingTaskGroup(of: Void.self) { group in
                group.addTask { try await worker.run() }
                // A first one, whose span is left out: connections and buffers are made by it.
                try await queue.enqueue(Self.pickupFunction, runtime.now.nanoseconds)
                while shared.spans.withLock({ $0.count }) < 1 { try await runtime.sleep(for: .milliseconds(5)) }
                shared.spans.withLock { $0 = Latencies() }
                let start = runtime.now.advanced(by: .milliseconds(100))
                for number in 0..<count {
                    group.addTask {
                        let due = start.advanced(by: interval * number)
                        try await runtime.sleep(until: due)
                        try await queue.enqueue(Self.pickupFunction, due.nanoseconds)
                    }
                }
                try await group.waitForAll()
            }
            outcome = .success(())
        } catch { outcome = .failure(error) }
        await client.close()
        try outcome.get()
        return shared.spans.withLock { $0 }
    }

    // MARK: -

    private final class Shared: Sendable {
        let next = Atomic<Int>(0)
        let peak = Atomic<Int>(0)
        let spans = Mutex(Latencies())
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
