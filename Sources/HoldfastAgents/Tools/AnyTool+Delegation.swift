public import HoldfastJobs
import HoldfastRedis

/// Tools that start a job or another run. The result comes later, and a durable run waits for it without a worker. The
/// job or run is named after the key of the call, so a repeated call finds the first one.
extension AnyTool {
    /// A tool that enqueues a job, for workers in any language. The job's function gets the arguments of the call as
    /// keyword arguments.
    ///
    /// - Parameters:
    ///   - queue: The queue of these workers. It must be on the store of the runs.
    ///   - options: The options of the job. The id is always set by this tool. The result is kept for a week if the
    ///     options do not set another time.
    public static func job(
        name: String, description: String, parameters: JSONSchema, function: String, queue: Queue,
        options: JobOptions = JobOptions()
    ) -> AnyTool {
        AnyTool(name: name, description: description, parameters: parameters, effect: .idempotent) { call, context in
            let id = try JobID(context.workName)
            var options = options
            options.id = id
            options.resultTTL = options.resultTTL ?? .span(.seconds(7 * 86_400))
            let payload: JobPayload
            do throws(JobsError) {
                payload = try JobPayload(function: function, argumentsJSON: [], keywordsJSON: call.text)
            } catch {
                throw ToolError.refused(error.message)
            }
            _ = try await queue.enqueueOnce(NewJob(payload, options: options))
            throw ToolWait.job(id, queue: queue.name)
        }
    }

    /// A tool that asks another agent. The other agent answers in a separate run.
    ///
    /// - Parameters:
    ///   - agent: The name under which workers know it.
    ///   - takesOver: Whether the answer of the other agent becomes the answer of this run (a hand-off).
    public static func agent(
        name: String, description: String, agent: String, runs: AgentRuns, takesOver: Bool = false
    ) -> AnyTool {
        .agent(
            name: name, description: description, agent: agent, settings: .null, runs: runs, takesOver: takesOver)
    }
}
