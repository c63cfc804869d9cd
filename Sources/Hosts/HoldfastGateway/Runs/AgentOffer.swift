public import HoldfastAgents
import Hummingbird

/// An agent that clients of a gateway can start by its name.
public struct OfferedAgent: Sendable, Hashable {
    public var name: String
    /// What the agent does, for people.
    public var summary: String
    /// What workers need to create the agent, see `RunRequest.settings`.
    public var settings: JSONValue
    /// What a new run does while its conversation has an active one.
    public var threadPolicy: AgentRuns.ThreadPolicy
    /// Why its runs would not begin now, and what to do. Nil if nothing is known to be in the way.
    public var obstacle: String?
    /// The functions of jobs that its tools call only after an approval. Clients cannot enqueue them.
    public var guardedFunctions: Set<String> = []
    /// A run without these in its context is refused.
    public var contextNames: RunContext.Names = RunContext.Names()

    public init(
        name: String, summary: String = "", settings: JSONValue = .null,
        threadPolicy: AgentRuns.ThreadPolicy = .reject, obstacle: String? = nil
    ) {
        self.name = name
        self.summary = summary
        self.settings = settings
        self.threadPolicy = threadPolicy
        self.obstacle = obstacle
    }
}

/// The agents that clients of a gateway can start.
public struct AgentOffer: Sendable, Hashable {
    /// By name.
    public var agents: [OfferedAgent]
    /// Why the newest descriptions of the agents cannot be used, so that these are older ones. Nil if they are.
    public var problem: String?

    public init(agents: [OfferedAgent], problem: String? = nil) {
        self.agents = agents.sorted { $0.name < $1.name }
        self.problem = problem
    }
}

extension GatewayServices {
    /// A request for a run of an agent that this gateway may start.
    ///
    /// Clients choose only the name. Settings can name a program, the environment variable with a key, and the server
    /// that gets it, so they come from the gateway's own files.
    func request(
        _ name: String, _ input: String, thread: String? = nil, context: RunContext = RunContext(), for caller: Caller
    ) async throws -> (request: RunRequest, policy: AgentRuns.ThreadPolicy) {
        try caller.check(.agent, name)
        var request = RunRequest(agent: name, input: input)
        request.context = try caller.reach.completed(context)
        if let thread { request.thread = try await self.thread(toContinue: thread, for: caller) }
        guard let offer = await agents() else { return (request, .reject) }
        guard let agent = offer.agents.first(where: { $0.name == name }) else {
            let names = offer.agents.map(\.name).filter { caller.limits.allows(.agent, $0) }.joined(separator: ", ")
            throw Refusal(
                .unprocessableContent, "agent", "there is no agent \(name.prefix(200)) here; there are \(names)")
        }
        if let obstacle = agent.obstacle {
            throw Refusal(.serviceUnavailable, "agent", "\(name) cannot run now: \(obstacle)", retryAfter: .seconds(10))
        }
        do { try agent.contextNames.check(request.context) } catch {
            throw Refusal(.unprocessableContent, "invalid", error.description)
        }
        request.settings = agent.settings
        return (request, agent.threadPolicy)
    }

    var agentEndpoints: [Endpoint] {
        let problem = JSONValue.anyText.described("Why the newest agent files are not used, but the ones before.")
        return [
            Endpoint(
                .get, "/v1/agents", .read, group: "runs", name: "list_agents",
                "Lists the agents that clients can start. Empty for a gateway that starts runs of every name.",
                answers: [
                    .json(
                        .list("AgentList", "agents", of: OfferedAgent.shape.schema, others: ["problem": problem]),
                        "The agents, by name.")
                ]
            ) { call in
                let offer = await agents() ?? AgentOffer(agents: [])
                let limits: TokenLimits = call.caller.limits
                let allowed = offer.agents.filter { limits.allows(.agent, $0.name) }
                return Response(members: [
                    "agents": .array(allowed.map(OfferedAgent.shape.json)),
                    "problem": limits.isEmpty ? offer.problem?.answer : .none,
                ])
            }.applyingLimits
        ]
    }
}

extension OfferedAgent {
    fileprivate static let shape = AnswerShape<Self>(
        "Agent", required: [.init("name", \.name), .init("summary", \.summary)],
        optional: [.init("obstacle", \.obstacle, "Why a run cannot begin now, and what to do.")])
}
