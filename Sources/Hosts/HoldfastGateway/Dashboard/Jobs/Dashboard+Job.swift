import HoldfastJobs
import HoldfastRuntime

/// Everything about one job.
extension Dashboard {
    @Sendable func job(_ call: Call) async throws -> Page {
        let details = try await services.jobs.details(of: JobID(existing: call["job"]))
        let job = details.job
        let path = "/jobs/\(job.id.text.pathPart)"
        let now = services.runtime.wallTime
        func text(_ name: String, _ text: String?) -> Markup {
            guard let text, !text.isEmpty else { return "" }
            let shown: Markup =
                call.flag("whole") ? "\(text)" : .cut(text, rest: "<a href=\"\(path)?whole=true\">Show all</a>")
            return "<h2>\(name)</h2><pre tabindex=\"0\">\(shown)</pre>"
        }
        func links(_ jobs: [JobID]) -> Markup? {
            guard !jobs.isEmpty else { return nil }
            return Markup(jobs.prefix(20)) { "<a href=\"/jobs/\($0.text.pathPart)\">\($0)</a> " }
        }
        let result = details.result?.returnValue.map(Pickle.shown)
        let arguments = (try? job.payload()).map { String(decoding: $0.json, as: UTF8.self) }
        return Page(
            .jobs, job.status.tone, "\(job.description.prefix(200)) \(Self.sentence(details))",
            refresh: job.status.isFinal ? 0 : 2,
            """
            \(.facts([
                ("State", job.status.tone.mark(job.status.rawValue)),
                ("Queue", "<a href=\"/queues/\(job.queue.text.pathPart)\">\(job.queue)</a>"),
                ("Created", .ago(job.createdAt, now)), ("Started", job.startedAt.map { .ago($0, now) }),
                ("Ended", job.endedAt.map { .ago($0, now) }),
                ("Worker", job.workerName.isEmpty ? nil : "\(job.workerName)"),
                ("Attempts", "\(job.executions)"), ("Retries left", job.retriesLeft.map { "\($0)" }),
                ("Token", job.token > 0 ? "\(job.token)" : nil), ("Waits for", links(details.dependencies)),
                ("Awaited by", links(details.dependents)), ("Id", "\(job.id)"),
            ]))
            <p>\(.when(call.caller.scopes.contains(.operate), Self.action(on: job, path)))</p>
            \(text("Failure", details.result?.failure))\(text("Result", result))\(text("Call", arguments))
            """)
    }

    private static func sentence(_ details: JobDetails) -> String {
        switch details.job.status {
        case .queued: "waits for a worker" + (details.position.map { $0 > 0 ? ", after \($0.of("job"))" : "" } ?? "")
        case .started: "is running"
        case .finished: "has finished"
        case .failed: "has failed"
        case .stopped: "was stopped"
        case .canceled: "was canceled"
        case .scheduled: details.due.map { "is due at \($0.exact)" } ?? "runs later"
        default: "waits"
        }
    }

    /// What an operator can do with a job in its state.
    private static func action(on job: JobRecord, _ path: String) -> Markup {
        switch job.status {
        case .failed, .stopped: .button("\(path)/requeue", "Requeue")
        case .started: .button("\(path)/stop", "Stop")
        case .queued, .scheduled, .deferred: .button("\(path)/cancel", "Cancel")
        default: ""
        }
    }
}
