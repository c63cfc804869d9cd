import HoldfastLocks
import Testing

@testable import HoldfastRaces

@Suite(.timeLimit(.minutes(3))) struct EmptiedNodeTests {
    /// An admission takes the same steps as a client that finds the empty node.
    @Test func anEmptiedNodeWaitsAndVotesAgainInTheNextRun() async throws {
        try await RaceServers.with(lockNodes: 3, testPostgres: "none") { servers in
            let nodes = try LockClusterConfiguration(urls: servers.shared.lockNodes)
            // From the second time on, a backup would have an identity that the next one supersedes.
            for _ in 1...2 {
                try await servers.inspector.empty(node: 0)
                let refusal = await #expect(throws: AdmissionError.self) {
                    try await LockCluster.admit(0, of: nodes, floor: .fromOtherNodes)
                }
                if case .tooEarly = refusal {} else { Issue.record("it must wait: \(String(describing: refusal))") }
                try await servers.inspector.restoreNodes()
                #expect(try await LockCluster.admit(0, of: nodes, floor: .fromOtherNodes).votedBefore)
            }
        }
    }
}
