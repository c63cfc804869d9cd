import HoldfastAgents
import HoldfastJobs
import HoldfastRedis
import HoldfastRuntime
import HoldfastWorkflows
import TestWorld

/// The agents, workflows and tools that make the runs of a sample, and that continue them in a later build.
///
/// The input of a run is its ``Plan``. Tools note each call in the store, so the sample knows what happened before the
/// upgrade. Journals of releases refer to the names and arguments here: add to them, and change none.
struct SampleWorker: Sendable {
    let sample: Sample
    /// Whether this is the worker before the upgrade. Only it meets the troubles that plans ask for.
    let isFirst: Bool
    /// The runs in which it has stopped for ever, as a process that is about to be killed.
    let stuck = Log<String>()

    var runs: AgentRuns { AgentRuns(sample.store) }

    /// Serves runs while `body` runs.
    func serve(_ queues: [String], while body: () async throws -> Void) async throws {
        let worker = try worker(queues, isBurst: false)
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { try await worker.run() }
            defer { group.cancelAll() }
            try await body()
        }
    }

    func worker(_ queues: [String], isBurst: Bool) throws -> Worker {
        var handlers = HandlerRegistry(locks: sample.locks)
        var runs = runs
        runs.witness = nil
        runs.serve(in: &handlers, workflows: steps, try Workflow(graph), agent: { try agent(for: $0) })
        handlers.register("sample.bill") { (bill: Bill, _: JobContext) in
            try await note("bill", for: bill.input)
            return "billed"
        }
        var configuration = WorkerConfiguration()
        configuration.concurrency = 64
        configuration.lease = .seconds(3600)
        configuration.maintenanceInterval = .milliseconds(50)
        configuration.burst = isBurst
        return try Worker(
            queues: queues.map { try QueueName($0) }, client: sample.store, handlers: handlers,
            configuration: configuration)
    }

    private struct Bill: Decodable { var input: String }

    // MARK: Calls

    /// The calls that a run has made, sorted: the tool, and the idempotency key without the run's id.
    func calls(of run: String) async throws -> [String] {
        let reply = try await sample.store.send(
            RedisCommand("LRANGE", RedisArgument(sample.store.configuration.key("calls:\(run)")), 0, -1))
        return (reply.array ?? []).compactMap(\.text).map { $0.replacing(" \(run):", with: " ") }.sorted()
    }

    private func note(_ call: String, for run: String) async throws {
        _ = try await sample.store.send(
            RedisCommand("RPUSH", RedisArgument(sample.store.configuration.key("calls:\(run)")), RedisArgument(call)))
    }

    /// Has an effect, and then meets the trouble that `input` names.
    private func act(_ name: String, _ input: String, _ context: ToolContext) async throws -> String {
        try await note("\(name) \(context.idempotencyKey)", for: context.runID)
        switch input {
        case "crash" where isFirst:
            stuck.add(context.runID)
            try await Gate().pass()
        case "unknown" where isFirst: throw ToolError.outcomeUnknown("the line went dead")
        case "refuse" where isFirst: throw ToolError.refused("the account is closed")
        case "later" where isFirst:
            throw ToolWait.until(sample.clock.wallTime.advanced(by: .seconds(3600)), because: "it is too early")
        default: break
        }
        return "\(name) did \(input)"
    }

    private func tools() throws -> [AnyTool] {
        let parameters = JSONSchema.object([.required("input", .string(length: 1...200))])
        func tool(_ name: String, _ effect: ToolEffect, _ approval: ToolApproval = .never) -> AnyTool {
            var tool = AnyTool(
                name: name, description: "Acts.", parameters: parameters, effect: effect, timeLimit: .seconds(600)
            ) { arguments, context in .string(try await act(name, arguments["input"]?.string ?? "", context)) }
            tool.approval = approval
            return tool
        }
        return [
            tool("look", .pure), tool("pay", .idempotent), tool("write", .fenced(resources: ["page"])),
            tool("mail", .unprotected(onUnknown: .askHuman)), tool("fax", .unprotected(onUnknown: .fail)),
            tool("ping", .unprotected(onUnknown: .repeat)), tool("refund", .idempotent, .always),
            tool("offer", .idempotent, ToolApproval(expires: .seconds(1800)) { _ in true }),
            .job(
                name: "bill", description: "Bills.", parameters: parameters, function: "sample.bill",
                queue: try Queue("billing", client: sample.store)),
            .agent(name: "delegate", description: "Asks.", agent: "clerk", runs: runs),
            .agent(name: "hand_over", description: "Leaves.", agent: "clerk", runs: runs, takesOver: true),
        ]
    }

    // MARK: Agents and workflows

    private func agent(for request: RunRequest) throws -> Agent? {
        guard ["clerk", "brief"].contains(request.agent) else { return nil }
        var limits = AgentLimits()
        limits.attempts = 3
        if request.agent == "brief" { limits.turns = 1 }
        // A run asks a model that was down again after ten seconds. With this clock it waits longer than the test.
        let later = ManualClock(isRunning: true)
        later.setWallTime(ahead: .seconds(1800))
        let runtime = isFirst && request.input.hasSuffix("outage") ? later : sample.clock
        return Agent(
            model: PlanModel(input: request.input, stuck: isFirst ? stuck : nil), tools: try ToolSet(tools()),
            instructions: "Follow the plan.", limits: limits, runtime: runtime)
    }

    /// Follows a plan, and returns the results of all steps. Beside tools it knows `ask` and `rest`. It makes the calls
    /// of a longer turn as idempotent steps at the same time.
    private var steps: Workflow<String, String> {
        Workflow("steps") { (run, input: String) -> String in
            var results: [String] = []
            for turn in Plan(input).turns {
                let call = turn[0]
                if turn.count > 1 {
                    results += try await run.all(
                        turn.map { call in Step(call.name, .idempotent) { try await act(call.name, call.input, $0) } })
                } else if call.name == "ask" {
                    results.append(try await run.ask("ask", about: call.input).isApproved ? "yes" : "no")
                } else if call.name == "rest" {
                    try await run.pause("rest", for: .seconds(3600))
                } else if let tool = try tools().first(where: { $0.name == call.name }) {
                    results.append(try await run.call(tool, call.arguments).string ?? "")
                }
            }
            return results.joined(separator: " | ")
        }
    }

    struct Claim: GraphState {
        var notes: [String] = []

        init(_ input: String) { notes = [input] }

        mutating func apply(_ update: String) { notes.append(update) }
    }

    /// Two nodes at the same time, a question, and a payment. The input is the trouble of the node `score`.
    var graph: Graph<Claim> {
        var graph = Graph<Claim>("claim", start: "read", "score")
        graph.node("read", .pure) { _, step in [try await act("read", "it", step)] }
        graph.node("score", .idempotent) { claim, step in [try await act("score", claim.notes[0], step)] }
        graph.question("approve", about: { $0.notes }) { _, answer in [answer.isApproved ? "yes" : "no"] }
        graph.node("pay", .idempotent) { _, step in [try await act("pay", "it", step)] }
        graph.join("read", "score", to: "approve")
        graph.choice(after: "approve", among: "pay") { $0.notes.last == "yes" ? ["pay"] : [] }
        return graph
    }
}
