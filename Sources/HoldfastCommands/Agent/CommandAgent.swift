import HoldfastAgentFiles
import HoldfastAgents
import HoldfastHTTP
import HoldfastJobs
import HoldfastLocks
import HoldfastRedis
import HoldfastResources

/// The agent of `holdfast agent run`, as its options describe it. The description travels with the run, so that any
/// worker can go on with it. An API key does not: each process reads it from its own environment.
struct CommandAgent: Codable, Hashable {
    static let name = "ledger"

    enum Source: Codable, Hashable {
        /// The script itself, since other processes may not see its file.
        case scripted(json: String)
        case served(ModelAddress)
    }

    var source: Source
    var ledger: String
    var instructions: String
    var maxTurns: Int
    /// Tools whose calls need a person's permission.
    var approvals: [String]

    /// - Throws: `ScriptError`, `CommandFailure` when the variable with the key is empty.
    func model(_ http: HTTPClient) throws -> any Model {
        switch source {
        case .scripted(let json): try ScriptedModel(json: json)
        case .served(let address): address.model(key: try ModelChoice.key(address.keyVariable), client: http)
        }
    }
}

/// The servers on which agents of the command line work.
struct AgentHost: Sendable {
    let store: RedisClient
    let keys: RQKeys
    let locks: LockCluster
    let http: HTTPClient
    /// Goes into the ledger's journal.
    let who: String
    /// The agent files whose runs this process executes.
    var files: AgentCatalogue?
    /// Makes the agents of these files.
    var workshop: AgentWorkshop?
    var library: AgentWorkshop.LibrarySettings = AgentWorkshop.LibrarySettings()
    /// For the runs of agents that set none.
    var retention: RunRetention = RunRetention()

    var runs: AgentRuns {
        var runs: AgentRuns = AgentRuns(store, keys: keys)
        runs.workerRetention = retention
        return runs
    }

    /// Finds the agent for a run; nil if another program started the run.
    @Sendable func agent(for request: RunRequest) async throws -> Agent? {
        if let files, let agent = try await agent(of: files, for: request) { return agent }
        guard request.agent == CommandAgent.name, try AgentDescription(settings: request.settings) == nil else {
            return nil
        }
        let described = try request.settings.decoded(as: CommandAgent.self)
        var limits = AgentLimits()
        limits.turns = described.maxTurns
        let tools = LedgerTools(Ledger(described.ledger, on: store), locks: locks, who: who).all.map { tool in
            var tool = AnyTool(tool)
            if described.approvals.contains(tool.name) { tool.approval = .always }
            return tool
        }
        return Agent(
            model: try described.model(http), tools: try ToolSet(tools), instructions: described.instructions,
            limits: limits)
    }
}

extension AgentHost {
    static let firstAccounts: [String: Int64] = ["alice": 100, "bob": 100, "carol": 100]

    /// Makes the ledger where there is none.
    func open(ledger name: String, say: (String) throws -> Void) async throws {
        if try await Ledger(name, on: store).create(Self.firstAccounts) {
            let accounts = Self.firstAccounts.keys.sorted().joined(separator: ", ")
            try say("Created the ledger \(name): \(accounts), 100 credits each.")
        }
    }
}
