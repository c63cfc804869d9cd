import HoldfastJobs
import HoldfastRuntime

@testable import HoldfastAgents
@testable import HoldfastRunCore
@testable import HoldfastWorkflows

/// The agents, workflows and tools of a race, as one machine executes them.
struct RaceCast: Sendable {
    let outside: RaceWorld
    let process: WorkerProcess
    let runs: AgentRuns

    var handlers: HandlerRegistry {
        var handlers = HandlerRegistry()
        runs.serve(in: &handlers, names: [], observe: { _, _ in }, performer: { try performer(named: $0.agent) })
        for racer in outside.racers {
            handlers.register(racer.id) { (seen: RaceWorld.Seen, context: JobContext) in
                try await outside.deliver(racer, seen, key: context.jobID.text, on: process)
            }
        }
        return handlers
    }

    private func performer(named name: String) throws -> RunPerformer {
        guard let racer = outside.racers.first(where: { $0.id == name }) else { throw Unexpected(name) }
        var look = AnyTool(name: "look", description: "Looks.", effect: .pure) { _, _ in
            return try JSONValue(encoding: outside.writes)
        }
        look.sharedNames = SharedNames(reads: declaredReads(of: racer))
        let write = try write(racer)
        guard racer.isWorkflow else {
            var agent = Agent(
                model: HastyModel(machine: process.machine), tools: try ToolSet([look, write]), runtime: process.machine
            )
            (agent.limits.turns, agent.limits.corrections) = (100, 100)
            return .agent(agent)
        }
        let workflow = Workflow<String, String>("steps") { [look] run, _ in
            while true {
                do {
                    _ = try await run.call(write, try await run.call(look, [:]))
                    return "done"
                } catch let failure as StepFailure where !failure.mayHaveTakenEffect { world.reach("conflict") }
            }
        }
        return .program(workflow.program)
    }

    private func declaredReads(of racer: RaceWorld.Racer) -> [NameTemplate] {
        (world.mutant == .readsOff ? [racer.written] : racer.names).map { "\($0)" }
    }

    private func write(_ racer: RaceWorld.Racer) throws -> AnyTool {
        let schema = JSONSchema.object([.required("a", .integer()), .required("b", .integer())])
        var tool = AnyTool(name: "write", description: "Writes.", parameters: schema, effect: racer.effect) {
            do {
                return try await outside.deliver(racer, try $0.decoded(), key: $1.idempotencyKey, on: process)
            } catch is Refused {
                throw ToolError.refused("no")
            }
        }
        if racer.isJob {
            tool = .job(
                name: "write", description: "Writes.", parameters: schema, function: racer.id,
                queue: try Queue("jobs", client: runs.client), effect: racer.effect)
        }
        tool.approval = racer.needsApproval ? .always : .never
        tool.sharedNames = SharedNames(reads: declaredReads(of: racer), writes: ["\(racer.written)"])
        return tool
    }
}

/// Writes what follows from the last read that it has seen. After a refusal it sometimes writes again without a read,
/// or with a read in the same answer.
private struct HastyModel: Model {
    let machine: Machine

    func complete(_ request: ModelRequest) async throws(ModelError) -> ModelResponse {
        do {
            try await machine.sleep(for: .milliseconds(world.oneIn(2) ? 0 : 10))
        } catch { throw .cancelled }
        let results = request.messages.compactMap { if case .tool(_, let text) = $0 { text } else { nil } }
        if results.contains(where: { $0.hasSuffix("done") }) { return ModelResponse(text: "done") }
        var wanted = [("look", "{}")]
        if let seen = results.last(where: { $0.hasPrefix(#"{"a""#) }) {
            if seen == results.last || world.oneIn(4) {
                wanted = [("write", seen)]
            } else if world.oneIn(3) {
                wanted.append(("write", seen))
            }
        }
        let calls = wanted.map { ToolCall(id: machine.randomHex(bytes: 4), tool: $0, arguments: $1) }
        return ModelResponse(text: nil, calls: calls, finishReason: .toolCalls)
    }
}
