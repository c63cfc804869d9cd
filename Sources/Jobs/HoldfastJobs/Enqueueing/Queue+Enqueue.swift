package import HoldfastRedis
import HoldfastValues

extension Queue {
    /// How many jobs one ``enqueue(_:)-(_)`` call may have.
    public static var maximumBatch: Int { 10_000 }

    /// Enqueues a typed job. The options of its type apply first, then `options`.
    ///
    ///     let id = try await queue.enqueue(Resize(path: "cat.png"), .delay(.seconds(5)), .retry(.exponential(5)))
    /// - Returns: the job's id, or that of the live job with ``JobOptions/UniqueKey/WhenLive/adopt``.
    /// - Throws: ``JobsError`` with `alreadyLive` if a job with this id or unique key is live; nothing is written then.
    ///   With `noSuchJob` for an unknown dependency. Also `invalid`, `unreadable`, `tooLarge` or `redis`. If the error
    ///   says `outcomeUnknown`, you can safely enqueue the job again with the same id: that either succeeds or finds
    ///   the first one live.
    @discardableResult
    public func enqueue(_ job: some JobCall, _ options: JobOption...) async throws(JobsError) -> JobID {
        try await enqueue([NewJob(job, options: options)])[0]
    }

    /// Enqueues a call of a function by its name, for example a function in Python.
    /// - Returns: as ``enqueue(_:_:)``.
    /// - Throws: as ``enqueue(_:_:)``.
    @discardableResult
    public func enqueue(
        _ function: String, _ arguments: any Encodable..., keywords: [String: any Encodable] = [:],
        options: JobOptions = JobOptions()
    ) async throws(JobsError) -> JobID {
        let payload = try JobPayload(function: function, arguments: arguments, keywords: keywords)
        return try await enqueue([NewJob(payload, options: options)])[0]
    }

    /// Enqueues several jobs: all, or none if any of them is live already. A job may depend on jobs that come before it
    /// in the list.
    ///
    /// Up to 1000 simple jobs are one atomic step and one round trip. More jobs, or some with large calls or many
    /// dependencies, are prepared first and then enter their queue in their order, so that the server can serve others
    /// meanwhile. If this process dies, either none of them will run or all, and a worker of Holdfast does the rest.
    ///
    /// On a cluster with several partitions, the jobs of one call go to one partition. So their limits and unique keys
    /// must have the same name, or the same `{tag}` in it.
    /// - Returns: their ids, in the order of `jobs`.
    /// - Throws: as ``enqueue(_:_:)``. ``JobsError/ids`` contains the live jobs.
    @discardableResult
    public func enqueue(_ jobs: [NewJob]) async throws(JobsError) -> [JobID] {
        if let recorder = ClientCall.recorder { return try await enqueue(jobs, through: recorder) }
        return try await enqueue(jobs, beside: nil)
    }

    private func enqueue(_ jobs: [NewJob], beside partition: RedisClient?) async throws(JobsError) -> [JobID] {
        guard jobs.count <= Self.maximumBatch else {
            throw JobsError(.invalid, "at most \(Self.maximumBatch) jobs can be enqueued at once, not \(jobs.count)")
        }
        guard !jobs.isEmpty else { return [] }
        try await JobsError.wrapping { () async throws(RedisError) in _ = try await client.recordLayout() }
        let jobs: [NewJob] = try await checkFunctionsAhead(of: jobs)
        if client.isPartitioned { return try await place(jobs, preferring: partition) }
        return try await partitions.first.write(jobs, ids: jobs.map { $0.options.id ?? .fresh(client.runtime) })
    }

    /// Enqueues a job unless its id is in use. Looking first would not do: the first job can come and go between the
    /// look and the enqueueing.
    /// - Parameter partition: The partition of ``client`` that has the run whose call enqueues the job. It gets the
    ///   job, unless the options need another one.
    /// - Returns: whether this call has enqueued it.
    package func enqueueOnce(_ job: NewJob, beside partition: RedisClient? = nil) async throws(JobsError) -> Bool {
        var job = job
        job.options.isOnce = !job.options.isAgain
        do throws(JobsError) { _ = try await enqueue([job], beside: partition) } catch {
            guard error.code == .alreadyLive, let id = job.options.id, error.ids.contains(id) else { throw error }
            return false
        }
        return true
    }

