import HoldfastAgents
import HoldfastJobs
import HoldfastWorkflows

/// Jobs outside of runs. Arguments and results travel as texts of JSON, so that their numbers and order stay exact.
extension BridgeSession {
    func enqueue(_ fields: Fields) async throws -> JSONValue {
        let payload: JobPayload = try JobPayload(
            function: try fields.text("function"), argumentsJSON: try fields.texts("arguments"),
            keywordsJSON: try fields.optionalText("keywords"))
        let job: NewJob = NewJob(payload, options: try fields.jobOptions())
        let queue: Queue = try await queue(fields)
        guard let id = job.options.id else { return .string(try await queue.enqueue([job])[0].text) }
        if try await queue.enqueueOnce(job) { return .string(id.text) }
        guard let known = try await queue.fetch(id) else {
            // A step that is repeated needs only to know that its job was enqueued.
            if fields.flag("in_run") { return .string(id.text) }
            throw BridgeError(
                .wrongState,
                "the job \(id) was enqueued within the last day, and its record has gone: pass again=True to repeat it")
        }
        guard try known.queue == queue.name && known.payload().isSameCall(as: payload) else {
            throw BridgeError(
                .otherRequest, "the job \(id) has another function, arguments or queue: choose another id")
        }
        return .string(id.text)
    }

    func jobStatus(_ fields: Fields) async throws -> JSONValue { .string(try await status(ofJob: fields).rawValue) }

    /// Waits until a job has ended. Null if the time is over first.
    func jobResult(_ fields: Fields) async throws -> JSONValue {
        let result: JobResult
        do {
            result = try await queue(fields).wait(
                for: try fields.jobID(), patience: try fields.span("timeout") ?? .seconds(1_000_000_000))
        } catch let error as JobsError {
            if error.code == .timedOut { return .null }
            guard error.redis == nil, try await status(ofJob: fields) == .canceled else { throw error }
            let status = JobStatus.canceled.rawValue
            return ["status": .string(status), "result": .null, "failure": "it will not run", "decided": true]
        }
        let text: String? = result.returnValue.flatMap { String(validating: $0, as: UTF8.self) }
        if text == nil, result.returnValue != nil {
            throw BridgeError(.invalid, "the result of the job \(result.jobID) is pickled: read it with rq")
        }
        // The result of a stopped job is a failure, as in RQ. Only its record tells the two apart.
        let isSuccess: Bool = result.outcome == .successful
        let isStopped: Bool = isSuccess ? false : try await status(ofJob: fields) == .stopped
        let end: JobStatus = isSuccess ? .finished : isStopped ? .stopped : .failed
        return [
            "status": .string(end.rawValue), "result": .text(text), "failure": .text(result.failure),
            "decided": .bool(isStopped || result.isDecision),
        ]
    }

    /// Cancels a job that waits, or stops one that runs. False if it had ended.
    func cancelJob(_ fields: Fields) async throws -> JSONValue {
        let (id, runs): (JobID, AgentRuns) = (try fields.jobID(), try await servers.runs())
        let jobs: JobAdministration = JobAdministration(runs.client, keys: runs.keys)
        var seen: JobStatus = try await status(ofJob: fields)
        while !seen.isFinal {
            do throws(JobsError) {
                if seen == .started { try await jobs.stop(id) } else { try await jobs.cancel(id) }
                return .bool(true)
            } catch {
                // A worker may have taken or ended the job meanwhile.
                guard error.code == .wrongState else { throw error }
                let now: JobStatus = try await status(ofJob: fields)
                guard now != seen else { throw error }
                seen = now
            }
        }
        return .bool(false)
    }

    private func status(ofJob fields: Fields) async throws -> JobStatus {
        let id: JobID = try fields.jobID()
        guard let job = try await queue(fields).fetch(id) else {
            throw BridgeError(.notFound, "there is no job \(id): it was never enqueued, has expired or was deleted")
        }
        return job.status
    }

    /// All queues share the ids, so any of them finds a job.
    private func queue(_ fields: Fields) async throws -> Queue {
        let runs: AgentRuns = try await servers.runs()
        return try Queue(try fields.optionalText("queue") ?? "default", client: runs.client, keys: runs.keys)
    }
}

extension JobPayload {
    /// The order of keywords does not count.
    fileprivate func isSameCall(as other: JobPayload) throws -> Bool {
        try self == other || JSONValue(bytes: json) == JSONValue(bytes: other.json)
    }
}

extension Fields {
    fileprivate func jobID() throws -> JobID { try JobID(existing: try text("job")) }

    fileprivate func jobOptions() throws -> JobOptions {
        var options: JobOptions = JobOptions()
        options.id = try optionalText("job").map { try JobID($0) }
        options.isAgain = flag("again")
        options.timeout = try span("timeout")
        options.start = try span("delay").map { .after($0) }
        options.resultTTL = try span("keep_for").map { .span($0) }
        let attempts: Int = Int(try optionalInteger("attempts") ?? 1)
        guard (1...1000).contains(attempts) else { throw BridgeError(.invalid, "attempts must be 1 to 1000") }
        if attempts > 1 { options.retry = .exponential(attempts - 1) }
        return options
    }
}
