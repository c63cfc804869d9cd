import HoldfastAgents
import HoldfastJobs
import HoldfastRuntime

extension JobDetails {
    static let shape = AnswerShape<Self>(
        "Job",
        required: [
            .init("id", \.job.id.text), .init("queue", \.job.queue.text), .init("executions", \.job.executions),
            .init("status", \.job.status.rawValue, schema: .choice(JobStatus.allCases.map(\.rawValue))),
            .init("call", \.job.description, "The function and its arguments, for people."),
        ],
        optional: [
            .init("position", \.position, "How many jobs come before it in its queue."),
            .init("created", \.job.createdAt), .init("enqueued", \.job.enqueuedAt), .init("started", \.job.startedAt),
            .init("ended", \.job.endedAt), .init("due", \.due, "When a scheduled job enters its queue."),
            .init("progress", \.job.progress), .init("failure", \.result?.failure),
            .init(
                "result", { $0.result?.returnValue.map(JSONValue.init(result:)) },
                "What the function returned. Integers beyond int64, and results with NaN, are strings."),
        ])
}

extension JobsOverview.QueueInfo {
    static let shape = AnswerShape<Self>(
        "Queue",
        required: [
            .init("name", \.name), .init("queued", \.counts.queued), .init("started", \.counts.started),
            .init("finished", \.counts.finished), .init("failed", \.counts.failed),
            .init("deferred", \.counts.deferred), .init("scheduled", \.counts.scheduled), .init("paused", \.isPaused),
        ], optional: [.init("oldestSeconds", \.latency?.seconds, "How long the next job has waited.")])
}
