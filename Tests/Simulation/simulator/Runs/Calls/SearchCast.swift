import HoldfastJobs
import HoldfastRuntime

@testable import HoldfastAgents
@testable import HoldfastRunCore
@testable import HoldfastWorkflows

/// The agents, workflows and tools of a plan, as one machine executes them.
struct SearchCast: Sendable {
    struct Arguments: Decodable { var amount: Int? }

    let outside: SearchWorld
    let process: WorkerProcess
    let runs: AgentRuns

    // Only an invalid name throws, and this one is fixed.
    var queue: Queue { try! Queue("jobs", client: runs.client) }

    func performer(named name: String) throws -> RunPerformer {
        guard let node = outside.plan.root.family.first(where: { $0.name == name }) else {
            return .agent(
                Agent(model: HostileModel(outside: outside, process: process, node: nil), runtime: process.machine))
        }
        let tools = node.intents.map { tool($0, of: node) }
        if node.isWorkflow { return .program(workflow(tools).program) }
        let look = AnyTool(name: "look", description: "Looks.", effect: .pure) { _, _ in "seen" }
        var agent = Agent(
            model: HostileModel(outside: outside, process: process, node: node), tools: try ToolSet(tools + [look]),
            runtime: process.machine)
        if name == outside.plan.root.name { agent.limits.tokens = outside.plan.answers }
        return .agent(agent)
    }

    /// Tries a step again that is said to have had no effect. Any other failure of a step ends the run.
    private func workflow(_ tools: [AnyTool]) -> Workflow<String, String> {
        Workflow("steps") { run, _ in
            for tool in tools {
                let arguments: JSONValue = tool.parameters.json["required"]?[0] == "input" ? ["input": "go"] : [:]
                do { _ = try await run.call(tool, arguments) } catch let failure as StepFailure {
                    if failure.mayHaveTakenEffect { throw failure }
                    _ = try await run.call(tool, arguments)
                }
            }
            return "done"
        }.refusals(StepFailure.self)
    }

    private func tool(_ intent: SearchPlan.Intent, of node: SearchPlan.Node) -> AnyTool {
        let (name, schema) = (intent.name, JSONSchema.object([.optional("amount", .integer())]))
        var tool: AnyTool
        switch intent.kind {
        case .child(let child): tool = .agent(name: name, description: name, agent: child.name, runs: runs)
        case .job, .slowJob:
            var options = JobOptions()
            if case .slowJob = intent.kind { options.start = .after(.seconds(3600)) }
            tool = .job(
                name: name, description: name, parameters: schema, function: name, queue: queue, effect: intent.effect,
                options: options)
        case .local:
            tool = AnyTool(name: name, description: name, parameters: schema, effect: intent.effect) { _, context in
                if let last = process.lastStep, last.node == node.name, last.number < context.step {
                    world.violate(.shutdown, "\(name) began in a worker that stops")
                }
                if context.attempt <= outside.fences[context.idempotencyKey] ?? 0 { throw Unexpected("fenced") }
                do {
                    return try await outside.deliver(
                        intent, key: context.idempotencyKey, on: process, step: (node.name, context.step))
                } catch is Refused {
                    throw ToolError.refused("no")
                }
            }
        case .task:
            tool = .delegating(name: name, description: name, parameters: schema, effect: intent.effect) { _, context in
                try await poll(intent, context)
            }
        }
        tool.lookUp = outside.lookUp(of: intent, on: process.machine)
        tool.approval = intent.needsApproval ? .always : .never
        return tool
    }

    /// Starts the work once for each generation. A later attempt gets its outcome.
    private func poll(_ intent: SearchPlan.Intent, _ context: ToolContext) async throws -> JSONValue {
        let id = "\(context.workName)-\(context.generation)"
        if let known = outside.tasks[id] { return try known.get() }
        outside.tasks[id] = .failure(.outcomeUnknown("the task was lost"))
        do {
            let value = try await outside.deliver(intent, key: context.workName, on: process)
            outside.tasks[id] = .success(value)
        } catch is Refused {
            outside.tasks[id] = .failure(.refused("no"))
        } catch is Unexpected {}
        throw ToolWait.until(process.machine.wallTime)
    }
}

