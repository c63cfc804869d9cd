import HoldfastCluster
import HoldfastRedis
import HoldfastRuntime
import TestWorld
import Testing

@testable import HoldfastLocks

/// A replica that takes its primary's place has the record of a node that never forgot, and not its last writes.
@Suite(.serialized, .timeLimit(.minutes(3))) struct PromotedReplicaTests {
    private static let durable = [ServerSetting("appendfsync", "always")]

    private let name: LockName

    init() throws { name = try LockName("the lock") }

    /// Lets a server copy another one, and then promotes it.
    private func copy(_ primary: ClusterMember, to replica: ClusterMember) async throws {
        let client = RedisClient(try RedisConfiguration(patient: replica.url))
        try await client.send(RedisCommand("REPLICAOF", "127.0.0.1", RedisArgument(primary.port)))
        func told(_ section: RedisArgument) async throws -> [String: String] {
            ServerInfo.fields(of: try await client.send(RedisCommand("INFO", section)).text ?? "")
        }
        try await eventually { try await told("replication")["master_link_status"] == "up" }
        // The copy is on its disk when its file has been rewritten.
        try await eventually {
            let persistence = try await told("persistence")
            return persistence["aof_rewrite_in_progress"] == "0" && persistence["aof_rewrite_scheduled"] == "0"
                && persistence["aof_last_bgrewrite_status"] == "ok"
        }
        try await client.send(RedisCommand("REPLICAOF", "NO", "ONE"))
        await client.close()
    }

    /// Three nodes that issued tokens, and in the first one's place a promoted replica that missed the last and was
    /// restarted since.
    private func withReplica(
        _ settings: [ServerSetting] = [],
        _ body: (LocalCluster, LockClusterConfiguration, _ last: FencingToken) async throws -> Void
    ) async throws {
        try await withTemporaryCluster(nodes: 3, stores: 1) { cluster in
            var configuration = try LockClusterConfiguration(patient: cluster.nodeURLs)
            _ = try await LockCluster.initialize(configuration, maximumTTL: .seconds(60))
            let locks = try await LockCluster.connect(configuration, patience: .ample)
            try await eventually { locks.votingNodes == 3 }
            await locks.release(try await locks.acquire(name, ttl: .ample))
            _ = try await locks.onEachNode(RedisCommand("PING"))
            try await copy(cluster.nodes[0], to: cluster.stores[0])
            // Only the first and the second know of the last token. It is above the mark that the others noted ahead.
            await cluster.nodes[2].kill()
            for node in 0...1 {
                try await locks.nodes[node].client.send(RedisCommand("INCRBY", locks.keys.counter(name), 5000))
            }
            let last = try await locks.nextToken(name)
            await locks.close()
            await cluster.nodes[0].kill()
            try await cluster.nodes[2].restart()
            try await cluster.stores[0].restart(with: Self.durable + settings)
            configuration.nodes[0] = try RedisConfiguration(patient: cluster.stores[0].url)
            try await body(cluster, configuration, last)
        }
    }

    @Test func itDoesNotVoteAtOnceWithOldCounters() async throws {
        for settings in [[], [ServerSetting("syslog-ident", "holdfast-another")]] {
            try await withReplica(settings) { _, configuration, _ in
                let locks = try await LockCluster.connect(configuration, patience: .ample)
                try await eventually {
                    try #require(!locks.standings[0].isVoting)
                    return locks.standings[0].reason.contains("if no replica ever takes its place")
                }
                await locks.close()
            }
        }
    }

    @Test func whereItIsTrustedATokenComesAgain() async throws {
        try await withReplica { cluster, configuration, last in
            var trusting = configuration
            trusting.nodes[0].neverFailsOver = true
            // The second, which knows more, is away: the others' marks cannot help.
            await cluster.nodes[1].kill()
            let locks = try await LockCluster.connect(trusting, patience: .ample)
            try await eventually { locks.votingNodes == 2 }
            let token = try await locks.nextToken(name)
            #expect(token <= last, "the violation that distrust prevents")
            await locks.close()
        }
    }

    /// Without names no node can prove that it is no replica, and all of them were restarted.
    @Test func nodesWithoutNamesThatAllRestartComeBackAfterTheirWait() async throws {
        try await withTemporaryCluster(nodes: 3, stores: 0) { cluster in
            let configuration = try LockClusterConfiguration(patient: cluster.nodeURLs)
            _ = try await LockCluster.initialize(configuration, maximumTTL: .seconds(60))
            let locks = try await LockCluster.connect(configuration, patience: .ample)
            try await eventually { locks.votingNodes == 3 }
            let last = try await locks.nextToken(name)
            // A grant that is still there would outlive the restart.
            _ = try await locks.onEachNode(RedisCommand("PING"))
            for node in cluster.nodes { try await node.restart(with: [ServerSetting("syslog-ident", "redis")]) }
            try await eventually { locks.standings.contains { $0.reason.contains("add ?failover=never to its URL") } }
            for node in cluster.nodes { try await node.endWait() }
            try await eventually { locks.votingNodes == 3 }
            let next = try await locks.nextToken(name)
            #expect(next > last)
            await locks.close()
        }
    }
}
