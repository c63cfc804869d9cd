import HoldfastAgents
import HoldfastJobs
import HoldfastRedis
import RedisFixture
import Synchronization
import TestWorld
import Testing

/// A store with nothing in it, and what a test does with runs there.
struct RunFixture: Sendable {
    let server: RedisServer
    let client: RedisClient
    let runs: AgentRuns

    static func with(
        _ arguments: [String] = [], _ body: @escaping @Sendable (RunFixture) async throws -> Void
    ) async throws {
        try await RedisServer.with(arguments) { server in
            let client = RedisClient(server.configuration, scripts: JobScripts.all)
            let result: Result<Void, any Error>
            do {
                result = .success(
                    try await body(RunFixture(server: server, client: client, runs: AgentRuns(client))))
            } catch { result = .failure(error) }
            await client.close()
            try result.get()
        }
    }

    /// Executes a run here, until it is over or waits for a person.
    @discardableResult
    func run(
        _ agent: Agent, _ input: String = "go", id: String = "r", thread: String? = nil,
        policy: AgentRuns.ThreadPolicy = .reject
    ) async throws -> RunInfo {
        let request = RunRequest(agent: "test", input: input, thread: thread)
        return try await runs.run(request, id: id, policy: policy) { _ in agent }
    }

    func resume(_ agent: Agent, id: String = "r") async throws -> RunInfo {
        try await runs.resume(id) { _ in agent }
    }

    /// Runs a worker for runs of `agent` as long as `body` runs.
    func serving<Value: Sendable>(
        _ agent: @escaping AgentRuns.Directory, _ body: @escaping @Sendable () async throws -> Value
    ) async throws -> Value {
        var handlers = HandlerRegistry()
        runs.serve(in: &handlers, agent: agent)
        var configuration = WorkerConfiguration()
        // No lease ends because the machine is busy, or because a server takes long to start.
        configuration.lease = .seconds(60)
        configuration.grace = .milliseconds(100)
        configuration.maintenanceInterval = .milliseconds(100)
        let worker = try Worker(
            queues: [runs.queue], client: client, handlers: handlers, configuration: configuration)
        return try await worker.run(while: body)
    }

    func events(of id: String = "r") async throws -> [RunEvent] { try await runs.entries(of: id).map(\.event) }

    func end(of id: String = "r") async throws -> RunEnd? {
        guard case .finished(let end)? = try await events(of: id).last else { return nil }
        return end
    }

    /// Waits until a run has a status.
    func until(_ status: RunStatus, id: String = "r") async throws {
        try await eventually { try await runs.info(id)?.status == status }
    }
}

extension Agent {
    /// One that follows a script.
    static func scripted(
        _ tools: [any Tool], limits: AgentLimits = AgentLimits(), _ turns: ScriptedModel.Turn...
    ) throws -> Agent {
        var limits = limits
        // A call that keeps failing would otherwise be tried for two minutes.
        if limits.retry == .steps { limits.attempts = 3 }
        return Agent(
            model: ScriptedModel(turns: turns), tools: try ToolSet(tools), instructions: "Be brief.", limits: limits)
    }
}

/// A tool made of a closure, which counts its calls.
func tool(
    _ name: String, _ log: CallLog, _ effect: ToolEffect = .idempotent, approval: ToolApproval = .never,
    _ body: @escaping @Sendable (JSONValue, ToolContext) async throws -> JSONValue = { _, _ in "done" }
) -> AnyTool {
    var tool = AnyTool(
        name: name, description: name, parameters: .object([.optional("amount", .integer())]), effect: effect
    ) { arguments, context in
        log.add("\(context.idempotencyKey) \(context.attempt) \(arguments.text)")
        return try await body(arguments, context)
    }
    tool.approval = approval
    return tool
}

/// A model that counts its questions, and words every answer in another way.
final class CountingModel: Model {
    let script: ScriptedModel
    let asked = Counter()

    init(_ turns: ScriptedModel.Turn...) { script = ScriptedModel(turns: turns) }

    func complete(_ request: ModelRequest) async throws(ModelError) -> ModelResponse {
        let number = asked.increment()
        var answer = try await script.complete(request)
        for index in answer.calls.indices { answer.calls[index].id = "call-\(number)-\(index)" }
        answer.text = answer.text.map { "\($0) (\(number))" }
        return answer
    }
}
