public import HoldfastJobs
import HoldfastRedis
import HoldfastRuntime
import HoldfastValues

/// Tools that start a job or another run. The result comes later, and a durable run waits for it without a worker. The
/// job or run is named after the key of the call, so an interrupted attempt finds it again.
extension AnyTool {
    /// A tool that enqueues an unprotected job: if the job fails or loses its worker, a person is asked. See
    /// ``job(name:description:parameters:function:queue:effect:options:)``.
    public static func job(
        name: String, description: String, parameters: JSONSchema, function: String, queue: Queue,
        options: JobOptions = JobOptions()
    ) -> AnyTool {
        .job(
            name: name, description: description, parameters: parameters, function: function, queue: queue,
            effect: .unprotected(onUnknown: .askHuman), options: options)
    }

    /// A tool that enqueues a job, for workers in any language. The job's function gets the arguments of the call as
    /// keyword arguments. It says that it did nothing with an error of a type named `Refused`.
    ///
    /// - Parameters:
    ///   - queue: The queue of these workers. It must be on the store of the runs.
    ///   - effect: What happens if the function runs twice. Its job has the same id each time.
    ///   - options: The options of the job. The id is always set by this tool. The result is kept for a week if the
    ///     options do not set another time.
    public static func job(
        name: String, description: String, parameters: JSONSchema, function: String, queue: Queue,
        effect: ToolEffect, options: JobOptions = JobOptions()
    ) -> AnyTool {
        .delegating(name: name, description: description, parameters: parameters, effect: effect) { call, context in
            let id = try JobID(context.workName)
            var options = options
            (options.id, options.isIDChosen) = (id, false)
            options.resultTTL = options.resultTTL ?? .span(.seconds(7 * 86_400))
            (options.generation, options.isAtMostOnce) = (context.generation, !effect.isRepeatable)
            (options.marks, options.lackedGuards) = (context.witness?.marks, context.lackedGuards)
            // In the run's own partition, the script that cancels the run cancels the job too.
            let own: RunStore = try await AgentRuns(queue.client, keys: queue.keys).store.holding(context.runID)
            do throws(JobsError) {
                let payload = try JobPayload(function: function, argumentsJSON: [], keywordsJSON: call.text)
                _ = try await queue.enqueueOnce(NewJob(payload, options: options), beside: own.client)
            } catch {
                if error.redis != nil { throw error }
                throw ToolError.notMade(error.message)
            }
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
            name: name, description: description, agent: agent, runs: runs, takesOver: takesOver, onUnknown: .askHuman)
    }

    /// A tool that asks another agent, with rules for its run.
    ///
    /// - Parameters:
    ///   - onUnknown: What happens if that run ends while one of its calls may have taken effect. Repeating the call
    ///     resumes the run.
    ///   - timeLimit: How long workers may execute that run. Nil leaves that to its agent.
    ///   - settings: What workers need to know beside the agent's name, as in ``RunRequest/settings``.
    public static func agent(
        name: String, description: String, agent: String, runs: AgentRuns, takesOver: Bool = false,
        onUnknown: ToolEffect.UnknownPolicy, timeLimit: Duration? = nil, settings: JSONValue = .null
    ) -> AnyTool {
        let question = JSONSchema.string(length: 1...100_000, description: "All that the other agent needs to know")
        var tool: AnyTool = .child(
            name: name, description: description, input: question,
            like: RunRequest(agent: agent, input: "", settings: settings),
            runs: runs, onUnknown: onUnknown, timeLimit: timeLimit)
        tool.endsRun = takesOver
        return tool
    }

    /// A tool that starts a run below the caller's, and waits for its result.
    /// - Parameters:
    ///   - template: The request without its input. Its context and its labels add to those of the caller.
    ///   - execute: Is called when the run exists, to execute it in place of a worker.
    package static func child(
        name: String, description: String, input: JSONSchema, like template: RunRequest, runs: AgentRuns,
        onUnknown: ToolEffect.UnknownPolicy = .askHuman, timeLimit: Duration? = nil,
        execute: (limit: Duration, body: @Sendable (JSONValue, ToolContext) async throws -> Void)? = nil
    ) -> AnyTool {
        var tool: AnyTool = AnyTool(
            name: name, description: description, parameters: .object([.required("input", input)]),
            effect: .unprotected(onUnknown: onUnknown), timeLimit: execute?.limit ?? .seconds(60)
        ) { call, context in
            var request: RunRequest = template
            request.input = call["input"]?.string ?? ""
            request.parent = context.runID
            request.context.values.merge(context.values.values) { own, _ in own }
            request.context.secrets.merge(context.values.secrets) { own, _ in own }
            if let parent = context.parent {
                request.labels.merge(parent.labels) { own, _ in own }
                request.startedBy = parent.startedBy
                request.inherited = parent.bequest
                request.inherited?.timeLimit = timeLimit
            }
            let id: String = context.childID
            try await runs.startChild(request, id: id, for: context)
            try await execute?.body(call, context)
            throw ToolWait.run(id)
        }
        tool.rules.startsRun = true
        tool.isDelegating = true
        return tool
    }

    /// A tool that only starts work elsewhere, or finds the work that an earlier attempt has started. `effect` is that
    /// of the work. `body` throws ``ToolError`` about the work; after any other error it is called again.
    package static func delegating(
        name: String, description: String, parameters: JSONSchema, effect: ToolEffect,
        body: @escaping @Sendable (JSONValue, ToolContext) async throws -> JSONValue
    ) -> AnyTool {
        var tool = AnyTool(name: name, description: description, parameters: parameters, effect: effect, body: body)
        tool.isDelegating = true
        return tool
    }
}

extension AgentRuns {
    /// Starts the run of a call. In a later generation it resumes that run, so that its finished calls stay done.
    fileprivate func startChild(_ request: RunRequest, id: String, for context: ToolContext) async throws {
        let generation: Int = context.generation
        if request.inherited?.depth ?? 0 < 0 {
            throw ToolError.notMade("too many agents have passed this task on: do it without asking another one")
        }
        let reply: RedisReply
        do throws(RunError) {
            if try await start(request, id: id).isNew || generation == 0 { return }
            let event: RunEvent = .reopened(turns: AgentLimits().turns, by: "the run \(request.parent ?? "")")
            reply = try await store.holding(id).reopen(id, with: event, generation: generation)
        } catch {
            if case .store = error { throw error }
            if case .otherRequest = error, generation > 0 {
                throw ToolError.outcomeUnknown("the run \(id) has begun, and cannot be resumed with another input")
            }
            // An earlier attempt has started the run. Its release may have written the same input in another form.
            if case .otherRequest = error, context.attempt > 1, try await info(id)?.parent == request.parent { return }
            throw ToolError.notMade(error.description)
        }
        guard reply.array?.first?.text == "ending" else { return }
        let time: WallTime = client.runtime.wallTime.advanced(by: .seconds(1))
        throw ToolWait.until(time, because: "the run \(id) must end before it can be resumed")
    }
}
