import Foundation
import HoldfastCluster
import HoldfastRedis
import HoldfastRuntime
import TestWorld
import Testing

@testable import HoldfastLocks

/// No absence permits anything: neither blank servers, nor a blank stranger, nor a copy of a disk.
@Suite(.serialized, .timeLimit(.minutes(3))) struct MemberTests {
    private func list(_ servers: Int..., of cluster: LocalCluster) throws -> LockClusterConfiguration {
        try LockClusterConfiguration(patient: servers.map { cluster.nodeURLs[$0] })
    }

    private func visit(_ nodes: LockClusterConfiguration, until holds: (LockCluster) -> Bool) async throws {
        let locks = try await LockCluster.connect(nodes, patience: .ample)
        try await eventually { holds(locks) }
        await locks.close()
    }

    @Test func aNewClusterWaitsAndRepeatsNoTokenOfALostOne() async throws {
        try await withTemporaryCluster(nodes: 3, stores: 0) { cluster in
            let nodes = try list(0, 1, 2, of: cluster)
            var (tokens, waits): ([FencingToken], [Duration]) = ([], [])
            for _ in 1...3 {
                var waited = Duration.zero
                _ = try await LockCluster.initialize(
                    nodes, maximumTTL: .milliseconds(900), transport: NIOTransport(), runtime: LiveRuntime()
                ) { waited += $0 }
                waits.append(waited)
                let locks = try await LockCluster.connect(nodes, patience: .ample)
                tokens.append(try await locks.acquire("invoice", ttl: .milliseconds(900), wait: .upTo(.ample)).token)
                await locks.close()
                for node in cluster.nodes { try await node.restart(empty: true) }
            }
            #expect(tokens[0] < tokens[1] && tokens[1] < tokens[2])
            #expect(waits[0] == .zero && waits[1] > .zero && waits[2] > .zero)
        }
    }

    @Test func aWrongAddressChangesNothing() async throws {
        try await withTemporaryCluster(nodes: 4, stores: 0) { cluster in
            let (right, wrong) = (try list(0, 1, 2, of: cluster), try list(0, 1, 3, of: cluster))
            _ = try await LockCluster.initialize(right)
            try await visit(wrong) { $0.standings[2].reason.contains("node-3 is at \(right.nodes[2].address)") }
            let diagnosis = try await LockCluster.diagnose(wrong)
            #expect(diagnosis.nodes.map(\.addresses) == right.nodes.map { ["\($0.address)"] })
            #expect(
                diagnosis.findings.contains { $0.command?.hasPrefix("holdfast cluster admit --node node-3") == true })
            let stranger = RedisClient(wrong.nodes[2])
            #expect(try await stranger.send(RedisCommand("KEYS", "holdfast:node*")).array?.isEmpty == true)
            await stranger.close()
            try await visit(right) { $0.votingNodes == 3 }
        }
    }

    @Test func anotherProgramsServerAtTheRightAddressIsLeftAlone() async throws {
        try await withTemporaryCluster(nodes: 3, stores: 0) { cluster in
            let nodes = try list(0, 1, 2, of: cluster)
            _ = try await LockCluster.initialize(nodes)
            try await cluster.nodes[2].restart(empty: true, with: [ServerSetting("syslog-ident", "redis")])
            let stranger = RedisClient(nodes.nodes[2])
            try await stranger.send(RedisCommand("SET", "session:1", "x"))
            try await visit(nodes) { $0.standings[2].reason.contains("another program's keys") }
            #expect(try await stranger.send(RedisCommand("DBSIZE")).integer == 1)
            await stranger.close()
        }
    }

    @Test func theCopyOfADiskSupersedesItsOriginal() async throws {
        try await withTemporaryCluster(nodes: 4, stores: 0) { cluster in
            let (old, new) = (try list(0, 1, 2, of: cluster), try list(0, 1, 3, of: cluster))
            _ = try await LockCluster.initialize(old)
            let original = RedisClient(old.nodes[2])
            let name = await original.ownName()
            await original.close()
            await cluster.nodes[3].stop()
            try FileManager.default.removeItem(atPath: cluster.nodes[3].dataDirectory)
            try FileManager.default.copyItem(
                atPath: cluster.nodes[2].dataDirectory, toPath: cluster.nodes[3].dataDirectory)
            try await cluster.nodes[3].restart(with: [ServerSetting("syslog-ident", name)])
            try await visit(new) { $0.votingNodes == 3 }
            try await visit(old) { $0.standings[2].reason == AdmissionRule.supersededReason }
        }
    }
}
