import HoldfastCluster
import Patience
import TestWorld
import Testing

@testable import HoldfastLocks

/// Servers 0, 1 and 2 were a cluster, and server 3 has taken the place of server 2. A build that could not read this
/// would let both vote.
@Suite("A lock server that a release has superseded stays so", .timeLimit(.minutes(2))) struct StoredMembersTests {
    @Test(arguments: Archive.members.releases) func releasedRecordsHold(_ release: String) async throws {
        try await Archive.members.unpack(of: release, check)
    }

    @Test func todaysRecordsHold() async throws {
        try await withTemporaryDirectory { directory in
            try await withServers(in: directory) { old, new in
                // The new server waits for so long before it votes.
                _ = try await LockCluster.initialize(old, maximumTTL: .seconds(1))
                _ = try await LockCluster.admit(2, of: new, floor: .fromOtherNodes, patience: .seconds(60))
                try await connect(new) { $0.votingNodes == 3 }
            }
            try await Archive.members.record(directory, check: check)
            try await check(directory)
        }
    }

    private func check(_ directory: String) async throws {
        try await withServers(in: directory) { old, new in
            try await connect(old) { $0.votingNodes == 2 && $0.standings[2].reason == AdmissionRule.supersededReason }
            try await connect(new) { $0.votingNodes == 3 }
        }
    }

    private func connect(_ nodes: LockClusterConfiguration, until holds: (LockCluster) -> Bool) async throws {
        let locks = try await LockCluster.connect(nodes, patience: .seconds(60))
        try await eventually { holds(locks) }
        await locks.close()
    }

    private func withServers(
        in directory: String,
        _ body: (_ old: LockClusterConfiguration, _ new: LockClusterConfiguration) async throws -> Void
    ) async throws {
        let cluster = try await LocalCluster.start(
            ClusterConfiguration(nodes: 4, stores: 0, directory: "\(directory)/cluster"))
        func list(_ servers: Int...) throws -> LockClusterConfiguration {
            var configuration = try LockClusterConfiguration(urls: servers.map { cluster.nodeURLs[$0] }).patient
            configuration.usualTTL = .seconds(1)
            return configuration
        }
        do { try await body(list(0, 1, 2), list(0, 1, 3)) } catch {
            await cluster.stop()
            throw error
        }
        await cluster.stop()
    }
}
