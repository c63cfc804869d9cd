import HoldfastCluster
import HoldfastRedis
import HoldfastRuntime
import HoldfastValues
import LockFaults
import TestWorld
import Testing

@testable import HoldfastLocks

@Suite(.serialized, .timeLimit(.minutes(2))) struct LockMoveTests {
    private static let ttl = Duration.seconds(1)

    /// The maximum TTL is above the test's time limit, so the move must end with the lease that really exists.
    @Test(arguments: [[0, 1, 2, 3, 4], [3, 4, 5], [0, 1, 3], [3, 2, 4, 0, 1]], [false, true])
    func aHolderThatKnowsNoStoreEndsBeforeTheNewNodesGrant(_ places: [Int], _ withStore: Bool) async throws {
        try await MoveStage.with(spares: 3, maximumTTL: .seconds(600)) { stage in
            if withStore { try await stage.record() }
            let lease = try await stage.old.acquire("nightly", ttl: Self.ttl, wait: .forever)
            async let renewing: Void = LeaseRenewer(stage.old, lease, holdAtMost: nil).run()
            let steps = Log<LockMove.Step>()
            try await stage.move(to: places, withStore: withStore, progress: steps.add)
            #expect(stage.old.runtime.now >= lease.validUntil && !steps.all.contains(where: \.isBlindWait))
            await renewing
            try await stage.withClient(of: places) { new in
                #expect(try await new.acquire("nightly", ttl: .ample).token > lease.token)
                #expect(new.descriptor?.maximumTTL == (places.contains(0) ? .seconds(600) : .seconds(60)))
                if withStore { try await new.register(with: stage.store) }
            }
            for wait in [LockWait.none, .upTo(.milliseconds(100))] {
                let refusal = await #expect(throws: LockError.self) {
                    try await stage.old.acquire("free", ttl: .ample, wait: wait)
                }
                #expect("\(try #require(refusal))".contains("HOLDFAST_NODES"))
            }
            #expect(try await stage.move(to: places, withStore: withStore) == nil)
        }
    }

    /// It has never seen its nodes retired, and two of them are its majority, but not that of the new cluster.
    @Test(arguments: [[0, 1, 2, 3, 4], [3, 2, 4, 0, 1]])
    func aClientThatSleepsThroughTheMoveGetsNoLock(_ places: [Int]) async throws {
        try await MoveStage.with(spares: 2, maximumTTL: .seconds(600)) { stage in
            try await eventually { stage.old.votingNodes == 3 }
            try await stage.move(to: places, withStore: false)
            await #expect(throws: LockError.self) { try await stage.old.acquire("free", ttl: .ample) }
            try await stage.withClient(of: places) { _ = try await $0.acquire("free", ttl: .ample) }
        }
    }

    /// Earlier releases have these rules, and do not read the fields of a retirement.
    @Test func aRetiredNodeStaysRetiredAfterARestart() async throws {
        try await MoveStage.with(spares: 3, maximumTTL: Self.ttl) { stage in
            let cluster = try #require(stage.old.descriptor)
            try await stage.move(to: 3...5, withStore: false)
            await stage.cluster.nodes[0].kill()
            try await stage.cluster.nodes[0].restart()
            for node in stage.old.nodes {
                try await eventually { (try? await NodeSighting(of: node.client, stage.old.keys)) != nil }
                let seen = try await NodeSighting(of: node.client, stage.old.keys)
                let facts = AdmissionRule.Node(
                    record: seen.record, index: node.index, runID: seen.runID, uptime: .seconds(99),
                    syncsEveryWrite: true, neverFailsOver: true)
                #expect(!facts.belongs(to: cluster))
                guard
                    case .foreign(let reason) = AdmissionRule.judge(
                        facts, cluster: cluster, peers: .init(highs: [0, 0]))
                else {
                    Issue.record("a running client would use it")
                    continue
                }
                #expect(reason.contains("\(stage.cluster.nodes[3].port)") && !facts.isAdmitted)
            }
            await #expect(throws: LockError.self) { try await LockCluster.initialize(stage.old.configuration) }
            await #expect(throws: AdmissionError.self) {
                try await LockCluster.admit(1, of: stage.old.configuration, floor: .fromClock)
            }
            let findings = try await LockCluster.diagnose(stage.old.configuration).findings
            #expect(findings.count { $0.remedy.contains("HOLDFAST_NODES") } == 3)
        }
    }

    @Test func withoutEnoughOldNodesItChangesNothingOrNeedsTheOperatorsWord() async throws {
        try await MoveStage.with(spares: 3, maximumTTL: Self.ttl) { stage in
            try await stage.record()
            let lease = try await stage.old.acquire("nightly", ttl: Self.ttl, wait: .forever)
            let transport = FaultyTransport()
            for node in stage.old.configuration.nodes.prefix(2) { transport.link(to: node.address).cut() }
            let refusal = await #expect(throws: LockError.self) {
                try await stage.move(to: 3...5, withStore: true, absent: [0, 1], transport: transport)
            }
            #expect("\(try #require(refusal))".contains("--old-nodes-are-gone"))
            #expect(try await LockChoice.read(from: stage.store) != .moving)
            await stage.old.release(try await stage.old.acquire("still", ttl: Self.ttl, wait: .forever))

            for node in stage.cluster.nodes.prefix(2) { await node.kill() }
            let steps = Log<LockMove.Step>()
            try await stage.move(
                to: 3...5, withStore: true, oldNodesAreGone: true, absent: [0, 1], progress: steps.add)
            #expect(steps.all.contains { $0.isBlindWait })
            try await stage.withClient(of: 3...5) { new in
                let next = try await new.acquire("nightly", ttl: .ample)
                #expect(next.token > lease.token)
            }
        }
    }

    /// The lease is on the node that is down, and on the one that has forgotten it.
    @Test func aNodeThatHasForgottenDoesNotProveThatNoLeaseIsLeft() async throws {
        try await MoveStage.with(spares: 3, maximumTTL: .seconds(3)) { stage in
            let lease = try await stage.old.acquire("nightly", ttl: .seconds(3), wait: .forever)
            for node in stage.cluster.nodes.prefix(2) { await node.kill() }
            try await stage.cluster.nodes[1].restart(empty: true)
            try await stage.old.nodes[2].client.send(RedisCommand("DEL", stage.old.keys.owner(lease.name)))
            // The empty server does not speak for its place, where another one may still vote.
            await #expect(throws: LockError.self) { try await stage.move(to: 3...5, withStore: false, absent: [0]) }
            try await stage.move(to: 3...5, withStore: false, oldNodesAreGone: true, absent: [0])
            #expect(stage.old.runtime.now >= lease.validUntil)
        }
    }

    @Test func aWrongListIsRefusedByName() async throws {
        try await MoveStage.with(spares: 2, maximumTTL: Self.ttl) { stage in
            for (from, expected) in [(nil, "--from"), (try stage.nodes(0...1).nodes, "of 3 in")] {
                let move = LockMove(
                    of: stage.store, from: from, to: try stage.nodes(0...4), transport: PatientTransport())
                let refusal = await #expect(throws: LockError.self) { try await move.run() }
                #expect("\(try #require(refusal))".contains(expected))
            }
            _ = try await stage.old.acquire("still", ttl: Self.ttl, wait: .forever)
        }
    }

    @Test func openClaimsGoAlongAndTheLocksCanMoveBack() async throws {
        try await MoveStage.with(spares: 3, maximumTTL: Self.ttl) { stage in
            try await stage.record()
            let claim = WriteClaim(id: "open", holder: "a call", names: [try LockName("a"): true])
            _ = try await stage.old.open(claim) { _ in true }
            let there = try await stage.move(to: 3...5, withStore: true)
            let back = try await stage.move(to: 0...2, withStore: true)
            #expect(try #require(back) > #require(there))
            try await stage.withClient(of: 0...2) { new in
                let next = WriteClaim(id: "next", holder: "another", names: claim.names)
                let rivals = try await new.open(next) { _ in true }.rivals
                #expect(rivals == [claim])
            }
        }
    }
}
