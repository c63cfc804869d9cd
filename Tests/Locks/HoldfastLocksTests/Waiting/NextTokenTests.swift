import HoldfastCluster
import HoldfastRedis
import HoldfastRuntime
import TestWorld
import Testing

@testable import HoldfastLocks

/// A holder reserves the next token, and its release hands the lock over without a sync.
@Suite(.serialized, .timeLimit(.minutes(2))) struct NextTokenTests {
    private static let ttl = Duration.seconds(55)
    private static let lifetime = Duration.seconds(40)

    /// One node that syncs every write, and a holder that has reserved the next token there.
    private struct Scene {
        let stage: FailureStage
        let held: Lease
        var locks: LockCluster { stage.locks }
        var reserved: Int64 { held.token.next.rawValue }

        @discardableResult
        func send(_ name: String, _ arguments: RedisArgument...) async throws -> RedisReply {
            try await stage.witness.send(0, RedisCommand(name, arguments: arguments))
        }

        func run(_ request: RoundRequest) async { await locks.submitAndWait(request, to: [0]) }

        func queue(_ owner: String) async {
            let ticket = LockTicket(.exclusive, channel: "c", number: 1, label: "")
            let standing = StandingRequest(owner: owner, began: locks.runtime.now, ttl: lifetime)
            let requests = LineRequests(held.request, ticket, keys: locks.keys)
            await run(requests.queue(rank: 2, lifetime: lifetime, standing: standing))
        }

        func release(longest: Duration = lifetime) async { await run(held.requests.releaseReserved(longest: longest)) }

        func requests(of owner: String) -> OwnerRequests { OwnerRequests(held.request, owner: owner, keys: locks.keys) }

        func renews(_ requests: OwnerRequests, _ token: FencingToken) async -> Bool {
            await Round(RenewalMachine(locks.quorum), locks.rounds).run(
                requests.extend(token, doubtful: []), to: [0], timeout: .seconds(50)) == .renewed
        }

        func restart() async throws {
            let before = locks.nodes[0].votingRunID
            try await stage.cluster.nodes[0].restart()
            try await eventually { ![nil, before].contains(locks.nodes[0].votingRunID) }
        }

        var owner: String? { get async throws { try await stage.witness.owner(stage.name, at: 0) } }
        var counter: Int64 { get async throws { try await stage.witness.counter(stage.name, at: 0) } }
        var key: RedisArgument { locks.keys.owner(stage.name) }
        var reservation: RedisArgument { RedisArgument(key.bytes + LockKeys.reservationSuffix.utf8) }
    }

    private func withScene(_ body: (Scene) async throws -> Void) async throws {
        try await withFailureStage(nodes: 1) { stage in
            let scene = Scene(stage: stage, held: try await stage.locks.acquire(stage.name, ttl: Self.ttl))
            await scene.run(scene.held.requests.reserve(after: scene.held.token))
            try await body(scene)
        }
    }

    @Test func theHandOverWritesNothingAndARestartGivesNothingAway() async throws {
        try await withScene { scene in
            let subscriber = RedisSubscriber(scene.stage.configuration.nodes[0])
            var events = subscriber.messages(on: "c").makeAsyncIterator()
            #expect(await events.next() == .subscribed)
            await scene.queue("next")
            await scene.release()
            let grant: NodeGrant? =
                if case .message(let message) = await events.next() { NodeGrant(message: message) } else { nil }
            await subscriber.close()
            #expect(grant?.token == scene.held.token.next)
            #expect(try await scene.owner == "next")

            try await scene.restart()
            #expect(try await scene.owner == scene.held.owner)
            #expect(try await scene.counter == scene.reserved)
            // The lost holder may still count on this node, for as long as its provisional lease lasts.
            await scene.queue("third")
            await scene.release()
            #expect(try await scene.owner == scene.held.owner)
            let left = try await scene.send("PTTL", scene.key).integer ?? 0
            #expect((1...Self.lifetime.milliseconds).contains(left))
            try await scene.stage.witness.expire(scene.stage.name)
            try await scene.send("DEL", RedisArgument(scene.key.bytes + LockKeys.lineSuffix.utf8))
            #expect(try await scene.locks.acquire(scene.stage.name, ttl: .ample).token > scene.held.token.next)
        }
    }

    enum Reason: CaseIterable { case oldLeaseEndsSooner, longerThanARestartWouldWait, renewed, reservedAgain }

    @Test(arguments: Reason.allCases) func theDiskHasTheNewHolder(_ reason: Reason) async throws {
        try await withScene { scene in
            let (next, token) = (scene.requests(of: "next"), scene.held.token.next)
            await scene.queue("next")
            if reason == .oldLeaseEndsSooner { try await scene.send("PEXPIRE", scene.key, 15_000) }
            await scene.release(longest: reason == .longerThanARestartWouldWait ? .seconds(15) : Self.lifetime)
            #expect(try await scene.counter == token.rawValue)
            if reason == .renewed { #expect(await scene.renews(next, token)) }
            if reason == .reservedAgain { await scene.run(next.reserve(after: token)) }
            try await scene.restart()
            #expect(try await scene.owner == "next")
        }
    }

    @Test func theHolderKeepsItsTokenAndItsLeaseAcrossARestart() async throws {
        try await withScene { scene in
            try await scene.restart()
            try await scene.send("PEXPIRE", scene.reservation, 15_000)
            #expect(await scene.renews(scene.held.requests, scene.held.token))
            let left = try await scene.send("PTTL", scene.reservation).integer ?? 0
            #expect(left > 15_000)
            let found = try await scene.locks.nodes[0].client.run(
                LockScripts.inspect, keys: [scene.key, scene.locks.keys.counter(scene.stage.name)], arguments: [])
            #expect(found.array?.first?.array?[3].text == "\(scene.held.token.rawValue)")
        }
    }

    @Test(arguments: [false, true]) func aReservationExcusesNoOtherGrant(_ isRestored: Bool) async throws {
        try await withScene { scene in
            try await scene.stage.witness.expire(scene.stage.name)
            if isRestored {
                await scene.locks.release(try await scene.locks.acquire(scene.stage.name, ttl: .ample))
                try await scene.send("SET", scene.key, RedisArgument(scene.held.owner))
            }
            #expect(await !scene.renews(scene.held.requests, scene.held.token))
            #expect(try await scene.owner == (isRestored ? scene.held.owner : nil))
        }
    }

    /// The node records a later server after the waiter has left its request.
    @Test(arguments: [true, false]) func aWaiterThatCountsOnASupersededServerGetsNothing(_ isReserved: Bool)
        async throws
    {
        try await withScene { scene in
            await scene.queue("next")
            var members = Membership()
            members[1] = ServerID(after: .original, former: nil, runtime: LiveRuntime())
            try await scene.send("SET", scene.locks.keys.members, RedisArgument(members.text))
            if isReserved { await scene.release() } else { await scene.run(scene.held.requests.release) }
            #expect(try await scene.owner == nil)
        }
    }

    enum Obstacle: CaseIterable { case passedOn, floorAbove, ofAnotherOwner }

    @Test(arguments: Obstacle.allCases) func theWaiterGetsALargerToken(_ obstacle: Obstacle) async throws {
        try await withScene { scene in
            switch obstacle {
            case .passedOn: await scene.run(scene.held.requests.confirm(scene.held.token.next))
            case .ofAnotherOwner: try await scene.send("HSET", scene.reservation, "owner", "an earlier one")
            case .floorAbove:
                let vote = try #require(try await scene.send("HGET", scene.locks.keys.node, "vote").text)
                let raised = RedisArgument("0000000000000100" + vote.dropFirst(16))
                try await scene.send("HSET", scene.locks.keys.node, "vote", raised)
            }
            await scene.queue("next")
            await scene.release()
            #expect(try await scene.owner == "next")
            #expect(try await scene.counter > scene.reserved)
        }
    }

    @Test(arguments: [false, true]) func withoutAWaiterTheLockIsFreedForGood(_ lineIsBroken: Bool) async throws {
        try await withScene { scene in
            let line = RedisArgument(scene.key.bytes + LockKeys.lineSuffix.utf8)
            if lineIsBroken { try await scene.send("SET", line, "no sorted set") }
            await scene.release()
            try await scene.restart()
            #expect(try await scene.send("EXISTS", scene.key, scene.reservation).integer == 0)
        }
    }

    @Test func theReleaseReachesANodeThatIsNotKnownToVote() async throws {
        try await withScene { scene in
            let node = scene.locks.nodes[0]
            node.settle(.waiting("it is being checked"), runID: try node.client.serverInfo().runID)
            await scene.release()
            #expect(try await scene.owner == nil)
        }
    }

    @Test func aRequestOfAnEarlierIncarnationGetsNothing() async throws {
        try await withScene { scene in
            await scene.queue("next")
            try await scene.send("LSET", "c\t1\t", 4, "an earlier run id")
            await scene.release()
            #expect(try await scene.owner == nil)
        }
    }

    @Test func aHolderThatIsDoneAtOnceReservesNothing() async throws {
        try await withFailureStage(nodes: 1) { stage in
            let (locks, held) = (stage.locks, try await stage.locks.acquire(stage.name, ttl: Self.ttl))
            let standing = StandingRequest(owner: held.owner, began: locks.runtime.now, ttl: Self.lifetime)
            let handOver = TurnReports.HandOver(token: held.token, storing: [0])
            // On the strand, the timer that sends the reservation cannot fire in between.
            let release: RoundRequest? = await withCheckedContinuation { continuation in
                locks.strand.execute {
                    let lease = locks.accept(handOver, of: standing, with: LockTicket(text: "wc"), for: held.request)
                    continuation.resume(returning: lease.map(locks.prepareRelease))
                }
            }
            await locks.submitAndWait(try #require(release), to: [0])
            #expect(try await stage.witness.isFree(stage.name))
            #expect(try await stage.witness.counter(stage.name, at: 0) == held.token.rawValue)
        }
    }

    @Test func aNodeWithoutMemoryRenewsAndHandsOver() async throws {
        try await withScene { scene in
            await scene.queue("next")
            try await scene.send("CONFIG", "SET", "maxmemory", 1)
            #expect(await scene.renews(scene.held.requests, scene.held.token))
            await scene.release()
            #expect(try await scene.owner == "next")
        }
    }

    /// A waiter that is renewing its ticket at the moment of the release attempts as usual, so the test repeats.
    @Test func aLeaseThatWasHandedOverIsHandedOnInMemory() async throws {
        try await withFailureStage(nodes: 1, configure: { $0.ticketLifetime = Self.lifetime }) { stage in
            try await stage.withAnother { other in
                var lease: Lease?
                while lease?.handedOver == nil {
                    if let lease { await stage.locks.release(lease) }
                    let held = try await other.acquire(stage.name, ttl: Self.ttl, wait: .forever)
                    let request = LockRequest(stage.name, ttl: Self.ttl, mayBePassed: true)
                    async let waiter = stage.locks.take(request, wait: .forever)
                    try await other.expectLine(1, for: stage.name)
                    await other.release(held)
                    lease = try await waiter
                }
                let scene = Scene(stage: stage, held: try #require(lease))
                try await eventually { try await scene.counter == scene.reserved }
                try await other.expectLine(0, for: stage.name)
                await scene.queue("next")
                // The release must reach a node that has forgotten its script, too.
                try await scene.send("SCRIPT", "FLUSH")
                await stage.locks.release(scene.held)
                #expect(try await scene.owner == "next")
                try await scene.restart()
                #expect(try await scene.owner == scene.held.owner)
            }
        }
    }
}
