import HoldfastCluster
import HoldfastRedis
import HoldfastRuntime
import HoldfastValues
import LockFaults
import TestWorld
import Testing

@testable import HoldfastLocks

/// A release grants the standing request of the first waiter.
@Suite(.serialized, .timeLimit(.minutes(2))) struct HandOverTests {
    private let ttl = Duration.seconds(55)
    private let lifetime = Duration.seconds(40)

    private func withStage(nodes: Int, _ body: (FailureStage) async throws -> Void) async throws {
        try await withFailureStage(
            nodes: nodes, configure: { ($0.ticketLifetime, $0.shortestHedgeDelay) = (lifetime, .seconds(25)) }, body)
    }

    /// Leaves a standing request of the owner "next" at the only node, for a client that listens on the channel "c".
    private func queue(_ ticket: LockTicket, _ stage: FailureStage) async {
        let locks = stage.locks
        let standing = StandingRequest(owner: "next", began: locks.runtime.now, ttl: lifetime)
        let requests = LineRequests(LockRequest(stage.name, ttl: ttl), ticket, keys: locks.keys)
        await locks.submitAndWait(requests.queue(rank: 2, lifetime: lifetime, standing: standing), to: [0])
    }

    private let ticket = LockTicket(.exclusive, channel: "c", number: 1, label: "a label")
    private var requestKey: RedisArgument { RedisArgument(String(ticket.text.dropFirst())) }

    /// A waiter that is renewing its ticket at the moment of the release attempts as usual, so the test repeats.
    @Test(arguments: [false, true]) func theWaiterGetsTheLockWithoutAnotherRound(_ hasSpread: Bool) async throws {
        try await withStage(nodes: 5) { stage in
            try await stage.withAnother({ $0.asks = hasSpread ? .all : .majority }) { other in
                var isHandedOver = false
                while !isHandedOver {
                    let held = try await other.acquire(stage.name, ttl: ttl, wait: .forever)
                    try await stage.settle(other)
                    async let waiter = stage.locks.withLock(
                        stage.name, ttl: ttl, wait: .forever, holdAtMost: .seconds(20)
                    ) { [lifetime] lease in
                        #expect(lease.token > held.token)
                        guard lease.handedOver != nil else { return false }
                        try await eventually { lease.renewals > 0 }
                        #expect(lease.validUntil > lease.heldSince.advanced(by: lifetime))
                        return true
                    }
                    try await other.expectLine(1, for: stage.name)
                    let rounds = stage.locks.acquisitionRounds
                    // The time in the line does not count as holding the lock.
                    stage.runtime.clock.advance(by: .seconds(21))
                    await other.release(held)
                    isHandedOver = try await waiter
                    if isHandedOver { #expect(stage.locks.acquisitionRounds == rounds) }
                    try await eventually { try await stage.witness.isFree(stage.name) }
                }
            }
        }
    }

    @Test func aNodeGrantsOnceAndNoLongerThanTheTicketLasts() async throws {
        try await withStage(nodes: 1) { stage in
            let subscriber = RedisSubscriber(stage.configuration.nodes[0])
            var events = subscriber.messages(on: "c").makeAsyncIterator()
            #expect(await events.next() == .subscribed)
            let held = try await stage.locks.acquire(stage.name, ttl: ttl)
            await queue(ticket, stage)
            try await stage.witness.send(0, RedisCommand("PEXPIRE", requestKey, 35_000))
            await stage.locks.release(held)
            let runID = try stage.locks.nodes[0].client.serverInfo().runID
            #expect(await events.next() == .message(Array("\(ticket.text)\nnext\n\(held.token.next)\n\(runID)".utf8)))
            #expect(try await stage.witness.owner(stage.name, at: 0) == "next")
            #expect(try await stage.witness.counter(stage.name, at: 0) == held.token.next.rawValue)
            let left = try await stage.witness.send(0, RedisCommand("PTTL", stage.locks.keys.owner(stage.name)))
            #expect((1...35_000).contains(left.integer ?? 0))
            await stage.locks.giveBack(OwnerRequests(held.request, owner: "next", keys: stage.locks.keys), by: [0])
            #expect(await events.next() == .message(Array(ticket.text.utf8)))
            #expect(try await stage.witness.owner(stage.name, at: 0) == nil)
            await subscriber.close()
        }
    }

    @Test func theLastReaderHandsOverWithoutAnError() async throws {
        try await withStage(nodes: 1) { stage in
            let reader = try await stage.locks.acquireShared(stage.name, ttl: ttl)
            await queue(ticket, stage)
            await stage.locks.release(reader)
            #expect(try await stage.witness.owner(stage.name, at: 0) == "next")
            let errors = try await stage.witness.send(0, RedisCommand("INFO", "errorstats")).text
            #expect(errors?.contains("WRONGTYPE") == false)
        }
    }

    @Test func aTTLAboveTheMaximumGetsNoStandingRequest() async throws {
        try await withStage(nodes: 1) { stage in
            let maximum = try #require(stage.locks.descriptor).maximumTTL
            #expect(stage.locks.standingRequest(for: LockRequest(stage.name, ttl: maximum, mayBePassed: true)) != nil)
            #expect(
                stage.locks.standingRequest(for: LockRequest(stage.name, ttl: maximum * 2, mayBePassed: true)) == nil)
        }
    }

    enum Obstacle: CaseIterable { case halfUsedUp, voteLost, withdrawn, freedWithoutARelease }

    @Test(arguments: Obstacle.allCases) func aNodeDoesNotGrant(_ obstacle: Obstacle) async throws {
        try await withStage(nodes: 1) { stage in
            let locks = stage.locks
            let held = try await locks.acquire(stage.name, ttl: ttl)
            await queue(ticket, stage)
            switch obstacle {
            case .halfUsedUp: try await stage.witness.send(0, RedisCommand("PEXPIRE", requestKey, 20_000))
            case .voteLost: try await stage.witness.send(0, RedisCommand("LSET", requestKey, 4, "an earlier run id"))
            case .withdrawn:
                await locks.submitAndWait(
                    OwnerRequests(held.request, owner: "next", keys: locks.keys).withdraw(ticket), to: [0])
                #expect(try await stage.witness.owner(stage.name, at: 0) == held.owner)
            case .freedWithoutARelease:
                let first = LineRequests(held.request, LockTicket(text: "wd\t1\t"), keys: locks.keys)
                await locks.submitAndWait(first.queue(rank: 1, lifetime: lifetime, standing: nil), to: [0])
                try await stage.witness.expire(stage.name)
                await locks.submitAndWait(first.leave(wakesNext: true), to: [0])
            }
            await locks.release(held)
            #expect(try await stage.witness.owner(stage.name, at: 0) == nil)
            #expect(try await stage.witness.counter(stage.name, at: 0) == held.token.rawValue)
        }
    }

    @Test func onlyAMajorityWithOneTokenForThePresentRequestCounts() {
        var reports = TurnReports(Quorum(nodes: 5), owner: "now")
        func add(_ owner: String, _ token: Int64, from node: Int) {
            let grant = NodeGrant(ticket: ticket, owner: owner, token: FencingToken(rawValue: token), runID: "")
            reports.add(grant, from: node)
        }
        for node in 0..<5 { add("withdrawn", 4, from: node) }
        #expect(reports.count == 0)
        for (token, node) in [(4, 0), (4, 0), (6, 1), (4, 2)] { add("now", Int64(token), from: node) }
        reports.add(nil, from: 3)
        #expect(reports.isCalled && reports.handOver == nil)
        add("now", 4, from: 4)
        #expect(reports.handOver == TurnReports.HandOver(token: FencingToken(rawValue: 4), storing: [0, 2, 4]))
    }

    @Test func theGrantOfARestartedNodeOnlyWakes() async throws {
        try await withStage(nodes: 1) { stage in
            let (locks, signal) = (stage.locks, TurnSignal(stage.locks.quorum, stage.locks.strand))
            let ticket = locks.turns.ticket(.exclusive, label: "", signal: signal)
            func announce(as runID: String) async throws -> TurnReports {
                signal.reset(owner: "next")
                let message = RedisArgument("\(ticket.text)\nnext\n2\n\(runID)")
                let publish = RedisCommand("PUBLISH", RedisArgument(locks.turns.name), message)
                try await eventually { try await stage.witness.send(0, publish).integer == 1 }
                while true {
                    let reports = await signal.wait(atMost: .seconds(1))
                    if reports.isCalled { return reports }
                    try Task.checkCancellation()
                }
            }
            let before = try locks.nodes[0].client.serverInfo().runID
            #expect(try await announce(as: before).handOver != nil)
            try await stage.cluster.nodes[0].restart()
            #expect(try await announce(as: before).handOver == nil)
        }
    }

    @Test func theLeaseCountsFromTheRequestUntilAMajorityExtendsIt() async throws {
        try await withStage(nodes: 3) { stage in
            let (locks, request) = (stage.locks, LockRequest(stage.name, ttl: ttl, mayBePassed: true))
            let standing = try #require(locks.standingRequest(for: request))
            let handOver = TurnReports.HandOver(token: FencingToken(rawValue: 2), storing: [0, 1])
            func accept() -> Lease? { locks.accept(handOver, of: standing, with: ticket, for: request) }
            stage.runtime.clock.advance(by: .seconds(1))
            // No node holds these leases, so the nodes refuse the extension.
            let (lease, late) = (try #require(accept()), try #require(accept()))
            try await eventually { locks.rounds.dispatcher.waiting == 0 }
            try await stage.settle()
            let provisional = Validity(start: standing.began, ttl: lifetime).until
            let now = stage.runtime.now
            let receiver = LeaseExtension(lease, start: now, locks.quorum)
            receiver.receive(.answer(code: .done, value: 0), phase: 0, from: 0)
            #expect(lease.validUntil == provisional && lease.holders == [0, 1])
            receiver.receive(.answer(code: .done, value: 0), phase: 0, from: 1)
            #expect(lease.validUntil == Validity(start: now, ttl: ttl).until)
            stage.runtime.clock.advance(by: lifetime)
            late.extendProvisional(to: Validity(start: stage.runtime.now, ttl: ttl))
            #expect(!late.isValid && accept() == nil)
        }
    }

    @Test func theExtensionNeedsNoRenewer() async throws {
        try await withStage(nodes: 1) { stage in
            let (locks, request) = (stage.locks, LockRequest(stage.name, ttl: ttl, mayBePassed: true))
            let held = try await locks.acquire(stage.name, ttl: ttl)
            let standing = StandingRequest(owner: "next", began: locks.runtime.now, ttl: lifetime)
            await queue(ticket, stage)
            await locks.release(held)
            let handOver = TurnReports.HandOver(token: held.token.next, storing: [0])
            let lease = try #require(locks.accept(handOver, of: standing, with: ticket, for: request))
            try await eventually { lease.validUntil > lease.heldSince.advanced(by: lifetime) }
        }
    }

    @Test func aWaiterThatGivesUpFreesWhatWasGrantedToIt() async throws {
        try await withStage(nodes: 1) { stage in
            try await stage.withAnother { other in
                let held = try await other.acquire(stage.name, ttl: ttl)
                let waiter = Task { try await stage.locks.withLock(stage.name, ttl: ttl, wait: .forever) { _ in } }
                try await other.expectLine(1, for: stage.name)
                stage.link(0).hold(replies: true)
                await other.release(held)
                waiter.cancel()
                try await other.expectLine(0, for: stage.name)
                #expect(try await stage.witness.isFree(stage.name))
                #expect(try await stage.witness.send(0, RedisCommand("KEYS", "*turn:*")).array == [])
                stage.link(0).heal()
                await #expect(throws: LockError.self) { try await waiter.value }
            }
        }
    }
}
