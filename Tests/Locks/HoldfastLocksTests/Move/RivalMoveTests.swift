import HoldfastCluster
import HoldfastRedis
import HoldfastRuntime
import LockFaults
import TestWorld
import Testing

@testable import HoldfastLocks

/// Moves that an operator repeats, overlaps or gives outdated lists.
@Suite(.serialized, .timeLimit(.minutes(3))) struct RivalMoveTests {
    private static let maximumTTL = Duration.seconds(600)

    private func votingServers(_ servers: some Sequence<Int>, _ stage: MoveStage) async throws -> [Int] {
        var voting: [Int] = []
        for server in servers {
            let client = RedisClient(try RedisConfiguration(patient: stage.cluster.nodeURLs[server]))
            let seen = try await NodeSighting(of: client, stage.old.keys)
            if seen.record.admitted == seen.runID { voting.append(server) }
            await client.close()
        }
        return voting
    }

    @Test(arguments: [false, true]) func anOutdatedListStartsNoSecondCluster(_ oldNodesAreGone: Bool) async throws {
        try await MoveStage.with(spares: 2, maximumTTL: Self.maximumTTL) { stage in
            try await stage.move(to: [3], withStore: false)
            let refusal = await #expect(throws: LockError.self) {
                try await stage.move(to: [4], withStore: false, oldNodesAreGone: oldNodesAreGone)
            }
            #expect("\(try #require(refusal))".contains("\(stage.cluster.nodes[3].port)"))
            #expect(try await votingServers(0...4, stage) == [3])
        }
    }

    @Test func theOperatorsWordOverrulesAClusterThatDoesNotAnswer() async throws {
        try await MoveStage.with(spares: 2, maximumTTL: Self.maximumTTL) { stage in
            try await stage.move(to: [3], withStore: false)
            try await stage.cluster.nodes[3].restart(empty: true)
            await #expect(throws: LockError.self) { try await stage.move(to: [4], withStore: false) }
            try await stage.move(to: [4], withStore: false, oldNodesAreGone: true)
            #expect(try await votingServers(0...4, stage) == [4])
        }
    }

    @Test(arguments: [false, true]) func ofMovesAtTheSameTimeOneStartsItsCluster(_ withStore: Bool) async throws {
        try await MoveStage.with(spares: 3, maximumTTL: Self.maximumTTL) { stage in
            if withStore { try await stage.record() }
            let lease = try await stage.old.acquire("nightly", ttl: .ample)
            let steps = Log<LockMove.Step>()
            async let moves = [3, 4, 5].concurrentMap { server in
                try? await stage.move(to: [server], withStore: withStore, progress: steps.add)
            }
            try await eventually { steps.all.count { if case .waitsForLeases = $0 { true } else { false } } == 3 }
            await stage.old.release(lease)
            _ = await moves
            #expect(try await votingServers(0...5, stage).count <= 1)
            // The operator repeats them, as the errors say, until one has ended.
            for server in 3...5 where (try? await stage.move(to: [server], withStore: withStore)) != nil { break }
            #expect(try await votingServers(0...5, stage).count == 1)
        }
    }

    @Test func aRepeatedMoveWithAnotherServerDoesNotSeatItBesideTheFirst() async throws {
        try await MoveStage.with(spares: 2, maximumTTL: .seconds(1)) { stage in
            try await stage.move(to: [0, 1, 3], withStore: false)
            try await stage.move(to: [0, 1, 4], withStore: false)
            #expect(try await votingServers(0...4, stage) == [0, 1, 3])
        }
    }

    @Test func anOldNodeThatReturnsEmptyGetsNoPlace() async throws {
        try await MoveStage.with(spares: 1, maximumTTL: Self.maximumTTL) { stage in
            try await stage.move(to: [0, 1, 3], withStore: false)
            try await stage.cluster.nodes[2].restart(empty: true)
            let outdated = try await LockCluster.connect(try stage.nodes(0...2), patience: .ample)
            try await eventually { outdated.standings[2].reason.contains("it is blank, and node-3 is at") }
            await outdated.close()
            #expect(try await votingServers(0...3, stage) == [0, 1, 3])
        }
    }

    @Test(arguments: [("maxmemory", "1"), ("min-replicas-to-write", "1")])
    func aNewNodeThatRefusesWritesStopsNoLock(_ setting: String, _ value: String) async throws {
        try await MoveStage.with(spares: 1, maximumTTL: Self.maximumTTL) { stage in
            try await stage.cluster.nodes[3].restart(with: [ServerSetting(setting, value)])
            let refusal = await #expect(throws: LockError.self) {
                try await stage.move(to: [0, 1, 3], withStore: false)
            }
            #expect("\(try #require(refusal))".contains("refuses a writing script"))
            #expect(try await votingServers(0...3, stage) == [0, 1, 2])
        }
    }
}
