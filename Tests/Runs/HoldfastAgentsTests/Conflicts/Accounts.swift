import HoldfastAgents
import HoldfastCluster
import HoldfastJobs
import HoldfastLocks
import HoldfastRedis
import HoldfastRuntime
import RedisFixture
import Synchronization
import TestWorld
import Testing

/// Balances without any protection of their own, real servers, and agents that read and write the balances.
final class Accounts: Sendable {
    typealias Turn = ScriptedModel.Turn

    let servers: LocalCluster
    let locks: LockCluster
    let runs: AgentRuns
    private let balances = Mutex<[String: Int64]>([:])
    private let others = Counter()

    private init(_ servers: LocalCluster, _ locks: LockCluster, _ store: RedisClient) {
        var runs = AgentRuns(store)
        runs.locks = locks
        (self.servers, self.locks, self.runs) = (servers, locks, runs)
    }

    /// - Parameter shards: With more than 0 the store is a Redis Cluster of four partitions.
    static func with(shards: Int = 0, runtime: any Runtime = LiveRuntime(), _ body: (Accounts) async throws -> Void)
        async throws
    {
        try await withTemporaryCluster(nodes: 3, shards: shards, partitions: shards > 0 ? 4 : 1) { servers in
            var nodes = try LockClusterConfiguration(urls: servers.nodeURLs)
            nodes.nodeTimeout = .seconds(30)
            for index in nodes.nodes.indices { nodes.nodes[index].commandTimeout = nodes.nodeTimeout }
            _ = try await LockCluster.initialize(nodes)
            let locks = try await LockCluster.connect(nodes)
            let store = RedisClient(
                try RedisConfiguration(url: servers.storeURLs[0]), scripts: JobScripts.all, runtime: runtime)
            var failure: (any Error)?
            do {
                try await eventually { locks.votingNodes == 3 }
                try await body(Accounts(servers, locks, store))
            } catch { failure = error }
            await store.close()
            await locks.close()
            if let failure { throw failure }
        }
    }

    subscript(account: String) -> Int64 {
        get { balances.withLock { $0[account] ?? 0 } }
        set { balances.withLock { $0[account] = newValue } }
    }

    var get: AnyTool {
        var tool = AnyTool(
            name: "get", description: "Reads.", parameters: .object([.required("account", .string())]), effect: .pure
        ) { [self] call, _ in .integer(self[call["account"]?.string ?? ""]) }
        tool.sharedNames = SharedNames(reads: ["account/{account}"])
        return tool
    }

    /// - Parameter after: Runs when the balance is written, and may fail the attempt.
    func set(
        _ effect: ToolEffect = .idempotent, _ names: SharedNames = SharedNames(writes: ["account/{account}"]),
        after: @escaping @Sendable (ToolContext) async throws -> Void = { _ in }
    ) -> AnyTool {
        var tool = AnyTool(
            name: "set", description: "Writes.",
            parameters: .object([.required("account", .string()), .required("to", .integer())]), effect: effect
        ) { [self] call, context in
            self[call["account"]?.string ?? ""] = call["to"]?.integer ?? 0
            try await after(context)
            return "done"
        }
        tool.sharedNames = names
        return tool
    }

    /// An agent whose model gives these answers, and then its last words.
    /// - Parameter thinking: What happens while the model thinks about an answer, by its number from 0.
    func agent(
        _ turns: [Turn], tools: [AnyTool]? = nil, thinking: [Int: @Sendable () async throws -> Void] = [:]
    ) throws -> Agent {
        Agent(
            model: ThinkingModel(turns: turns + [Turn(say: "ok")], thinking: thinking),
            tools: try ToolSet(tools ?? [get, set()]), runtime: runs.client.runtime)
    }

    @discardableResult
    func run(_ agent: Agent, id: String = "r", thread: String? = nil) async throws -> RunStatus {
        try await runs.run(RunRequest(agent: "test", input: "go", thread: thread), id: id) { _ in agent }.status
    }

    /// Answers the open question of a run, and continues the run.
    @discardableResult
    func decide(_ verdict: RunDecision.Verdict, _ agent: Agent, id: String = "r") async throws -> RunStatus {
        let open = try #require(try await runs.approvals(of: id).first)
        try await runs.decide(open.id, RunDecision(verdict, by: "eve"))
        return try await runs.resume(id) { _ in agent }.status
    }

    /// Another run writes a balance that it has not read. The runs are named `other-1`, `other-2` and so on.
    func otherWrites(_ account: String = "a", _ value: Int64 = 50) -> @Sendable () async throws -> Void {
        { [self] in
            let status = try await run(try agent([.set(account, value)]), id: "other-\(others.increment())")
            #expect(status == .completed && self[account] == value)
        }
    }

    func events(of id: String = "r") async throws -> [RunEvent] { try await runs.entries(of: id).map(\.event) }

    func conflicts(of id: String = "r") async throws -> [Conflict] {
        try await events(of: id).compactMap { if case .conflicted(_, let conflict) = $0 { conflict } else { nil } }
    }

    /// Waits until a run is held up by the open write of another.
    func untilBlocked(_ id: String, by other: String) async throws {
        try await eventually {
            guard try await runs.info(id)?.status == .waiting else { return false }
            return try await runs.runs(blockedBy: other).contains(id)
        }
    }
}

extension ScriptedModel.Turn {
    static func get(_ account: String = "a") -> Self { Self(calls: [.init("get", ["account": .string(account)])]) }

    static func set(_ value: Int64) -> Self { .set("a", value) }

    static func set(_ account: String, _ value: Int64) -> Self {
        Self(calls: [.init("set", ["account": .string(account), "to": .integer(value)])])
    }

    static func + (left: Self, right: Self) -> Self { Self(calls: left.calls + right.calls) }
}

/// Counts its answers from the last message of the user on, so each run of a thread has a script of its own.
private struct ThinkingModel: Model {
    let turns: [ScriptedModel.Turn]
    let thinking: [Int: @Sendable () async throws -> Void]

    func complete(_ request: ModelRequest) async throws(ModelError) -> ModelResponse {
        let own = request.messages.reversed().prefix { if case .user = $0 { false } else { true } }
        let number = own.count { if case .assistant = $0 { true } else { false } }
        do { try await thinking[number]?() } catch { Issue.record(error) }
        var answer = try await ScriptedModel(turns: turns).complete(ModelRequest(messages: own.reversed()))
        for index in answer.calls.indices { answer.calls[index].id = "call-\(request.messages.count)-\(index)" }
        return answer
    }
}
