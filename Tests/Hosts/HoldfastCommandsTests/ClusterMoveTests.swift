import Foundation
import HoldfastCluster
import HoldfastLocks
import HoldfastProcess
import Testing

/// `holdfast cluster move` and `holdfast cluster doctor --wait`, as an operator runs them.
@Suite(.serialized, .timeLimit(.minutes(2))) struct ClusterMoveTests {
    @Test func threeNodesBecomeFiveWithoutAStore() async throws {
        try await withTemporaryCluster(nodes: 5, stores: 0, nodeFsync: .always) { cluster in
            let (three, five) = (
                cluster.nodeURLs.prefix(3).joined(separator: ","), cluster.nodeURLs.joined(separator: ",")
            )
            let configuration = try LockClusterConfiguration(urls: Array(cluster.nodeURLs.prefix(3)))
            _ = try await LockCluster.initialize(configuration, maximumTTL: .seconds(600))
            let ready = try await Invocation.run(["cluster", "doctor", "--nodes", three, "--wait", "30s"])
            #expect(ready.output.contains("Another node may go down now."), "\(ready)")

            await cluster.nodes[2].kill()
            let vain = try await Invocation.run(["cluster", "doctor", "--nodes", three, "--wait", "1s", "--json"])
            let report = try JSONSerialization.jsonObject(with: Data(vain.output.utf8)) as? [String: Any]
            #expect((report?["maintenance"] as? [String: Any])?["mayStopNode"] as? Bool == false, "\(vain)")
            #expect(vain.status == .exited(1) && vain.error.contains("2 of 3 nodes vote"), "\(vain)")
            try await cluster.nodes[2].restart()

            let move = ["cluster", "move", "--from", three, "--nodes", five]
            let moved = try await Invocation.run(move)
            #expect(moved.status == .exited(0) && moved.output.contains("Retired 3 of the 3 old nodes."), "\(moved)")
            #expect(try await Invocation.run(move).output == "The locks are there already.\n")
            #expect(try await Invocation.run(["lock", "a", "--nodes", five, "--", "true"]).status == .exited(0))
            let stale = try await Invocation.run(["lock", "a", "--nodes", three, "--", "true"])
            #expect(stale.status != .exited(0) && stale.error.contains("list all its cluster's nodes"), "\(stale)")
        }
    }
}
