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
            let id = try JobID("\(RunNames.stem(of: run))-j\(place.step)-\(place.index)")
            var options = JobOptions(id: id, resultTTL: .span(.zero), description: "wakes agent run \(run)")
            options.dependencies = [job]
            options.toleratesFailedDependencies = true
            let alarm = try NewJob(RunScripts.alarmFunction, keywords: ["run": run, "alarm": ""], options: options)
            let watch: NewJob = try NewJob(
                RunScripts.watchFunction, keywords: ["run": run, "job": job.text, "alarm": id.text],
                options: [.id(try JobID("\(id)w")), .resultTTL(.span(.zero)), .delay(JobWatch.pause)])
            try await Queue(home.callbacks, client: client, keys: keys).enqueue([alarm, watch])
        } catch  where error.code == .alreadyLive {
            // A previous worker has already enqueued this job.
        } catch {
            throw RunError(error)
        }
    }

    /// The result that a call waits for, with the tokens that it cost. Nil if there is no result yet.
    func result(of wait: ToolWait) async throws(RunError) -> (CallOutcome, TokenUsage)? {
        switch wait {
        case .until: return nil
        case .job(let id, let queue): return (try await result(ofJob: id, queue)).map { ($0, TokenUsage()) }
        case .run(let run): return try await result(ofRun: run)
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
