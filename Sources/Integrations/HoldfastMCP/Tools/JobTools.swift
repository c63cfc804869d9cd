import HoldfastAgents
import HoldfastJobs
import HoldfastRedis
import HoldfastRuntime

/// Tools for work that others do in the background.
struct JobTools: Sendable {
    let store: RedisClient
    let keys: RQKeys
    let jobGuard: JobGuard

    var all: [AnyTool] { [start, get] }

    /// How long a result can be asked for.
    private static let retention = Duration.seconds(7 * 86_400)
    private static let queue = JSONSchema.Property.optional(
        "queue",
        .string(length: 1...QueueName.maximumLength, description: "The queue of the workers", default: "default"))
    private static func id(_ description: String) -> JSONSchema.Property {
        .required("id", .string(length: 1...JobID.maximumLength, description: description))
    }

    private var start: AnyTool {
        AnyTool(
            name: "start_job",
            description: """
                Lets a worker call a function in the background and returns at once. Choose an id that names the work; \
                a second call with the same id starts nothing, but tells how the first one stands. For new work take a \
                new id. Ask get_job for the result. Use only functions that you know the workers to have.
                """,
            parameters: .object([
                Self.id("A name for this work, of letters, digits, _ and -, for example report-2026-12"), Self.queue,
                .required(
                    "function",
                    .string(
                        length: 1...JobPayload.maximumFunctionLength,
                        description: "The whole name of the function, for example reports.build")),
                .optional(
                    "arguments",
                    .verbatim([
                        "type": "array", "items": [:], "description": "Arguments without names, for example [800, 600]",
                    ])),
                .optional(
                    "named_arguments",
                    .verbatim([
                        "type": "object",
                        "description": "Arguments that have names, for example {\"to\": \"bob\"}",
                    ])),
            ]), effect: .idempotent
        ) { arguments, _ in
            try await perform { () async throws(JobsError) in
                let id = try JobID(arguments.text("id"))
                let queue = try Queue(arguments.text("queue"), client: store, keys: keys)
                let payload = try JobPayload(
                    function: arguments.text("function"),
                    argumentsJSON: (arguments["arguments"]?.array ?? []).map(\.text),
                    keywordsJSON: arguments["named_arguments"]?.text)
                let job: NewJob = try await jobGuard.admit(
                    NewJob(payload, options: JobOptions(id: id, resultTTL: .span(Self.retention))), to: queue)
                if try await queue.enqueueOnce(job) { return Self.report(id, .queued, isNew: true) }
                return Self.report(id, try await queue.fetch(id)?.status ?? .finished, isNew: false)
            }
        }
    }

    private var get: AnyTool {
        AnyTool(
            name: "get_job",
            description: """
                Tells how a job stands, and its result when it has one. While the status is not finished or failed, \
                call it again, best with wait_seconds. The result can be had for a week.
                """,
            parameters: .object([
                Self.id("The id that start_job got"), Self.queue, Parameter.wait("How long to wait for the result"),
            ]),
            effect: .pure
        ) { arguments, _ in
            try await perform { () async throws(JobsError) in
                let id = try JobID(existing: arguments.text("id"))
                let queue = try Queue(arguments.text("queue"), client: store, keys: keys)
                if let job = try await queue.fetch(id), jobGuard.hides(job.id.text, in: job.queue.text) {
                    throw JobsError(.invalid, "the job \(id) is Holdfast's own")
                }
                let result: JobResult
                do throws(JobsError) {
                    result = try await queue.wait(for: id, patience: .seconds(arguments.number("wait_seconds")))
                } catch {
                    guard error.code == .timedOut, let job = try await queue.fetch(id) else { throw error }
                    return Self.report(id, job.status)
                }
                if result.outcome == .successful {
                    let value = result.returnValue.map(JSONValue.init(result:)) ?? .null
                    return ["id": .string(id.text), "status": "finished", "result": value]
                }
                let reason = result.failure ?? "nothing says why"
                return [
                    "id": .string(id.text), "status": "failed", "reason": .string(String(reason.suffix(4000))),
                ]
            }
        }
    }

    private static func report(_ id: JobID, _ status: JobStatus, isNew: Bool? = nil) -> JSONValue {
        var result: [String: JSONValue] = ["id": .string(id.text), "status": .string(status.rawValue)]
        result["started_now"] = isNew.map { .bool($0) }
        return .object(result)
    }

    private func perform(_ body: () async throws(JobsError) -> JSONValue) async throws(ToolError) -> JSONValue {
        do { return try await body() } catch {
            switch error.code {
            case .noSuchJob: throw .refused("\(error.message); start it with start_job")
            case .redis where error.redis?.outcome != .notSent: throw .outcomeUnknown(error.message)
            default: throw .refused(error.message)
            }
        }
    }
}
