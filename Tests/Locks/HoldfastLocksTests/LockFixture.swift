import HoldfastCluster
import HoldfastRedis
import HoldfastRuntime
import TestWorld
import Testing

@testable import HoldfastLocks

/// Runs `body` with an initialised lock cluster on servers of its own, all nodes voting. No node counts as
/// late, unless the test says so.
func withLockCluster(
    nodes: Int = 5, maximumTTL: Duration = .seconds(60), runtime: any Runtime = LiveRuntime(),
    configure: (inout LockClusterConfiguration) -> Void = { _ in },
    observe: @escaping @Sendable (LockEvent) -> Void = { _ in },
    _ body: (LocalCluster, LockCluster) async throws -> Void
) async throws {
    try await withTemporaryCluster(nodes: nodes, stores: 0, nodeFsync: .always) { cluster in
        var configuration = try LockClusterConfiguration(patient: cluster.nodeURLs)
        configuration.shortestHedgeDelay = .ample
        configure(&configuration)
        _ = try await LockCluster.initialize(configuration, maximumTTL: maximumTTL)
        let locks = try await LockCluster.connect(configuration, patience: .ample, runtime: runtime, observe: observe)
        do {
            // A majority is enough to connect; the tests count on all.
            try await eventually { locks.votingNodes == nodes }
            try await body(cluster, locks)
        } catch {
            await locks.close()
            throw error
        }
        await locks.close()
    }
}

extension LockCluster {
    /// A node's reply to a command on a key of its own, from each node.
    func onEachNode(_ command: RedisCommand) async throws -> [RedisReply] {
        var replies: [RedisReply] = []
        for node in nodes { replies.append(try await node.client.send(command)) }
        return replies
    }

    /// Waits until every node has this many tickets in the line of a lock, or of a semaphore.
    func expectLine(_ count: Int64, for name: LockName, slots: Bool = false) async throws {
        let line = RedisArgument((slots ? keys.slots(of: name) : keys.owner(name)).bytes + LockKeys.lineSuffix.utf8)
        try await eventually { try await onEachNode(RedisCommand("ZCARD", line)).allSatisfy { $0.integer == count } }
    }
}

/// Records that a test met another error than the one that it is about.
func unexpected(_ error: LockError?) { Issue.record("not the expected error: \(String(describing: error))") }
