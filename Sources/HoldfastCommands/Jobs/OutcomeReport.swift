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
        self.result = isSuccess ? result.returnValue.map { String(decoding: $0, as: UTF8.self) } ?? "null" : nil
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
    /// Waits for a job's result. If that takes more than a moment because the queue has no worker, it says so.
    func result(of id: JobID, patience: Duration, _ output: OutputOptions) async throws -> JobResult {
        async let _ = explainWaiting(for: id, output)
        return try await wait(for: id, patience: patience)
    }

    private func explainWaiting(for id: JobID, _ output: OutputOptions) async {
        if output.json || output.quiet { return }
        do {
            try await client.runtime.sleep(for: .seconds(1))
            if try await hasWorkers() { return }
            try Output.error.line("The job \(id) waits: no worker serves the queue \(name.text.visible).")
        } catch {}  // The wait itself has the same trouble, or has ended.
    }
}