    static func unknownDependency(_ id: JobID) -> JobsError {
        JobsError(
            .noSuchJob,
            "there is no job \(id) to wait for, so nothing was enqueued: check the id. If its result has expired, "
                + "enqueue both jobs together, or keep the result longer")
    }

    static func alreadyLive(_ ids: [JobID]) -> JobsError {
        let names = ids.prefix(5).map(\.text).joined(separator: ", ")
        let verb = ids.count > 5 ? " and \(ids.count - 5) more were" : ids.count > 1 ? " were" : " was"
        var error = JobsError(
            .alreadyLive,
            "the job \(names)\(verb) enqueued already: use another id or unique key. To repeat a job "
                + "that has ended under its id, give again=True, .again or --again")
        error.ids = ids
        return error
    }
}

extension QueuePartition {
    func write(_ jobs: [NewJob], ids: [JobID]) async throws(JobsError) -> [JobID] {
        try Self.validate(jobs, ids)
        let sections = try EnqueueSection.divide(zip(jobs, ids), queue: name, trace: TraceCarrier.current()?.encoded)
        let pieces = EnqueueSection.pieces(sections)
        try await JobsError.wrapping { () async throws(RedisError) in
            try await keys.checkServer(of: client)
            try await StoreFormat(client, keys).migrate()
        }
        guard pieces.count == 1 else {
            let waiting = zip(ids, jobs.map(\.options.dependencies)).filter { !$0.1.isEmpty }
            let (enqueued, live) = try await enqueue(
                pieces, dependencies: Dictionary(waiting, uniquingKeysWith: { first, _ in first }))
            if live.isEmpty { return enqueued }
            throw Queue.alreadyLive(live)
        }
        if !jobs.contains(where: \.options.isNamed), try await copy(sections) { return ids }
        var arguments: RedisArguments = EnqueueSection.arguments(prefix: keys.prefix, queue: name, sections)
        let function: String? = jobs.first?.options.functionToCheck
        if let function { arguments.append(function) }
        let reply = try await JobsError.wrapping { () async throws(RedisError) in
            try await client.run(JobScripts.enqueue, keys: [], arguments: arguments)
        }
        let parts = (reply.array ?? []).compactMap(\.text)
        if let function, parts.first == JobReply.guarded.rawValue { throw .guarded(function) }
        let answered = parts.dropFirst().map { JobID(unchecked: $0) }
        if parts.first == JobReply.missing.rawValue { throw Queue.unknownDependency(answered[0]) }
        if parts.first == JobReply.other.rawValue {
            throw JobsError(
                .alreadyLive, "another call has had the id \(answered[0]) within the last day: choose another id")
        }
        guard parts.first == JobReply.live.rawValue else { return answered.isEmpty ? ids : answered }
        throw Queue.alreadyLive(answered)
    }

    /// Enqueues the jobs with ``EnqueueCopies``, if that is possible.
    /// - Returns: false if nothing was enqueued. If the server refused the copies, it will also refuse the script, and
    ///   that error says why.
    private func copy(_ sections: [EnqueueSection]) async throws(JobsError) -> Bool {
        let declared: [RedisArgument] = client.configuration.declaring()
        guard let copies = EnqueueCopies(prefix: keys.prefix, queue: name, sections, declared: declared) else {
            return false
        }
        do {
            return EnqueueCopies.succeeded(try await client.send(copies.transaction))
        } catch  where error.code == .server && error.outcome == .answered {
            return false
        } catch {
            throw JobsError(error)
        }
    }

    private static func validate(_ jobs: [NewJob], _ ids: [JobID]) throws(JobsError) {
        // Random ids are always different.
        guard jobs.contains(where: { $0.options.isNamed }) else { return }
        let places = Dictionary(zip(ids, ids.indices), uniquingKeysWith: { first, _ in first })
        var keys: Set<String> = []
        for (index, job) in jobs.enumerated() {
            guard places[ids[index]] == index else {
                throw JobsError(.invalid, "the job id \(ids[index]) occurs twice among the jobs to enqueue")
            }
            if let key = job.options.unique?.text, !keys.insert(key).inserted {
                throw JobsError(.invalid, "the unique key \(key) occurs twice among the jobs to enqueue")
            }
            for dependency in job.options.dependencies {
                guard places[dependency] ?? -1 < index else {
                    throw JobsError(
                        .invalid, "the job \(ids[index]) waits for \(dependency), which must stand before it")
                }
            }
        }
    }
}
