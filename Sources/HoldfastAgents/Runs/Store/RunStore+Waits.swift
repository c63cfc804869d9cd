import HoldfastJobs
import HoldfastRedis
import HoldfastRuntime

/// The results that runs wait for, beside decisions of people.
extension RunStore {
    /// The queue of the workers that can continue a run.
    func home(of run: String) async throws(RunError) -> QueueName? {
        let reply = try await send(RedisCommand("HGET", RedisArgument(key("run", run)), "home"))
        return reply.text.flatMap { try? QueueName($0) }
    }

    /// - Returns: the status that the run had; nil if there is no such run.
    func cancel(_ run: String, reason: String, by: String) async throws(RunError) -> RunStatus? {
        let end = RunEnd(.cancelled, reason: reason.isEmpty ? "cancelled" : "cancelled: \(reason)")
        let reply = try await call(
            RunScripts.cancel,
            [
                RedisArgument(run), RedisArgument(RunEvent.cancelled(reason: reason, by: by).json.text),
                RedisArgument(RunEvent.finished(end).json.text),
            ])
        return reply.text.flatMap(RunStatus.init(rawValue:))
    }

    func isCancelled(_ run: String) async throws(RunError) -> Bool {
        !(try await send(RedisCommand("HGET", RedisArgument(key("run", run)), "stop")).isNull)
    }

    /// Lets the end of a job wake the run. Nothing is needed for the other kinds: a run wakes its parent when it ends,
    /// and a time is passed to the store when the run begins to wait.
    func follow(_ wait: ToolWait, for run: String, at place: CallPlace) async throws(RunError) {
        guard case .job(let job, _) = wait, let home = try await home(of: run) else { return }
        do {
            let (alarm, watch) = try Self.followers(of: run, at: place)
            var alarming = JobOptions(id: alarm, resultTTL: .span(.zero), description: "wakes agent run \(run)")
            alarming.dependencies = [job]
            alarming.toleratesFailedDependencies = true
            var watching: JobOptions = [.id(watch), .resultTTL(.span(.zero)), .delay(JobWatch.firstPause)]
            watching.repetition = JobWatch.repetition
            let followers: [NewJob] = [
                try NewJob(RunScripts.alarmFunction, keywords: ["run": run, "alarm": ""], options: alarming),
                try NewJob(
                    RunScripts.watchFunction, keywords: ["run": run, "job": job.text, "alarm": alarm.text],
                    options: watching),
            ]
            for follower in followers { try await enqueueUnlessLive(follower, in: home.callbacks) }
        } catch {
            throw RunError(error)
        }
    }

    private static func followers(of run: String, at place: CallPlace) throws(JobsError) -> (alarm: JobID, watch: JobID)
    {
        let stem: String = "\(RunNames.stem(of: run))-j\(place.step)-\(place.index)"
        return (try JobID(stem), try JobID(stem + "w"))
    }

    /// A previous worker may have enqueued it.
    private func enqueueUnlessLive(_ job: NewJob, in queue: QueueName) async throws(JobsError) {
        do { try await Queue(queue, client: client, keys: keys).enqueue([job]) } catch {
            if error.code != .alreadyLive { throw error }
        }
    }

    /// Deletes a job of ``follow(_:for:at:)``, unless it is gone or is just running.
    func discard(_ id: JobID, evenIfRunning: Bool = false) async throws(JobsError) {
        do { try await JobAdministration(client, keys: keys).delete(id, evenIfRunning: evenIfRunning) } catch {
            if error.code != .noSuchJob, error.code != .wrongState { throw error }
        }
    }

    /// The result that a call waits for, with the tokens that it cost. Nil if there is no result yet. With the result,
    /// the job is followed no longer.
    func take(_ wait: ToolWait, for run: String, at place: CallPlace) async throws(RunError) -> (
        CallOutcome, TokenUsage
    )? {
        switch wait {
        case .until: return nil
        case .run(let child): return try await result(ofRun: child)
        case .job(let id, let queue):
            guard let outcome = try await result(ofJob: id, queue) else { return nil }
            do {
                let (alarm, watch) = try Self.followers(of: run, at: place)
                try await discard(alarm)
                try await discard(watch, evenIfRunning: true)
            } catch {
                throw RunError(error)
            }
            return (outcome, TokenUsage())
        }
    }

    private func result(ofJob id: JobID, _ name: QueueName) async throws(RunError) -> CallOutcome? {
        let queue = Queue(name, client: client, keys: keys)
        do {
            guard let record = try await queue.fetch(id) else {
                return .failed("The job \(id) no longer exists, and its result is lost.")
            }
            switch record.status {
            case .finished:
                guard let value = try await queue.result(of: id)?.returnValue else { return .succeeded(.null) }
                return .succeeded(JSONValue(result: value))
            case .failed, .stopped, .canceled:
                let reason = try await queue.result(of: id)?.failure ?? "it was \(record.status.rawValue)"
                return .failed("The job \(id) failed: \(reason)")
            default: return nil
            }
        } catch {
            throw RunError(error)
        }
    }

    private func result(ofRun run: String) async throws(RunError) -> (CallOutcome, TokenUsage)? {
        guard let record = try await record(of: run) else {
            return (.failed("The run \(run) no longer exists, and its answer is lost."), TokenUsage())
        }
        guard record.status.isOver else { return nil }
        guard case .finished(let end)? = try await entries(of: run, after: record.entries - 1).last?.event else {
            throw .damaged("the run \(run) has ended, but its journal has no end")
        }
        if end.status == .completed { return (.succeeded(.string(end.text ?? "")), record.usage) }
        return (.failed("The run \(run) did not complete: \(end.reason)"), record.usage)
    }
}

extension RunError {
    init(_ error: JobsError) {
        if let redis = error.redis { self = .store(redis) } else { self = .invalid(error.message) }
    }
}
