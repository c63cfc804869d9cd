package import HoldfastAgents
package import HoldfastHTTP
package import HoldfastJobs
package import HoldfastLocks
package import HoldfastRedis
import HoldfastResources

/// Finds the agent for each run that began with an agent file or with `holdfast agent run`, and has its servers.
package struct AgentHost: Sendable {
    /// Why this process cannot execute a run.
    package struct Refusal: Error, CustomStringConvertible {
        package let description: String

        init(_ description: String) { self.description = description }
    }

    /// The concurrency of the worker and the parallel calls of each run limit the requests. With a lower limit here, a
    /// tool's request would wait behind those to slow models.
    package static var httpConfiguration: HTTPConfiguration {
        var configuration: HTTPConfiguration = HTTPConfiguration()
        configuration.maxConcurrent = 10_000
        return configuration
    }

    package let store: RedisClient
    package let keys: RQKeys
    package let locks: LockCluster
    let http: HTTPClient
    /// Goes into the ledger's journal.
    let who: String
    let apiKey: @Sendable (String?) throws -> APIKey?
    /// The agent files whose runs this process executes.
    package var files: AgentCatalogue?
    /// Makes the agents of these files.
    package var workshop: AgentWorkshop?
    package var library: AgentWorkshop.LibrarySettings = AgentWorkshop.LibrarySettings()
    /// For the runs of agents that set none.
    package var retention: RunRetention = RunRetention()

    /// - Parameter apiKey: Reads the key of a ``CommandAgent``'s model in the variable of this name.
    package init(
        store: RedisClient, keys: RQKeys, locks: LockCluster, http: HTTPClient, who: String,
        apiKey: @escaping @Sendable (String?) throws -> APIKey?
    ) {
        (self.store, self.keys, self.locks, self.http, self.who, self.apiKey) = (store, keys, locks, http, who, apiKey)
    }

    package var runs: AgentRuns {
        var runs: AgentRuns = AgentRuns(store, keys: keys)
        runs.workerRetention = retention
        return runs
    }

    /// Finds the agent for a run; nil if another program started the run.
    @Sendable package func agent(for request: RunRequest) async throws -> Agent? {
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
            model: try described.model(http, key: apiKey), tools: try ToolSet(tools),
            instructions: described.instructions, limits: limits)
    }
}

extension AgentHost {
    static let firstAccounts: [String: Int64] = ["alice": 100, "bob": 100, "carol": 100]

    /// Makes the ledger where there is none.
    package func open(ledger name: String, say: (String) throws -> Void) async throws {
        if try await Ledger(name, on: store).create(Self.firstAccounts) {
            let accounts = Self.firstAccounts.keys.sorted().joined(separator: ", ")
            try say("Created the ledger \(name): \(accounts), 100 credits each.")
        }
    }
}
