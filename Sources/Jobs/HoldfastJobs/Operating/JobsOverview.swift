package import HoldfastRedis
package import HoldfastRuntime
import HoldfastValues

/// All queues and workers of a server, including Python's.
package struct JobsOverview: Sendable, Hashable {
    /// Sorted by name.
    package let queues: [QueueInfo]
    /// Sorted by name.
    package let workers: [WorkerInfo]
    /// Whether `rq suspend` stops the workers from taking jobs.
    package let isSuspended: Bool

    package struct QueueInfo: Sendable, Hashable {
        package let name: String
        package let counts: QueueCounts
        /// Whether ``JobAdministration/pause(_:for:)-(QueueName,_)`` stops Holdfast's workers from taking its jobs.
        package let isPaused: Bool
        /// How long the next job has waited, by the server's clock. Nil if the queue is empty, or if the producer did
        /// not write the time.
        package let latency: Duration?
    }

    package struct WorkerInfo: Sendable, Hashable {
        package let name: String
        package let queues: [String]
        /// RQ's names: `busy`, `idle`, `started`, `suspended`; `?` if unknown.
        package let state: String
        package let hostname: String
        package let pid: Int?
        package let running: Int
        package let succeeded: Int
        package let failed: Int
        package let lastHeartbeat: WallTime?
    }

    /// The maximum number of queues, and of workers, that ``read(_:keys:)`` returns: there is none any more.
    package static let limit = Int.max

    /// How many queues one script measures.
    static let batch = 100

    /// Measures every queue, a hundred at a time. ``queueNames(_:keys:)`` only lists them.
    /// - Throws: ``JobsError`` with `redis`.
    package static func read(_ client: RedisClient, keys: RQKeys = .standard) async throws(JobsError) -> JobsOverview {
        let keys: RQKeys = keys.on(client)
        do {
            let (queues, isSuspended) = try await measure(try await queueNames(client, keys: keys), client, keys)
            let names: [String] = try await workerNames(client, keys)
            let workers: [[WorkerInfo]] = try await JobPartition.all(of: client, keys).gather {
                try await readWorkers(names, in: $0)
            }
            let merged: [WorkerInfo] = Dictionary(grouping: workers.joined(), by: \.name).values.map(WorkerInfo.init)
            return JobsOverview(queues: queues, workers: merged.sorted { $0.name < $1.name }, isSuspended: isSuspended)
        } catch let error as JobsError {
            throw error
        } catch let error as RedisError {
            throw JobsError(error)
        } catch {
            throw JobsError(.unreadable, String(describing: error))
        }
    }

    /// The names of all queues that have ever had a job, sorted.
    /// - Throws: ``JobsError`` with `redis`.
    package static func queueNames(
        _ client: RedisClient, keys: RQKeys = .standard
    ) async throws(JobsError) -> [String] {
        try await JobsError.wrapping { () async throws(RedisError) in
            try await names(in: keys.queues, after: keys.key(.queue), client)
        }
    }

    private static func workerNames(_ client: RedisClient, _ keys: RQKeys) async throws(RedisError) -> [String] {
        try await names(in: keys.workers, after: keys.key(.worker), client)
    }

    /// The names in a set of keys, in all partitions.
    private static func names(
        in key: String, after prefix: String, _ client: RedisClient
    ) async throws(RedisError) -> [String] {
        let parts: [[String]] = try await Partitions(of: client, \.self).gather { partition throws(RedisError) in
            let prefix: String = partition.configuration.key(prefix)
            return try await partition.members(of: partition.configuration.key(key)).filter { $0.hasPrefix(prefix) }
                .map { String($0.dropFirst(prefix.count)) }
        }
        return Set(parts.joined()).sorted()
    }

    /// How many workers are in each state, by RQ's names. Reads nothing about queues.
    static func workerStates(_ client: RedisClient, _ keys: RQKeys) async throws(RedisError) -> [String: Int] {
        // Each heartbeat writes the state of the whole worker, so every partition knows it.
        let part: JobPartition = await JobPartition.all(of: client, keys).readable()[0]
        let keys: RQKeys = part.keys
        let names = try await workerNames(part.client, keys)
        let records = try await part.client.pipeline(
            names.map {
                RedisCommand(
                    "HMGET",
                    arguments: [RedisArgument(keys.worker($0))] + [WorkerField.birth, .death, .state].map(\.argument)
                ).idempotent
            })
        var states: [String: Int] = [:]
        for record in records {
            let fields = try record.get().array ?? []
            guard fields.count == 3, !fields[0].isNull, fields[1].isNull else { continue }
            states[fields[2].text ?? "", default: 0] += 1
        }
        return states
    }

    /// Measures queues by name, even if they are not registered. Each hundred of them is measured at the same moment.
    /// - Throws: `RedisError`.
    static func measure(
        _ names: [String], _ client: RedisClient, _ keys: RQKeys
    ) async throws(RedisError) -> (queues: [QueueInfo], isSuspended: Bool) {
        let parts: [(queues: [QueueInfo], isSuspended: Bool)] = try await JobPartition.all(of: client, keys)
            .gather { part throws(RedisError) in try await measure(names, in: part) }
        return (
            names.indices.map { index in QueueInfo(parts.map { $0.queues[index] }) },
            parts.contains(where: \.isSuspended)
        )
    }

    private static func measure(
        _ names: [String], in part: JobPartition
    ) async throws(RedisError) -> (queues: [QueueInfo], isSuspended: Bool) {
        var queues: [QueueInfo] = []
        var isSuspended = false
        try await part.client.inPieces { () throws(RedisError) in
            let some = names.dropFirst(queues.count).prefix(batch)
            let reply = try await part.client.run(
                JobScripts.measure, keys: [],
                arguments: [RedisArgument(part.keys.prefix)] + some.map { RedisArgument($0) }, idempotent: true)
            guard let parts = reply.array, parts.count == some.count + 2, let time = parts[0].text.flatMap(Double.init)
            else {
                throw RedisError(
                    .unexpectedReply, .answered, "the measure script answered \(reply)", server: part.client.server)
            }
            let now = WallTime(microseconds: Int64((time * 1e6).rounded()))
            queues += zip(some, parts.dropFirst(2)).map { name, part in
                QueueInfo(name: name, measure: part.array ?? [], now: now)
            }
            isSuspended = parts[1].integer == 1
            return queues.count < names.count
        }
        return (queues, isSuspended)
    }

    // A worker that has crashed stays in the set until it is removed, but its hash has expired.
    private static func readWorkers(_ names: [String], in part: JobPartition) async throws -> [WorkerInfo] {
        let keys: RQKeys = part.keys
        let commands = names.flatMap { name in
            [
                RedisCommand("HGETALL", RedisArgument(keys.worker(name))),
                RedisCommand(
                    "SUNION", RedisArgument(keys.key(.workerExecutions, name)), RedisArgument(keys.claims(name))),
            ]
        }
        let outcomes = try await part.client.pipeline(commands)
        return try names.enumerated().compactMap { index, name in
            let fields = HashFields.read(try outcomes[index * 2].get())
            func text(_ field: WorkerField) -> String {
                fields[field.rawValue].map { String(decoding: $0, as: UTF8.self) } ?? ""
            }
            guard !fields.isEmpty, fields[WorkerField.death.rawValue] == nil else { return nil }
            return WorkerInfo(
                name: name, queues: text(.queues).split(separator: ",").map(String.init),
                state: text(.state).isEmpty ? "?" : text(.state), hostname: text(.hostname), pid: Int(text(.pid)),
                // RQ 2 lists no executions of a worker, but names its job.
                running: max(try outcomes[index * 2 + 1].get().array?.count ?? 0, text(.currentJob).isEmpty ? 0 : 1),
                succeeded: Int(text(.successes)) ?? 0, failed: Int(text(.failures)) ?? 0,
                lastHeartbeat: RQTime.parse(text(.lastHeartbeat)))
        }
    }
}

