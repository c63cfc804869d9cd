import HoldfastAgents
import HoldfastJobs
package import HoldfastLocks
package import HoldfastRedis
import HoldfastRuntime
import HoldfastWorkflows

/// Measures durable runs of an agent whose model answers immediately and whose tool does nothing. What remains is the
/// runtime's own cost per step; a step is an answer, a call and its result.
package struct AgentLoad: Sendable {
    /// The number of steps in the measured run, 10 to 1000.
    package var steps: Int
    /// The number of simultaneous runs for measuring the throughput.
    package var runs = 64
    /// The number of steps in each of those runs.
    package var shortSteps = 5
    /// Whether the model and the tool are nodes of a graph, and not an agent.
    package var isGraph = false
    /// The lock nodes on which each call leaves its mark; nil to measure without the witness.
    package var locks: LockCluster?

    /// How the calls protect a name that only their own run uses. This needs ``locks``.
    package var protection: Protection?

    package enum Protection: String, Sendable, CaseIterable {
        /// Each call holds the name's lock.
        case lock
        /// The first call reads the name, and each later one is a checked write.
        case writes
    }

    package init(steps: Int) { self.steps = steps }

    private static let agent = "bench"

    /// - Parameter connect: Creates a client that knows the scripts of jobs and runs. The load closes it.
    /// - Throws: `RunError`, `RedisError`, `CancellationError`.
    package func run(connect: @Sendable () throws -> RedisClient) async throws -> AgentFigures {
        let client = try connect()
        return try await closing([client]) {
            try await client.ready()
            return try await measure(client)
        }
    }

    private func measure(_ client: RedisClient) async throws -> AgentFigures {
        let runs = AgentRuns(client)
        // The lock nodes keep the marks of a deleted run, so the next measurement must not use its id again.
        let tag: String = client.runtime.randomHex(bytes: 4)
        let (warm, long): (String, String) = ("warm-\(tag)", "long-\(tag)")
        // A first run makes connections and buffers.
        _ = try await serve(runs, [warm], steps: shortSteps)
        let commands = client.writeCounters.commands
        let outage = try await serve(runs, [long], steps: steps).outage
        var figures = AgentFigures(steps: steps)
        figures.roundTripsPerStep = Double(client.writeCounters.commands - commands) / Double(steps)
        let entries: [RunEntry] = try await runs.entries(of: long)
        // A refused call is fast, and would pass for a good result.
        for case .ended(_, .failed(let reason), _) in entries.map(\.event) {
            throw RunError.wrongState("a call of the measured run has failed: \(reason)")
        }
        let answers = entries.compactMap { entry -> Int64? in
            switch entry.event {
            case .answered: entry.at.microseconds
            case .planned(let nodes) where nodes.first?.tool == "model": entry.at.microseconds
            default: nil
            }
        }
        for (before, after) in zip(answers, answers.dropFirst()) {
            figures.step.record(.microseconds(after - before))
        }
        figures.early = Self.mean(answers.prefix(25))
        figures.late = Self.mean(answers.suffix(25))
        let names = (0..<self.runs).map { "many-\(tag)-\($0)" }
        let many = try await serve(runs, names, steps: shortSteps)
        figures.runs = Throughput(operations: names.count, elapsed: many.elapsed)
        figures.outage = max(outage, many.outage)
        try await Audit.$isRecording.withValue(false) {
            for name in [warm, long] + names { try await runs.delete(name) }
        }
        return figures
    }

    private static func mean(_ times: some BidirectionalCollection<Int64>) -> Duration {
        guard let first = times.first, let last = times.last, times.count > 1 else { return .zero }
        return .microseconds((last - first) / Int64(times.count - 1))
    }

    private var tools: [AnyTool] {
        var look: AnyTool = AnyTool(name: "look", description: "Reads.", effect: .pure) { _, _ in .null }
        var nothing: AnyTool = AnyTool(name: "nothing", description: "Does nothing.", effect: .idempotent) { _, _ in
            .null
        }
        let names: [NameTemplate] = ["bench/{context.name}"]
        switch protection {
        case nil: return [nothing]
        case .lock?: nothing.sharedNames.locks = names
        case .writes?: (look.sharedNames.reads, nothing.sharedNames.writes) = (names, names)
        }
        return [look, nothing]
    }

    /// Starts runs, and lets one worker execute them.
    /// - Returns: how long it took to the end of the last, and the longest time in which none got further.
    private func serve(_ runs: AgentRuns, _ names: [String], steps: Int) async throws -> (
        elapsed: Duration, outage: Duration
    ) {
        let runtime = runs.client.runtime
        for name in names {
            var request: RunRequest = RunRequest(agent: Self.agent, input: "\(steps)")
            if protection != nil { request.context.values = ["name": name] }
            try await runs.start(request, id: name)
        }
        var limits = AgentLimits()
        (limits.turns, limits.toolCalls) = (steps + 1, steps)
        let model: BusyModel = BusyModel(steps: steps, first: protection == .writes ? "look" : "nothing")
        let agent = Agent(model: model, tools: try ToolSet(tools), limits: limits)
        var handlers = HandlerRegistry(locks: locks)
        handlers.isGuest = true
        let progress = ProgressLog(runtime)
        let observe: @Sendable (String, AgentEvent) -> Void = { _, _ in progress.advance() }
        if isGraph {
            runs.serve(in: &handlers, workflows: try Workflow(Talk.graph(Self.agent, steps: steps)), observe: observe)
        } else {
            runs.serve(in: &handlers, observe: observe) { $0.agent == Self.agent ? agent : nil }
        }
        let start = runtime.now
        try await Worker.measured(runs.queue, runs.client, handlers) { configuration in
            configuration.concurrency = names.count
            configuration.burst = true
        }.run()
        return (start.duration(to: runtime.now), progress.longestOutage())
    }
}

