import HoldfastAgents
import HoldfastJobs
import HoldfastRuntime

extension JobDetails {
    var json: JSONValue {
        let returned = result?.returnValue.map(JSONValue.init(result:))
        return .members([
            "id": .string(job.id.text), "queue": .string(job.queue.text), "status": .string(job.status.rawValue),
            "call": .string(job.description), "position": JSONValue(position), "created": JSONValue(job.createdAt),
            "enqueued": JSONValue(job.enqueuedAt), "started": JSONValue(job.startedAt), "ended": JSONValue(job.endedAt),
            "executions": JSONValue(job.executions), "progress": job.progress.map { .number($0) },
            "due": JSONValue(due), "result": returned, "failure": JSONValue(result?.failure),
        ])
    }

    static let schema: JSONValue = [
        "title": "Job", "type": "object", "required": ["id", "queue", "status", "call", "executions"],
        "properties": [
            "id": ["type": "string"], "queue": ["type": "string"],
            "status": ["type": "string", "enum": .array(JobStatus.allCases.map { .string($0.rawValue) })],
            "call": ["type": "string", "description": "The function and its arguments, for people."],
            "position": ["type": "integer", "description": "How many jobs come before it in its queue."],
            "created": ["type": "string", "format": "date-time"],
            "enqueued": ["type": "string", "format": "date-time"],
            "started": ["type": "string", "format": "date-time"], "ended": ["type": "string", "format": "date-time"],
            "due": ["type": "string", "format": "date-time", "description": "When a scheduled job enters its queue."],
            "executions": ["type": "integer"], "progress": ["type": "number"],
            "result": [
                "description": "What the function returned. Integers beyond int64, and results with NaN, are strings."
            ],
            "failure": ["type": "string"],
        ],
    ]
}

extension JobsOverview.QueueInfo {
    var json: JSONValue {
        .members([
            "name": .string(name), "queued": JSONValue(counts.queued), "started": JSONValue(counts.started),
            "finished": JSONValue(counts.finished), "failed": JSONValue(counts.failed),
            "deferred": JSONValue(counts.deferred), "scheduled": JSONValue(counts.scheduled),
            "paused": .bool(isPaused), "oldestSeconds": latency.map { .number($0.seconds) },
        ])
    }

    static let schema: JSONValue = [
        "title": "Queue", "type": "object",
        "required": ["name", "queued", "started", "finished", "failed", "deferred", "scheduled", "paused"],
        "properties": [
            "name": ["type": "string"], "queued": ["type": "integer"], "started": ["type": "integer"],
            "finished": ["type": "integer"], "failed": ["type": "integer"], "deferred": ["type": "integer"],
            "scheduled": ["type": "integer"], "paused": ["type": "boolean"],
            "oldestSeconds": ["type": "number", "description": "How long the next job has waited."],
        ],
    ]
}
