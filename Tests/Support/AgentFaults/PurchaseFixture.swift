import Foundation
public import HoldfastAgents
import HoldfastJobs
import HoldfastLocks
public import HoldfastProcess
public import HoldfastRedis
import HoldfastRuntime
import HoldfastWorkflows
import HoldfastTesting
import TestWorld

/// Servers, and an agent whose every effect leaves a trace, for tests that end and freeze its worker.
public struct PurchaseFixture: Sendable {
    public let purchase: Purchase
    public let store: RedisClient
    public let runs: AgentRuns
    private let servers: [String]

    public static func with(_ body: @escaping @Sendable (PurchaseFixture) async throws -> Void) async throws {
        let world = try TemporaryDirectory()
        defer { world.remove() }
        try await TestCluster.with { servers in
            let store = servers.store
            let purchase = Purchase(effects: world.path, store: store, locks: servers.locks)
            try await purchase.open()
            try await body(
                PurchaseFixture(
                    purchase: purchase, store: store, runs: AgentRuns(store),
                    servers: [servers.storeURL, servers.nodeURLs.joined(separator: ",")] + [world.path])
            )
        }
    }

    /// Starts a worker process that strikes itself at the n-th visit of a point.
    public func worker(
        at point: String, visit: Int, _ blow: String, lease: Duration = .milliseconds(500)
    ) async throws -> ChildProcess {
        let program = URL(filePath: "/proc/self/exe").resolvingSymlinksInPath().deletingLastPathComponent()
            .appending(path: "agent-worker").path
        var command = Command(program, servers + ["\(lease.milliseconds)", point, "\(visit)", blow])
        command.output = .null
        return try await ChildProcess.start(command)
    }

    /// Goes on with a run of the agent here.
    public func resume(_ run: String) async throws -> RunInfo {
        let agent = try purchase.agent()
        return try await runs.resume(run) { _ in agent }
    }

    /// Goes on with a run of the workflow here.
    public func resumeWorkflow(_ run: String) async throws -> RunInfo {
        try await runs.resume(run, try purchase.workflow())
    }
}
