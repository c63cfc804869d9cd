import Foundation
import HoldfastCluster
import HoldfastProcess
import TestWorld
import Testing

/// A store with replicas, as an operator uses it.
@Suite(.timeLimit(.minutes(3))) struct ReplicatedStoreCommandTests {
    @Test func aStoreGetsReplicasAndKeepsItsJobsThroughAFailover() async throws {
        try await withTemporaryDirectory { directory in
            func holdfast(_ line: String) async throws -> Invocation {
                try await Invocation.run(
                    line.split(separator: " ").map(String.init), variables: ["HOLDFAST_DIR": directory])
            }
            do {
                _ = try await holdfast("cluster up --nodes 0")
                #expect(try await holdfast("cluster status").output.contains("survives a crash or a power failure"))
                _ = try await holdfast("enqueue default f --id early")
                let up = try await holdfast("cluster up --replicas 2")
                #expect(up.status == .exited(0) && up.output.contains("redis+sentinel://"), "\(up)")
                let healthy = try await holdfast("cluster doctor")
                #expect(healthy.status == .exited(0) && healthy.output.contains("any one server"), "\(healthy)")

                let primary = try #require(try LocalCluster.status(of: directory).members[0].pid)
                #expect(ProcessIdentity(pid: primary)?.signal(.kill) == true)
                let shown = try await holdfast("job show early")
                #expect(shown.status == .exited(0), "\(shown)")
                let warned = try await holdfast("cluster doctor")
                #expect(warned.status == .exited(1) && warned.output.contains("one more server"), "\(warned)")
                #expect(try await holdfast("cluster up --replicas 0").error.contains("has 2 replicas"))
            } catch {
                Issue.record(error)
            }
            let down = try await holdfast("cluster down")
            #expect(down.status == .exited(0))
        }
    }
}