/// Asks again for whatever it reads has not happened, and answers differently each time. It also compares what it reads
/// with the ledger.
private struct HostileModel: Model {
    let outside: SearchWorld
    let process: WorkerProcess
    /// Nil for a later run of the root's thread, which only listens.
    let node: SearchPlan.Node?

    func complete(_ request: ModelRequest) async throws(ModelError) -> ModelResponse {
        var (tools, results): ([String: String], [String: [String]]) = ([:], [:])
        var said: [String] = []
        for message in request.messages {
            switch message {
            case .assistant(_, let calls): for call in calls { tools[call.id] = call.tool }
            case .tool(let id, let text): results[tools[id] ?? "", default: []].append(text)
            case .user(let text): said.append(text)
            case .system: break
            }
        }
        outside.read.formUnion(said)
        for intent in (node ?? outside.plan.root).intents { check(intent, results[intent.name] ?? []) }
        let usage = TokenUsage(input: 1)
        guard let node else {
            checkOrder(said)
            return ModelResponse(text: "noted", usage: usage)
        }
        if outside.isFrozen { world.violate(.cancel, "\(node.name) asked its model after the cancellation") }
        if process.lastStep?.node == node.name {
            world.violate(.shutdown, "\(node.name) asked its model in a worker that stops")
        }
        let open = node.turns.map { turn in
            turn.filter { intent in
                let read = results[intent.name] ?? []
                return read.count < 2 && read.allSatisfy(Self.deniesEffect)
            }
        }
        guard var wanted = open.first(where: { !$0.isEmpty })?.map({ ($0.name, $0.child != nil) }) else {
            return ModelResponse(text: "done", usage: usage)
        }
        if world.oneIn(2) { wanted.reverse() }
        if world.oneIn(6) { wanted = [("look", false)] }
        let calls = wanted.map { name, isChild in
            ToolCall(
                id: process.machine.randomHex(bytes: 4), tool: name, arguments: isChild ? #"{"input":"go"}"# : "{}")
        }
        return ModelResponse(text: nil, calls: calls, finishReason: .toolCalls, usage: usage)
    }

    private static func deniesEffect(_ result: String) -> Bool {
        (result.contains("Error: ") || result.contains("was not made")) && !result.contains("taken effect")
    }

    private func check(_ intent: SearchPlan.Intent, _ results: [String]) {
        guard let last = results.last else { return }
        let count = outside.count(intent)
        if count > 0, results.allSatisfy(Self.deniesEffect) {
            world.violate(.once, "\(intent.name) has happened, but the model reads: \(last)")
        }
        guard last.hasSuffix("done"), intent.child == nil else { return }
        if count == 0, intent.effect != .pure { world.violate(.truth, "\(intent.name) has not happened, but is done") }
        if outside.edits.contains(intent.name), results.count == 1, outside.plan.root.name == node?.name,
            !last.contains(#"A person changed the arguments of this call to {"amount":2}"#)
        {
            world.violate(.truth, "the model does not read that a person changed \(intent.name)")
        }
    }

    /// The inputs of the thread come in the order of their acceptance, from the last one that replaced the others.
    private func checkOrder(_ said: [String]) {
        let thread = outside.thread
        let inputs = said.filter { text in thread.contains { $0.id == text } }
        guard let own = thread.firstIndex(where: { $0.id == inputs.last }) else { return }
        let first = thread[...own].lastIndex { $0.policy == .replace } ?? 0
        // The root leaves no input if it is a workflow, or has ended before the thread was replaced.
        let later = inputs.filter { $0 != SearchWorld.root }
        if later != thread[max(first, 1)...own].map(\.id), later != thread[1...own].map(\.id) {
            world.violate(.input, "the model reads \(inputs) of \(thread)")
        }
    }
}