extension JobsOverview.WorkerInfo {
    /// One worker, from its records in one or more partitions.
    fileprivate init(_ parts: [Self]) {
        func sum(_ count: (Self) -> Int) -> Int { parts.map(count).reduce(0, +) }
        self.init(
            name: parts[0].name, queues: parts[0].queues, state: (parts.first { $0.running > 0 } ?? parts[0]).state,
            hostname: parts[0].hostname, pid: parts[0].pid, running: sum(\.running), succeeded: sum(\.succeeded),
            failed: sum(\.failed), lastHeartbeat: parts.compactMap(\.lastHeartbeat).max())
    }
}

extension JobsOverview.QueueInfo {
    /// One queue, from its parts in several partitions.
    fileprivate init(_ parts: [Self]) {
        self.init(
            name: parts[0].name, counts: QueueCounts(adding: parts.map(\.counts)),
            isPaused: parts.contains(where: \.isPaused), latency: parts.compactMap(\.latency).max())
    }

    /// - Parameter measure: One element of the measure script's reply.
    init(name: String, measure: [RedisReply], now: WallTime) {
        let numbers = (0..<8).map { $0 < measure.count ? Int(measure[$0].integer ?? 0) : 0 }
        self.name = name
        counts = QueueCounts(
            queued: numbers[0], started: numbers[1], finished: numbers[2], failed: numbers[3], deferred: numbers[4],
            scheduled: numbers[5], canceled: numbers[6])
        isPaused = numbers[7] == 1
        let since = measure.count > 8 ? measure[8].text.flatMap(RQTime.parse) : nil
        latency = since.map { .microseconds(max(0, now.microseconds - $0.microseconds)) }
    }
}
