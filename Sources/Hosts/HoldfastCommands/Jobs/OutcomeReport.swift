import HoldfastJobs
import HoldfastRedis
import HoldfastRuntime

/// The result of a job that a command waited for.
struct OutcomeReport: Encodable {
    var id: String
    var queue: String
    var outcome: String?
    /// JSON, as text.
    var result: String?
    var failure: String?

    init(id: String, queue: String) {
        self.id = id
        self.queue = queue
    }

    init(_ result: JobResult, queue: QueueName) {
        self.init(id: result.jobID.text, queue: queue.text)
        let isSuccess = result.outcome == .successful
        outcome = isSuccess ? "finished" : "failed"
        self.result = isSuccess ? result.returnValue.map(Pickle.shown) ?? "null" : nil
        failure = result.failure
    }

    /// Prints the result.
    ///
    /// - Throws: `CommandFailure` with exit status 1 if the job failed.
    func show(_ output: OutputOptions) throws {
        if output.json {
            try Output.standard.json(self)
        } else if let result {
            try Output.standard.line(Output.standard.shown(result))
        }
        if outcome != "finished" {
            throw CommandFailure("the job \(id) failed: \(failure ?? "no reason was recorded")")
        }
    }
}

extension Queue {
    /// Waits for a job's result. If that takes more than a moment, it says what the job waits for.
    func result(of id: JobID, patience: Duration, _ output: OutputOptions) async throws -> JobResult {
        async let _ = explainWaiting(for: id, output)
        return try await wait(for: id, patience: patience)
    }

    private func explainWaiting(for id: JobID, _ output: OutputOptions) async {
        if output.json || output.quiet { return }
        do {
            try await client.runtime.sleep(for: .seconds(1))
            guard let reason = try await reasonToWait(id) else { return }
            try Output.error.line("The job \(id) waits: \(reason).".visible)
        } catch {}  // The wait itself has the same trouble, or has ended.
    }

    /// Nil if the job runs, or soon will.
    private func reasonToWait(_ id: JobID) async throws -> String? {
        let details: JobDetails = try await JobAdministration(client, keys: keys).details(of: id)
        if details.job.status == .rateLimited { return "other jobs have used up its limit; see 'holdfast limits'" }
        let unserved: String? = details.job.status == .started ? nil : try await obstacle(in: name)
        let besides: String = unserved.map { ", and \($0)" } ?? ""
        if let due = details.due { return "it is due at \(due.brief)\(besides)" }
        var gone: JobID?
        for other in details.dependencies where details.job.status == .deferred {
            guard let job = try await fetch(other) else {
                gone = other
                continue
            }
            // A failure that the job does not tolerate ends the wait with a message of its own.
            if job.status == .finished || job.status == .failed { continue }
            if job.status == .deferred { return "it depends on \(other), which waits for other jobs" }
            let first: String? = job.status == .started ? nil : try await obstacle(in: job.queue)
            return "it depends on \(other)\(first.map { ", and \($0)" } ?? besides)"
        }
        return gone.map { "it depends on \($0), which no longer exists" } ?? unserved
    }

    /// Why no job of a queue begins.
    private func obstacle(in name: QueueName) async throws -> String? {
        let part: JobPartition = await JobPartition.all(of: client, keys).anyAvailable()
        func exists(_ key: String) async throws -> Bool {
            try await part.client.send(RedisCommand("EXISTS", RedisArgument(key)).idempotent).integer == 1
        }
        if try await exists(part.keys.suspended) {
            return "all workers are suspended; 'holdfast queue resume --all' ends that"
        }
        if try await exists(part.keys.paused(name)) {
            return "the queue \(name.text) is paused; 'holdfast queue resume \(name.text.shellWord)' ends that"
        }
        return try await Queue(name, client: client, keys: keys).hasWorkers()
            ? nil : "no worker serves the queue \(name.text)"
    }
}
