import HoldfastCluster
import TestWorld
import Testing

@testable import HoldfastLocks

@Suite(.timeLimit(.minutes(2))) struct MarkLogTests {
    @Test func marksNeedAMajorityAndAreSeenByEveryLaterOne() async throws {
        try await withTemporaryCluster(nodes: 3, stores: 0) { servers in
            let configuration = try LockClusterConfiguration(patient: servers.nodeURLs)
            _ = try await LockCluster.initialize(configuration)
            let cluster = try await LockCluster.connect(configuration, patience: .ample)
            try await eventually { cluster.votingNodes == 3 }
            var first = MarkLog("run", on: cluster, lifetime: .seconds(600))
            var second = MarkLog("run", on: cluster, lifetime: .seconds(600))

            await servers.nodes[0].kill()
            #expect(try await first.append(["a"]) == ["a"])
            #expect(
                try await first.append(["b", "c"]) == ["b", "c"], "a long run must not read all its marks each time")
            try await servers.nodes[0].restart()
            try await eventually { cluster.votingNodes == 3 }
            await servers.nodes[1].kill()
            #expect(try await second.append(["d"]) == ["a", "b", "c", "d"])
            #expect(try await first.append(["e"]) == ["d", "e"])

            await second.remove()
            for mark in ["f", "g", "h", "i", "j", "k"] { _ = try await second.append([mark]) }
            #expect(try await first.append(["l"]).contains("f"), "a list that was made anew is read from its start")

            await servers.nodes[2].kill()
            await #expect(throws: LockError.self) { _ = try await first.append(["m"]) }
            await cluster.close()
        }
    }

    @Test func aLockNodeHasNoSentinels() {
        #expect(throws: LockError.self) {
            try LockClusterConfiguration(urls: ["redis+sentinel://127.0.0.1:1/main"]).validate()
        }
    }
}
