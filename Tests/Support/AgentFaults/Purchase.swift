import Foundation
public import HoldfastAgents
public import HoldfastLocks
public import HoldfastRedis
import HoldfastResources
public import HoldfastRuntime
public import HoldfastWorkflows
import Synchronization

/// An agent with a call of every kind of effect, for tests that end its process at every moment.
///
/// Each effect leaves a trace outside of what Holdfast keeps: a file whose name is the key of the call, with a line for
/// every time that the effect happened. The transfer leaves its trace in a ledger.
public struct Purchase: Sendable {
    public static let name = "purchase"

    private let directory: String
    private let ledger: Ledger
    private let locks: LockCluster
    private let runtime: any Runtime

    /// - Parameter runtime: Told when a call comes to a point of ``AgentPoint``.
    public init(
        effects directory: String, store: RedisClient, locks: LockCluster, runtime: any Runtime = LiveRuntime()
    ) {
        self.directory = directory
        ledger = Ledger("purchases", on: store)
        self.locks = locks
        self.runtime = runtime
    }

    public func agent() throws -> Agent {
        let script = ScriptedModel(turns: [
            .init(calls: [.init("look"), .init("order")]),
            .init(calls: [.init("transfer", ["from": "alice", "to": "bob", "amount": 1])]),
            .init(calls: [.init("mail")]), .init(say: "bought"),
        ])
        let tools: [any Tool] =
            [
                effect("look", .pure), effect("order", .idempotent), effect("mail", .unprotected(onUnknown: .askHuman)),
            ] + LedgerTools(ledger, locks: locks, who: Self.name, ttl: .seconds(2)).all
        return Agent(model: script, tools: try ToolSet(tools), runtime: runtime)
    }

    /// The same effects in the same order, as the steps of a workflow.
    public func workflow() throws -> Workflow<String, String> {
        let transfer = try ToolSet(LedgerTools(ledger, locks: locks, who: Self.name, ttl: .seconds(2)).all)["transfer"]
        guard let transfer else { throw ToolError.refused("the ledger has no transfer") }
        return Workflow("\(Self.name)-steps") { run, _ in
            _ = try await run.all([
                Step("look", .pure) { try leaveTrace("look", $0) },
                Step("order", .idempotent) { try leaveTrace("order", $0) },
            ])
            _ = try await run.call(transfer, ["from": "alice", "to": "bob", "amount": 1])
            try await run.step("mail") { step in _ = try leaveTrace("mail", step) }
            return "bought"
        }
    }

    private func effect(_ name: String, _ effect: ToolEffect) -> AnyTool {
        AnyTool(name: name, description: name, effect: effect) { _, context in try leaveTrace(name, context) }
    }

    private func leaveTrace(_ name: String, _ context: ToolContext) throws -> JSONValue {
        let file = "\(directory)/\(name) \(context.idempotencyKey)"
        guard let handle = fopen(file, "a") else { throw ToolError.refused("no file \(file)") }
        fputs("done\n", handle)
        fclose(handle)
        return ["key": .string(context.idempotencyKey)]
    }

    /// How often an effect happened in a run, by the keys that it was done under.
    public func effects(_ name: String, run: String) throws -> [String: Int] {
        var counts: [String: Int] = [:]
        for file in try FileManager.default.contentsOfDirectory(atPath: directory) {
            let parts = file.split(separator: " ").map(String.init)
            guard parts.count == 2, parts[0] == name, parts[1].hasPrefix("\(run):") else { continue }
            let text = try String(contentsOfFile: "\(directory)/\(file)", encoding: .utf8)
            counts[parts[1]] = text.split(separator: "\n").count
        }
        return counts
    }

    /// The keys under which credits moved in a run.
    public func transfers(run: String) async throws -> [String] {
        try await ledger.journal().map(\.key).filter { $0.hasPrefix("\(run):") }
    }

    public func open() async throws { _ = try await ledger.create(["alice": 1_000_000, "bob": 0]) }
}

/// A runtime that tells of the points that a program comes to.
public struct PointRuntime: Runtime {
    private let base = LiveRuntime()
    private let observe: @Sendable (String) -> Void

    public init(observe: @escaping @Sendable (String) -> Void) { self.observe = observe }

    public var now: Instant { base.now }
    public var wallTime: WallTime { base.wallTime }
    public func sleep(until deadline: Instant) async throws { try await base.sleep(until: deadline) }
    public func randomBits() -> UInt64 { base.randomBits() }
    public func reach(_ point: String) async { observe(point) }
}
