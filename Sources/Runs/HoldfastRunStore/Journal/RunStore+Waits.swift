package import HoldfastJobs
import HoldfastRedis

/// The results that runs wait for, beside decisions of people.
extension RunStore {
    /// The queue of the workers that can continue a run.
    func home(of run: String) async throws(RunError) -> QueueName? {
        let reply = try await send(RedisCommand("HGET", RedisArgument(recordKey(run)), RunField.home.argument))
        return reply.text.flatMap { try? QueueName($0) }
    }

    /// - Parameter isDeliberate: Whether somebody has asked for just this, and so wants no approved call made any more.
    /// - Returns: the status that the run had; nil if there is no such run.
    package func cancel(_ run: String, reason: String, by: String, isDeliberate: Bool = false) async throws(RunError)
        -> RunStatus?
    {
        let details = CallDetails(mayHaveTakenEffect: false, isDenied: isDeliberate)
        let end = RunEnd(cancelledBecause: reason)
        let reply = try await write(RunScripts.cancel) { sealer in
            RunScripts.Cancel.arguments {
                switch $0 {
                case .named: RedisArgument(run)
                case .data: sealer.entry(.cancelled(reason: reason, by: by), details: details, of: run)
                case .lastData: sealer.entry(.finished(end), of: run)
                }
            }
        }
        return reply.text.flatMap(RunStatus.init(rawValue:))
    }

    package func isCancelled(_ run: String) async throws(RunError) -> Bool {
        !(try await send(RedisCommand("HGET", RedisArgument(recordKey(run)), RunField.stop.argument)).isNull)
    }

    /// Cancels the run that a call waits for, or the job that the call has enqueued, if that has not begun.
    package func cancel(_ wait: ToolWait, of run: String, at place: CallPlace, reason: String) async throws(RunError) {
        if case .run(let child) = wait {
            _ = try await locate(child).cancel(child, reason: reason, by: "the run \(run)")
        }
        guard case .job(let job, _) = wait, Self.isOwn(job, run, place) else { return }
        try await cancel(job: job.text)
    }

    /// Cancels a job, unless it has begun or is gone.
    package func cancel(job: String) async throws(RunError) {
        do throws(JobsError) { try await JobAdministration(whole, keys: keys).cancel(try JobID(job)) } catch {
            if error.code != .noSuchJob, error.code != .wrongState { throw RunError(error) }
        }
    }

    /// Whether a job was cancelled before any worker had begun it.
    package func isCancelled(job: String) async throws(RunError) -> Bool {
        guard let id = try? JobID(job) else { return false }
        let holder: RunStore
        do { holder = try await locate(id) } catch { throw RunError(error) }
        let fields = [JobRecordField.status, .executions].map(\.argument)
        let key = RedisArgument(holder.keys.job(id))
        let reply = try await holder.send(RedisCommand("HMGET", arguments: [key] + fields))
        let values = (reply.array ?? []).map(\.text)
        return values.first == JobStatus.canceled.rawValue && (values.last.flatMap(\.self) ?? "0") == "0"
    }

    /// A tool may also wait for a job that others need.
    private static func isOwn(_ job: JobID, _ run: String, _ place: CallPlace) -> Bool {
        job.text == ToolContext(runID: run, step: place.step, index: place.index).workName
    }

    /// Lets the end of a job wake the run. A time is passed to the store when the run begins to wait.
    /// - Returns: the marks of the entry `deferred`, by which the store follows a run and cancels a job.
    package func follow(
        _ wait: ToolWait, for run: String, at place: CallPlace, attempt: Int
    ) async throws(RunError) -> [EntryMark] {
        if case .run(let other) = wait { return try await follow(run: other, for: run) }
        guard case .job(let job, _) = wait, let home = try await home(of: run) else { return [] }
        try await JobFollowers(of: job, for: run, at: place, attempt: attempt).enqueue(in: home.callbacks, self)
        return Self.isOwn(job, run, place) ? [.ownsJob(job.text)] : []
    }

    /// - Returns: the marks by which the store lets the end of the run `id` wake `run`.
    package func follow(run id: String, for run: String) async throws(RunError) -> [EntryMark] {
        let holder: RunStore = try await locate(id)
        // A script cannot follow a chain from a run that is in the archive.
        let other: String = hasArchiveURL ? try await holder.latest(of: id) : id
        guard holder.client !== client, let home = try await home(of: run) else { return [.awaitsRun(other)] }
        let arguments: [RedisArgument] = [RedisArgument(other), RedisArgument(run), RedisArgument(home.text)]
        if try await holder.call(Self.awaitScript, arguments).integer == 0 {
            try await wake(run)
        }
        return []
    }

    /// A previous worker may have enqueued it.
    func enqueueUnlessLive(_ job: NewJob, in queue: QueueName) async throws(JobsError) {
        var job = job
        job.options.isIDChosen = false
        do { try await Queue(queue, client: client, keys: keys).enqueue([job]) } catch {
            if error.code != .alreadyLive { throw error }
        }
    }

    /// Deletes a job of ``JobFollowers``, unless it is gone or is just running.
    package func discard(_ id: JobID, evenIfRunning: Bool = false) async throws(JobsError) {
        do { try await JobAdministration(client, keys: keys).delete(id, evenIfRunning: evenIfRunning) } catch {
            if error.code != .noSuchJob, error.code != .wrongState { throw error }
        }
    }

    /// The result that a call waits for, with the tokens that it cost. Nil if there is no result yet.
    /// - Parameter mayHaveActed: Whether an earlier attempt of the call may have taken effect.
    package func result(
        of wait: ToolWait, effect: ToolEffect, mayHaveActed: Bool
    ) async throws(RunError) -> WaitResult? {
        switch wait {
        case .until: return nil
        case .run(let child): return try await locate(child).result(ofRun: child)
        case .job(let id, let queue):
            do throws(JobsError) {
                return try await locate(id).result(ofJob: id, in: queue, effect: effect, mayHaveActed: mayHaveActed)
            } catch {
                throw RunError(error)
            }
        }
    }
}

extension RunError {
    init(_ error: JobsError) {
        if let redis = error.redis { self = .store(redis) } else { self = .invalid(error.message) }
    }
}
