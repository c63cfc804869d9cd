import HoldfastAgents
import HoldfastJobs
import HoldfastLocks
import HoldfastRedis
import HoldfastRuntime
import HoldfastWorkflows

/// Makes the steps that a client describes.
struct StepContext: Sendable {
    let peer: Peer
    let runs: AgentRuns
    let servers: BridgeServers
    /// The fencing token of the execution.
    let token: Int64

    private var runtime: any Runtime { runs.client.runtime }

    /// - Parameters:
    ///   - request: Gets the attempts of the step.
    ///   - undoRequest: Gets those of its undo. Nil while the code has not ended.
    func order(
        _ step: Fields, for request: Int64, undoRequest: @escaping @Sendable () -> Int64?
    ) throws -> StepOrder {
        let (name, arguments): (String, JSONValue) = (try step.text("name"), step["arguments"] ?? [:])
        guard (1...200).contains(name.utf8.count) else {
            throw BridgeError(.invalid, "the name of a step must have 1 to 200 bytes")
        }
        var order: StepOrder
        switch try step.optionalText("kind") ?? "code" {
        case "code": order = try code(step, arguments) { (request, [:]) }
        case "question": order = .question(name, about: arguments, expires: try step.span("expires")) { $0.json }
        case "sleep":
            order = .pause(name, for: try step.span("seconds") ?? .zero, runtime)
            order.key = StepOrder.anyArguments
        case "job": order = StepOrder(try job(name, step), arguments)
        case "run":
            let child: AnyTool = .agent(name: name, description: name, agent: try step.text("agent"), runs: runs)
            order = StepOrder(child, try child.parameters.checked(arguments))
        default: throw BridgeError(.invalid, "kind must be code, question, sleep, job or run")
        }
        if let key = try step.optionalText("key"), !key.isEmpty { (order.key, order.keepsFirstArguments) = (key, true) }
        if let undo = step["undo"].map(Fields.init) {
            // Mistakes must show now, and not when the run has failed.
            let checked: StepOrder = try code(undo, arguments) { (request, [:]) }
            order.undo = { result in
                (try? code(undo, arguments) {
                    (undoRequest() ?? request, ["undo": .integer(request), "result": result])
                })
                    ?? checked
            }
        }
        return order
    }

    /// A step whose function the client executes.
    /// - Parameter address: The request that gets an attempt, and further fields for it.
    private func code(
        _ step: Fields, _ arguments: JSONValue, address: @escaping @Sendable () -> (Int64, [String: JSONValue])
    ) throws -> StepOrder {
        let name: String = try step.text("name")
        let timeLimit: Duration = try step.span("timeout") ?? .seconds(60)
        let locks: [String] = try step.texts("locks")
        var tool: AnyTool = AnyTool(
            name: name, description: name, parameters: Self.anyObject, effect: try step.effect(), timeLimit: timeLimit
        ) { given, context in
            let attempt: @Sendable (Lease?) async throws -> JSONValue = { lease in
                var (request, fields): (Int64, [String: JSONValue]) = address()
                fields.merge(context.fields(token: lease?.token.rawValue ?? token)) { $1 }
                if given != arguments { fields["arguments"] = given }
                return try await peer.attempt(for: request, fields)
            }
            if locks.isEmpty { return try await attempt(nil) }
            let cluster: LockCluster
            do { cluster = try await servers.locks() } catch {
                throw Postponement.of(context, after: nil, because: "\(error)", runtime)
            }
            // A person may have changed the arguments.
            let names: [String] = locks.map { Self.filled($0, with: given) }
            return try await cluster.withLocks(names, for: context, timeLimit: timeLimit, attempt)
        }
        tool.approval = try ApprovalCondition.approval(step["approve"])
        var retry: HoldfastAgents.RetryPolicy = .steps
        retry.attempts = Int(max(1, try step.optionalInteger("attempts") ?? Int64(retry.attempts)))
        return StepOrder(tool, arguments, retry: retry)
    }

    private func job(_ name: String, _ step: Fields) throws -> AnyTool {
        var options: JobOptions = JobOptions()
        options.timeout = try step.span("timeout") ?? options.timeout
        return .job(
            name: name, description: name, parameters: Self.anyObject, function: try step.text("function"),
            queue: try Queue(try step.text("queue"), client: runs.client, keys: runs.keys), effect: try step.effect(),
            options: options)
    }

    /// Puts arguments into a name such as `order/{order}`, as the tools of agent files do.
    private static func filled(_ name: String, with arguments: JSONValue) -> String {
        name.replacing(/\{([^{}]+)\}/) { match in
            let value: JSONValue = arguments[String(match.1)] ?? .null
            return value.string ?? value.text
        }
    }

    private static let anyObject: JSONSchema = .verbatim(["type": "object"])
}

extension ToolContext {
    /// What the function of a step or a tool is told about its call.
    func fields(token: Int64?) -> [String: JSONValue] {
        [
            "run": .string(runID), "key": .string(idempotencyKey), "attempt": .integer(Int64(attempt)),
            "token": token.map { .integer($0) } ?? .null, "context": .object(values.all.mapValues { .string($0) }),
        ]
    }
}

extension PersonsAnswer {
    fileprivate var json: JSONValue {
        switch self {
        case .approved(let details, let by): ["approved": true, "details": details, "by": .string(by)]
        case .denied(let reason, let by): ["approved": false, "reason": .string(reason), "by": .string(by)]
        case .expired: ["approved": false, "expired": true]
        }
    }
}
