import HoldfastRedis
import LockFaults
import TestWorld
import Testing

@testable import HoldfastLocks

/// Each lease here is longer than the test's time limit, so only a repeated release frees its lock.
@Suite(.serialized, .timeLimit(.minutes(1))) struct UnconfirmedReleaseTests {
    private static let ttl = Duration.seconds(600)

    private func expectFree(_ stage: FailureStage) async throws {
        for node in 0..<3 { stage.link(node).heal() }
        let exists = RedisCommand("EXISTS", stage.locks.keys.owner(stage.name)).idempotent
        try await eventually { (try? await stage.locks.onEachNode(exists))?.allSatisfy { $0.integer == 0 } == true }
    }

    @Test func anAttemptThatLostItsConnectionsLeavesNoGrantBehind() async throws {
        try await withFailureStage(nodes: 3, maximumTTL: Self.ttl, configure: { $0.asks = .all }) { stage in
            for node in 0..<3 { stage.link(node).hold(replies: true) }
            async let attempt = try? stage.locks.acquire(stage.name, ttl: Self.ttl)
            try await eventually { try await stage.witness.owners(stage.name).allSatisfy { $0 != nil } }
            for node in 0..<3 { stage.link(node).cut() }
            #expect(await attempt == nil)
            try await expectFree(stage)
        }
    }

    @Test(arguments: [LockMode.exclusive, .shared]) func aReleaseOutlivesARequestThatComesLate(_ mode: LockMode)
        async throws
    {
        try await withFailureStage(nodes: 3, maximumTTL: Self.ttl, configure: { $0.asks = .all }) { stage in
            let (locks, owner) = (stage.locks, "late")
            let requests = OwnerRequests(
                LockRequest(stage.name, mode: mode, ttl: Self.ttl), owner: owner, keys: locks.keys)
            let lost = NodeReply.error(RedisError(.timedOut, .outcomeUnknown, "no answer"))
            let step = RequestBatch.Step(
                IgnoredReplies(), requests.grant(), to: [0], in: locks.rounds.dispatcher.view.value)
            locks.rounds.dispatcher.deliver(lost, to: step, from: 0)
            await locks.submitAndWait(requests.release, to: locks.quorum.all)
            let tombstone = RedisCommand("EXISTS", "holdfast:node:released:\(owner)")
            try await eventually { try await locks.nodes[0].client.send(tombstone).integer == 1 }
            for late in [requests.grant(), requests.extend(FencingToken(rawValue: 8), doubtful: [])] {
                locks.submit(late, to: [0, 1])
            }
            await locks.rounds.dispatcher.finish()
            let held = try await locks.onEachNode(RedisCommand("EXISTS", locks.keys.owner(stage.name)))
            #expect(held.map(\.integer) == [0, 1, 0], "only the node without the tombstone is blocked")
        }
    }

    @Test(arguments: [LockMode.exclusive, .shared]) func aReleaseThatWasLostOnItsWayIsRepeated(_ mode: LockMode)
        async throws
    {
        try await withFailureStage(nodes: 3, maximumTTL: Self.ttl) { stage in
            let lease = try await stage.locks.take(LockRequest(stage.name, mode: mode, ttl: Self.ttl), wait: .none)
            for node in 0..<3 { stage.link(node).hold(requests: true) }
            async let released: Void = stage.locks.release(lease)
            try await eventually { lease.isReleased && stage.locks.rounds.dispatcher.waiting == 0 }
            for node in 0..<3 { stage.link(node).cut() }
            await released
            try await expectFree(stage)
        }
    }
}
