import HoldfastAgents
import HoldfastJobs
import HoldfastRedis

/// Looks at the jobs of some queues.
struct JobTools: Sendable {
    private let queues: [Queue]

    /// - Throws: `JobsError` for a name that no queue can have.
    init(_ names: [String], store: RedisClient, keys: RQKeys) throws {
        queues = try names.map { try Queue($0, client: store, keys: keys) }
    }

    var all: [any Tool] {
        let names = JSONSchema.choice(queues.map(\.name.text))
        return [
            AnyTool(
                name: "count_jobs", description: "Counts a queue's jobs by their state.",
                parameters: .object([.required("queue", names)]), effect: .pure, body: count),
            AnyTool(
                name: "show_job", description: "Shows the state of a job, and its result or why it failed.",
                parameters: .object([.required("id", .string(length: 1...200, description: "The job's id"))]),
                effect: .pure, body: show),
        ]
    }

    @Sendable private func count(_ arguments: JSONValue, _ context: ToolContext) async throws -> JSONValue {
        guard let queue = queues.first(where: { $0.name.text == arguments["queue"]?.string }) else {
            throw ToolError.refused("there is no such queue")
        }
        let counts = try await queue.counts()
        return [
            "queued": .integer(Int64(counts.queued)), "started": .integer(Int64(counts.started)),
            "finished": .integer(Int64(counts.finished)), "failed": .integer(Int64(counts.failed)),
            "deferred": .integer(Int64(counts.deferred)), "scheduled": .integer(Int64(counts.scheduled)),
        ]
    }

    @Sendable private func show(_ arguments: JSONValue, _ context: ToolContext) async throws -> JSONValue {
        let id = try JobID(existing: try arguments.word("id"))
        guard let first = queues.first, let job = try await first.fetch(id),
            let queue = queues.first(where: { $0.name == job.queue })
        else { throw ToolError.refused("there is no such job in \(queues.map(\.name.text).joined(separator: ", "))") }
        var members: [String: JSONValue] = ["state": .string(job.status.rawValue)]
        if let result = try await queue.result(of: id) {
            members["failure"] = result.failure.map { .string($0) }
            members["result"] = result.returnValue.map(JSONValue.init(result:))
        }
        return .object(members)
    }
}
