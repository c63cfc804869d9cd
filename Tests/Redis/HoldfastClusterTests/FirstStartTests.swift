import Foundation
import TestWorld
import Testing

@testable import HoldfastCluster

/// One process looks at a cluster's directory while another one creates it.
struct FirstStartTests {
    /// Calls `look` again and again while a thread calls `create`, each time for a new path.
    private func countRefusals(
        create: @escaping @Sendable (String) throws -> Void, look: (String) -> Bool
    ) async throws -> Int {
        try await withTemporaryDirectory { parent in
            (0..<200).count { round in
                let path = "\(parent)/\(round)"
                let creator = Thread { #expect(throws: Never.self) { try create(path) } }
                creator.start()
                var wasRefused = false
                while !creator.isFinished { wasRefused = !look(path) || wasRefused }
                #expect(FileManager.default.fileExists(atPath: path))
                return wasRefused
            }
        }
    }

    @Test func aStateThatAppearsIsMissingOrWhole() async throws {
        let refusals = try await countRefusals { path in
            let state = ClusterState(lifetime: .detached, nodeFsync: .always, storeFsync: .always, members: [])
            try state.save(to: LocalCluster.prepare(path))
        } look: { path in
            if case .success = Result(catching: { try ClusterState.load(from: path) }) { true } else { false }
        }
        #expect(refusals == 0)
    }

    @Test func aDirectoryThatAppearsMayGetAnEmbeddedCluster() async throws {
        let refusals = try await countRefusals { path in
            _ = try EmbeddedLocks(directory: LocalCluster.prepare(path))
        } look: { path in
            EmbeddedCluster.mayBeCreated(in: path)
        }
        #expect(refusals == 0)
    }
}
