package import HoldfastJobs
import HoldfastRedis
package import HoldfastRuntime
import HoldfastTerminal

/// Jobs as the work of a search. Each is enqueued with a call of its own, as an application does it.
package struct JobCalls: QueuedLoad {
    private static let emptyFunction: String = "bench.nothing"

    package private(set) var traits: LoadTraits
    package let idPrefix: String
    package private(set) var shared: SharedStore?
    private let queue: Queue
    private let payloads: [JobPayload]

    private init(_ payloads: [JobPayload], in queue: Queue, _ description: String) {
        self.payloads = payloads
        self.queue = queue
        idPrefix = "bench-\(queue.client.runtime.randomHex(bytes: 6))-"
        traits = LoadTraits(.jobs, description)
    }

    /// The user's function, for the user's workers.
    /// - Throws: ``CapacityError`` if no worker serves the queue, ``BenchMistake``, `JobsError`.
    package init(_ function: String, _ calls: CallList, in queue: Queue) async throws {
        self.init(try calls.payloads(of: function), in: queue, "\(function) on the queue \(queue.name)")
        traits.calls = payloads.count
        shared = SharedStore(queue.client, keys: queue.keys, followsJobs: true)
        guard try await queue.hasWorkers() else {
            throw CapacityError(description: "no worker serves the queue \(queue.name): start one, or give --queue")
        }
    }

    /// Calls `body` with jobs that do nothing or sleep, and with a worker for them in this process.
    package static func with<Value: Sendable>(
        slots: Int, sleep: Duration, over links: BenchServers.Links,
        _ body: @escaping @Sendable (JobCalls) async throws -> Value
    ) async throws -> Value {
        try await links.withOwnKeys { producer, consumer, keys in
            let queue = try Queue("bench", client: producer, keys: keys)
            var handlers = HandlerRegistry()
            handlers.register(emptyFunction) { (_: Int, context: JobContext) in
                if sleep > .zero { try await context.runtime.sleep(for: sleep) }
            }
            let work = sleep > .zero ? "jobs that sleep \(sleep.shown)" : "empty jobs"
            let load = JobCalls(
                [try JobPayload(function: emptyFunction, arguments: [0])], in: queue,
                "\(work), on a worker with \(slots.counted("slot")) in this process")
            return try await Worker.measured(queue.name, consumer, handlers, keys: keys) { $0.concurrency = slots }
                .run(while: { try await body(load) })
        }
    }

    private func id(_ number: Int) throws -> JobID { try JobID(idPrefix + "\(number)") }

    package func begin(_ number: Int, as caller: Int) async throws -> OperationOutcome? {
        var options = JobOptions()
        options.id = try id(number)
        // The records must outlast a long stage, and go by themselves if this process is killed.
        options.resultTTL = .span(.seconds(86_400))
        options.failureTTL = options.resultTTL
        try await queue.enqueue([NewJob(payloads[number % payloads.count], options: options)])
        return nil
    }

    package func outcome(of number: Int, accepted: Instant) async throws -> OperationOutcome? {
        guard let job = try await queue.fetch(id(number)) else { return .failed(reason: "its record has vanished") }
        guard job.status.isFinal else { return nil }
        guard job.status == .finished else {
            return .failed(reason: try await queue.result(of: job.id)?.reason ?? "it is \(job.status.rawValue)")
        }
        // A retry enqueues the job again.
        guard let enqueued = job.createdAt, let started = job.startedAt, let ended = job.endedAt else {
            return .failed(reason: "its worker has recorded no times")
        }
        return OperationOutcome(
            accepted: accepted, at: enqueued, began: started, ended: ended, wasRetried: job.enqueuedAt != enqueued)
    }

    package func remove(_ number: Int) async throws -> Bool {
        let job = try id(number)
        do { try await JobAdministration(queue.client, keys: queue.keys).delete(job) } catch {
            guard error.code == .noSuchJob || error.code == .wrongState else { throw error }
            return error.code == .noSuchJob
        }
        return true
    }
}

extension OperationOutcome {
    /// Moves times of the store's clock to ours. They come out late by the way of one reply, so they never flatter.
    init(accepted: Instant, at origin: WallTime, began: WallTime, ended: WallTime, wasRetried: Bool = false) {
        func ours(_ time: WallTime) -> Instant {
            accepted.advanced(by: .microseconds(max(0, time.microseconds - origin.microseconds)))
        }
        self = .done(began: ours(began), ended: ours(max(began, ended)), wasRetried: wasRetried)
    }
}

extension BenchServers.Links {
    /// Calls `body` with a client for producers, one for a worker, and a prefix of Redis keys that nobody else uses.
    /// Afterwards it removes all keys with that prefix.
    func withOwnKeys<Value>(_ body: (RedisClient, RedisClient, RQKeys) async throws -> Value) async throws -> Value {
        guard var store else { preconditionFailure("a search for jobs or runs has a store") }
        // The benchmark's own runs must not move into the user's database.
        store.archiveURL = nil
        let clients = (0..<2).map { _ in RedisClient(store, scripts: JobScripts.all, transport: transport) }
        let keys = try RQKeys(prefix: "\(JobLoad.keys.prefix):\(clients[0].runtime.randomHex(bytes: 4))")
        return try await closing(clients) {
            try await clients[0].ready()
            return try await clients[0].removingKeys(of: keys) { try await body(clients[0], clients[1], keys) }
        }
    }
}