/// Asks for one call in each of its answers but the last.
private struct BusyModel: Model {
    let steps: Int
    /// The tool of the first call.
    let first: String

    func complete(_ request: ModelRequest) async throws(ModelError) -> ModelResponse {
        // An answer and a result a step, behind the input.
        let step = request.messages.count / 2
        guard step < steps else { return ModelResponse(text: "done") }
        return ModelResponse(
            text: nil, calls: [ToolCall(id: "call-\(step)", tool: step == 0 ? first : "nothing", arguments: "{}")],
            finishReason: .toolCalls)
    }
}

/// The same loop as the nodes of a graph.
private struct Talk: GraphState {
    enum Update: Codable, Sendable { case said(String) }

    var messages = ["go"]

    init(_ steps: Int) {}

    mutating func apply(_ update: Update) { if case .said(let text) = update { messages.append(text) } }

    static func graph(_ name: String, steps: Int) -> Graph<Talk> {
        var graph = Graph<Talk>(name, start: "model")
        graph.longest = 2 * steps + 1
        graph.node("model", .pure) { talk, _ in [.said(talk.messages.count / 2 < steps ? "call" : "done")] }
        graph.node("tools", .idempotent) { _, _ in [.said("null")] }
        graph.choice(after: "model", among: "tools") { $0.messages.last == "done" ? [] : ["tools"] }
        graph.edge("tools", to: "model")
        return graph
    }
}

/// The results of an ``AgentLoad``.
package struct AgentFigures: Sendable {
    package var steps: Int
    /// The time from one recorded answer to the next.
    package var step = Latencies()
    /// The mean time of the first steps, and of the last ones.
    package var early: Duration = .zero
    package var late: Duration = .zero
    /// The number of commands that the worker sent per step, including those of its own job.
    package var roundTripsPerStep = 0.0
    package var runs = Throughput(operations: 0, elapsed: .zero)
    var outage: Duration = .zero

    init(steps: Int) { self.steps = steps }
}
