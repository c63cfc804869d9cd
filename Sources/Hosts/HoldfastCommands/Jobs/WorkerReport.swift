import HoldfastJobs
import HoldfastRuntime

/// What a worker prints: one line an event for people, one JSON object a line for programs, and a summary.
struct WorkerReport: Sendable {
    private let json: Bool
    private let quiet: Bool
    private let summaryOnly: Bool
    private let runtime: LiveRuntime = LiveRuntime()
    private let news = NewsFilter(LiveRuntime())

    /// - Parameter summaryOnly: Only the worker's start and end. The log tells of the rest.
    init(_ options: OutputOptions, summaryOnly: Bool = false) {
        self.summaryOnly = summaryOnly
        json = options.json
        quiet = options.quiet
    }

    struct Line: Codable {
        var event: String
        /// The lines about a job have a time and a queue.
        var time: String?
        var queue: String?
        var function: String?
        var worker: String?
        var job: String?
        var execution: String?
        var attempt: Int?
        var reason: String?
        var counters: WorkerCounters?
        var url: String?
    }

    /// Neither a full disk nor a slow reader may stop the worker's jobs.
    @Sendable func observe(_ event: WorkerEvent) {
        guard isShown(event), let line = line(event) else { return }
        if case .troubled(let error) = event, !news.isNews("\(error)") { return }
        tell(line)
    }

    /// This is asked first, because a line costs a look into the job's data.
    private func isShown(_ event: WorkerEvent) -> Bool {
        if case .started = event { return true }
        return !summaryOnly && (json || !quiet)
    }

    /// Explains to people why a worker that got a signal does not end yet.
    func stopping(_ worker: Worker) {
        let running = worker.running.count
        if running == 0 { return }
        let reason =
            "\(running.counted("job")) may finish within \(worker.configuration.grace.brief); another signal gives "
            + (running == 1 ? "it back" : "them back")
        tell(Line(event: "stopping", reason: reason))
    }

    func summary(_ worker: String, _ counters: WorkerCounters) throws {
        try write(
            Line(event: "stopped", worker: worker, counters: counters), text: Self.text(counters))
    }

    func metrics(at url: String) throws {
        try write(Line(event: "metrics", url: url), text: "metrics at \(url)")
    }

    static func text(_ counters: WorkerCounters) -> String {
        "\(counters.finished) finished, \(counters.failed) failed, \(counters.returned) given back, "
            + "\(counters.recovered) recovered, \(counters.staleCompletionsRefused) stale outcomes refused"
    }

    private func tell(_ line: Line) {
        if json { return OutputBacklog.standard.write(json: line) }
        if !quiet { OutputBacklog.standard.write(Self.text(line) + "\n") }
    }

    private func write(_ line: Line, text: String) throws {
        OutputBacklog.standard.drain()
        if json { return try Output.standard.jsonLine(line) }
        if !quiet { try Output.standard.line(text) }
    }

    static func text(_ line: Line) -> String {
        let subject = line.job.map { " \($0)" } ?? line.worker.map { " \($0)" } ?? ""
        let attempt = line.attempt.map { $0 > 1 ? " (attempt \($0))" : "" } ?? ""
        let event = line.event == "trouble" ? "trouble, trying again" : line.event
        let origin = [line.time, line.queue, line.function].compactMap { $0 }.joined(separator: " ")
        let prefix = origin.isEmpty ? "" : origin + ": "
        return "\(prefix)\(event)\(subject)\(attempt)\(line.reason.map { ": \($0)" } ?? "")".visible
    }

    private func line(_ event: WorkerEvent) -> Line? {
        func about(_ name: String, _ info: ExecutionInfo, reason: String? = nil) -> Line {
            Line(
                event: name, time: runtime.wallTime.text, queue: info.queue.text, function: info.function,
                job: info.jobID.text, execution: info.executionID, attempt: info.attempt, reason: reason)
        }
        switch event {
        case .started(let name): return Line(event: "started", worker: name)
        case .taken(let info): return about("taken", info)
        case .finished(let info): return about("finished", info)
        case .failed(let info, let reason, let next): return about(next.rawValue, info, reason: reason)
        case .jobStopped(let info): return about("job-stopped", info)
        case .leaseLost(let info): return about("lease-lost", info)
        case .staleCompletionRefused(let info): return about("stale-refused", info)
        case .outcomeDropped(let info, let error): return about("outcome-dropped", info, reason: "\(error)")
        case .returned(let info): return about("given-back", info)
        case .recovered(let recovery):
            return Line(
                event: "recovered", time: runtime.wallTime.text, queue: recovery.queue.text,
                job: recovery.jobID.text, execution: recovery.executionID,
                reason: "\(recovery.action.rawValue), crash \(recovery.crashes) of worker \(recovery.workerName)")
        case .troubled(let error): return Line(event: "trouble", reason: "\(error)")
        case .skipped, .stopped: return nil
        }
    }
}
