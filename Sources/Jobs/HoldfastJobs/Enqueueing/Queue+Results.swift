import HoldfastJSON
import HoldfastRedis
import HoldfastRuntime
import HoldfastValues

extension Queue {
    /// The newest result of a job; nil if there is none (yet, or any more).
    public func result(of id: JobID) async throws(JobsError) -> JobResult? {
        if let recorder = ClientCall.recorder {
            return try await recorder.recordForJobs("job.status", ["job": .string(id.text)]) { _, _ in
                try await result(of: id)
            }
        }
        let part: QueuePartition = try await holding(id)
        let reply = try await part.send(
            RedisCommand("XREVRANGE", RedisArgument(part.keys.results(id)), "+", "-", "COUNT", 1).idempotent)
        return try Self.newest(of: id, entries: reply.array ?? [])
    }

    /// Waits until the job has succeeded or failed for good.
    ///
    /// It goes on waiting if an execution only threw ``RetryLater``, or if a failed job was requeued. For a job that
    /// repeats it returns the newest success, even if more runs follow.
    ///
    /// The server does the waiting, on a leased connection. The wait survives server failures until the deadline.
    /// - Throws: ``JobsError`` with `timedOut` if there is no result after `patience`. With `noSuchJob` if there is no
    ///   such job; that includes a finished job whose result is kept for zero seconds. With `wrongState` if the job was
    ///   canceled, or waits for one that has failed or was canceled. With `redis`, also if the caller is cancelled.
    public func wait(for id: JobID, patience: Duration) async throws(JobsError) -> JobResult {
        if let recorder = ClientCall.recorder {
            return try await recorder.recordForJobs("job.result", ["job": .string(id.text)]) { _, _ in
                try await wait(for: id, patience: patience)
            }
        }
        let deadline: Instant = client.runtime.now.advanced(by: patience)
        let runtime = client.runtime
        var lastFailure: RedisError?
        var seen = "0-0"
        var holder: QueuePartition?
        repeat {
            do {
                let part: QueuePartition = if let holder { holder } else { try await holding(id) }
                holder = part
                let known = try await part.outcome(of: id)
                if let result = known.result {
                    if known.isFinal { return result }
                    seen = result.entry
                }
                guard known.exists else { throw JobsError(.noSuchJob, "there is no job \(id)") }
                if let obstacle = known.obstacle { throw JobsError(.wrongState, obstacle) }
                let rest = runtime.now.duration(to: deadline)
                guard rest > .zero else { break }
                // Waits 5 s at most, to notice that the job was deleted or canceled.
                let command = BlockingCommand.xread(
                    RedisArgument(part.keys.results(id)), after: RedisArgument(seen), timeout: min(rest, .seconds(5)))
                _ = try await part.client.withBlockingConnection { try await $0.send(command) }
                lastFailure = nil
            } catch let error as JobsError {
                guard let redis = error.redis, redis.isPassing else { throw error }
                lastFailure = redis
            } catch let error as RedisError {
                guard error.isPassing else { throw JobsError(error) }
                lastFailure = error
            } catch {
                throw JobsError(.redis, String(describing: error))
            }
            if lastFailure != nil {
                let pause = runtime.jitter(upTo: .milliseconds(200))
                do { try await runtime.sleep(for: pause) } catch { break }
            }
        } while runtime.now < deadline
        if let lastFailure { throw JobsError(lastFailure) }
        let known = try await holding(id).outcome(of: id)
        if let result = known.result, known.isFinal { return result }
        guard known.exists else { throw JobsError(.noSuchJob, "there is no job \(id)") }
        if let obstacle = known.obstacle { throw JobsError(.wrongState, obstacle) }
        throw JobsError(.timedOut, "the job \(id) has no result after \(patience)")
    }

    static func newest(of id: JobID, entries: [RedisReply]) throws(JobsError) -> JobResult? {
        guard let parts = entries.first?.array, parts.count == 2, let entry = parts[0].text else { return nil }
        return try JobResult(jobID: id, entry: entry, fields: HashFields.read(parts[1]))
    }
}

extension QueuePartition {
    /// Whether the job exists, its newest result, whether that result is final, and why there will be none, if so.
    fileprivate func outcome(
        of id: JobID
    ) async throws(JobsError) -> (exists: Bool, result: JobResult?, isFinal: Bool, obstacle: String?) {
        let reply = try await JobsError.wrapping { () async throws(RedisError) in
            try await client.run(
                JobScripts.newestResult, keys: [], arguments: [RedisArgument(keys.prefix), RedisArgument(id.text)],
                idempotent: true)
        }
        guard let parts = reply.array, parts.count == 6 else {
            throw JobsError(.unreadable, "the job \(id) answered \(reply)")
        }
        let result = try Queue.newest(of: id, entries: parts[2].array ?? [])
        let status: JobStatus? = parts[1].text.flatMap(JobStatus.init(rawValue:))
        // The result can be older than a requeue of the job.
        let hasRun: Bool = status?.isFinal != false && status != .canceled
        let isOld: Bool = result?.isOfEarlierJob(status, createdAt: parts[4].text.flatMap(RQTime.parse)) == true
        let isFinal =
            switch result?.outcome {
            case nil, .retried: false
            case .successful: hasRun || parts[5].text != "" && !isOld
            // A success that is not kept removes the record, and leaves an earlier failure.
            case .failed, .stopped, .maximumRetriesExceeded: hasRun && parts[0].integer == 1
            }
        return (parts[0].integer == 1, result, isFinal, Self.obstacle(id, status: parts[1].text, parts[3]))
    }

    private static func obstacle(_ id: JobID, status: String?, _ reply: RedisReply) -> String? {
        let parts = (reply.array ?? []).compactMap(\.text)
        guard parts.count == 2 else {
            return status == JobStatus.canceled.rawValue ? "the job \(id) was canceled, so it will not run" : nil
        }
        return switch parts[1] {
        case "missing": "the job \(id) will not run, because \(parts[0]) is gone without a success: enqueue both again"
        case "canceled": "the job \(id) will not run, because it waits for \(parts[0]), which was canceled: delete it"
        case "stopped": "the job \(id) waits for \(parts[0]), which was stopped: requeue that job, or delete this one"
        default: "the job \(id) waits for \(parts[0]), which has failed: requeue that job, or delete this one"
        }
    }
}
