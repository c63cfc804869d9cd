import HoldfastAgents
import HoldfastCluster
import HoldfastJobs
import HoldfastLocks
import HoldfastRedis
import HoldfastRuntime
import Logging
import Synchronization

/// Agents race for one balance: each reads it, thinks until all have read, and writes it back with 1 added. They do so
/// once with only a lock around the write, and once with `reads` and `writes`.
struct DemoRace: Sendable {
    struct Round: Sendable {
        var balance: Int64 = 0
        var conflicts: Int64 = 0
        var modelRequests: Int64 = 0
    }

    static let agents: Int = 10

    let locked: Round
    let declared: Round

    /// Plays both rounds on servers of their own, without faults.
    static func play(runtime: any Runtime) async throws -> DemoRace {
        try await withTemporaryCluster(nodes: 3, runtime: runtime) { servers in
            let nodes: LockClusterConfiguration = try LockClusterConfiguration(urls: servers.nodeURLs)
            let address: RedisConfiguration = try RedisConfiguration(url: servers.storeURLs[0])
            _ = try await LockCluster.initialize(nodes, runtime: runtime)
            let locks: LockCluster = try await LockCluster.connect(nodes)
            let store: RedisClient = RedisClient(address, scripts: JobScripts.all)
            return try await withCleanUp {
                await store.close()
                await locks.close()
            } after: {
                DemoRace(
                    locked: try await round("locked", isDeclared: false, store, locks),
                    declared: try await round("declared", isDeclared: true, store, locks))
            }
        }
    }

    private static func round(
        _ name: String, isDeclared: Bool, _ store: RedisClient, _ locks: LockCluster
    ) async throws -> Round {
        let balance: RacedBalance = RacedBalance(name: name, store: store)
        let agent: Agent = Agent(model: AddingModel(balance: balance), tools: try balance.tools(isDeclared: isDeclared))
        let runs: AgentRuns = AgentRuns(store)
        var handlers: HandlerRegistry = HandlerRegistry()
        handlers.locks = locks
        runs.serve(in: &handlers) { _ in agent }
        var configuration: WorkerConfiguration = WorkerConfiguration()
        (configuration.concurrency, configuration.grace) = (agents, .zero)
        var logger: Logger = Logger(label: "holdfast.demo")
        logger.logLevel = .critical
        let worker: Worker = try Worker(
            queues: [runs.queue], client: store, handlers: handlers, configuration: configuration, logger: logger)
        return try await worker.run {
            let ids: [String] = (1...agents).map { "\(name)-\($0)" }
            for id in ids { try await runs.start(name, "Add 1 to the balance.", id: id) }
            var round: Round = Round()
            for id in ids {
                let info: RunInfo = try await runs.wait(for: id, patience: .seconds(60))
                guard info.status == .completed else {
                    throw ChaosError("the racing run \(id) is \(info.status.rawValue), and has not completed")
                }
                round.modelRequests += Int64(info.turns)
                for case .conflicted in try await runs.entries(of: id).map(\.event) { round.conflicts += 1 }
            }
            round.balance = try await balance.value()
            return round
        }
    }
}

/// A number in the store, which has no protection of its own.
private final class RacedBalance: Sendable {
    let name: String
    let store: RedisClient
    let reads: Atomic<Int> = Atomic(0)

    init(name: String, store: RedisClient) { (self.name, self.store) = (name, store) }

    func value() async throws -> Int64 {
        try await store.send(RedisCommand("GET", RedisArgument(name))).text.flatMap { Int64($0) } ?? 0
    }

    func tools(isDeclared: Bool) throws -> ToolSet {
        var read: AnyTool = AnyTool(name: "read", description: "Reads the balance.", effect: .pure) { [self] _, _ in
            defer { reads.add(1, ordering: .relaxed) }
            return .integer(try await value())
        }
        var write: AnyTool = AnyTool(
            name: "write", description: "Sets the balance.", parameters: .object([.required("value", .integer())]),
            effect: .idempotent
        ) { [self] arguments, _ in
            let value: String = try arguments.word("value")
            _ = try await store.send(RedisCommand("SET", RedisArgument(name), RedisArgument(value)))
            return "written"
        }
        let names: [NameTemplate] = [NameTemplate(name)]
        if isDeclared { read.sharedNames = SharedNames(reads: names) }
        write.sharedNames = isDeclared ? SharedNames(writes: names) : SharedNames(locks: names)
        return try ToolSet([read, write])
    }
}

/// Writes what follows from its last read, and reads again if the write is refused.
private struct AddingModel: Model {
    let balance: RacedBalance

    func complete(_ request: ModelRequest) async throws(ModelError) -> ModelResponse {
        func call(_ tool: String, _ arguments: JSONValue = [:]) -> ModelResponse {
            let call: ToolCall = ToolCall(id: "call_\(request.messages.count)", tool: tool, arguments: arguments.text)
            return ModelResponse(text: nil, calls: [call], finishReason: .toolCalls)
        }
        guard case .tool(_, let result)? = request.messages.last else { return call("read") }
        if result == "written" { return ModelResponse(text: "I have added 1.") }
        guard let value = Int64(result) else { return call("read") }
        // A real model thinks for seconds, in which the others read too.
        while balance.reads.load(ordering: .relaxed) < DemoRace.agents {
            do { try await balance.store.runtime.sleep(for: .milliseconds(10)) } catch { throw .cancelled }
        }
        return call("write", ["value": .integer(value + 1)])
    }
}
