import HoldfastCluster
import HoldfastRedis
import HoldfastRuntime
import LockFaults
import TestWorld
import Testing

@testable import HoldfastLocks

@Suite(.serialized, .timeLimit(.minutes(1))) struct RevocationTests {
    // The name is a constant and valid.
    private let name = try! LockName("hung")

    @Test(arguments: [LockMode.exclusive, .shared], [1, 3])
    func theHolderLosesItsLeaseBeforeTheNextOneGetsTheLock(_ mode: LockMode, _ nodes: Int) async throws {
        let clock = ManualClock(isRunning: true)
        try await withLockCluster(nodes: nodes, runtime: clock) { _, locks in
            let lease = try await locks.take(LockRequest(name, mode: mode, ttl: .ample), wait: .none)
            // It hangs, and so does not release the lock when it loses it.
            async let renewing: Void = LeaseRenewer(locks, lease, holdAtMost: nil).run()
            try await clock.renew(lease)
            let revoked = try await locks.revoke(name)
            #expect(revoked.map(\.label) == [locks.configuration.label] && revoked.allSatisfy(\.isRevoked))
            if mode == .exclusive { #expect(revoked.first?.token == lease.token) }
            let refusal = await #expect(throws: LockError.self) { try await locks.acquire(name, ttl: .ample) }
            guard case .held(_, let left?, _) = refusal else { return unexpected(refusal) }
            #expect(clock.now.advanced(by: left) >= lease.validUntil)
            clock.skipToRenewal(of: lease)
            await renewing
            #expect(lease.lossReason == "an operator has revoked it")
            _ = try await locks.onEachNode(RedisCommand("PEXPIRE", locks.keys.owner(name), 100))
            #expect(try await locks.nextToken(name) > lease.token)
        }
    }

    /// The holder keeps one node that the operator does not reach, and would repair the one that lacks its lease.
    @Test func aNodeWithoutTheLeaseDoesNotTakeItAgain() async throws {
        let configure = { (configuration: inout LockClusterConfiguration) in
            configuration = configuration.givingUp(on: 0)
            configuration.asks = .all
        }
        try await withFailureStage(nodes: 3, configure: configure) { stage in
            let lease = try await stage.locks.acquire(stage.name, ttl: .seconds(50))
            try await stage.settle()
            try await stage.witness.expire(stage.name, at: [2])
            stage.link(0).cut()
            try await eventually { stage.locks.votingNodes == 2 }
            #expect(try await stage.locks.revoke(stage.name).count == 1)
            stage.link(0).heal()
            try await eventually { stage.locks.votingNodes == 3 }
            stage.runtime.clock.advance(by: .seconds(20))
            await LeaseRenewer(stage.locks, lease, holdAtMost: nil).run()
            #expect(!lease.isValid && lease.renewals == 0)
        }
    }

    /// The other two nodes would renew the lease, as after a repair that has undone the revocation at one of them.
    @Test(arguments: [false, true]) func oneNodeThatReportsTheRevocationStopsTheHolder(_ isDetached: Bool) async throws
    {
        let clock = ManualClock(isRunning: true)
        try await withLockCluster(nodes: 3, runtime: clock, configure: { $0.asks = .all }) { _, locks in
            let lease = try await locks.acquire(name, ttl: .ample)
            let revoked = RedisArgument(LockScripts.revokedMark + lease.owner)
            try await locks.nodes[0].client.send(RedisCommand("SET", locks.keys.owner(name), revoked))
            if isDetached {
                let leases = DetachedLeases(locks)
                try await eventually {
                    await leases.renew(name, owner: lease.owner, token: lease.token, ttl: .ample) == nil
                }
                return
            }
            async let renewing: Void = LeaseRenewer(locks, lease, holdAtMost: nil).run()
            try await eventually {
                let renewals = lease.renewals
                clock.skipToRenewal(of: lease)
                try await eventually { lease.renewals > renewals || lease.ended != nil }
                return lease.ended != nil
            }
            await renewing
            #expect(lease.lossReason == "an operator has revoked it")
        }
    }

    @Test func onlyTheNamedOwnerIsRevokedAndARepetitionDoesNoHarm() async throws {
        let clock = ManualClock(isRunning: true)
        try await withLockCluster(nodes: 3, runtime: clock) { _, locks in
            #expect(try await locks.revoke(name).isEmpty)
            try await locks.withSharedLock(name, ttl: .ample) { [name] kept in
                let hung = try await locks.acquireShared(name, ttl: .seconds(50))
                #expect(try await locks.revoke(name, owner: "another").isEmpty)
                let revoked = try await locks.revoke(name, owner: hung.owner)
                #expect(try await locks.revoke(name, owner: hung.owner).map(\.owner) == revoked.map(\.owner))
                #expect(revoked.count == 1 && revoked[0].owner.hasSuffix(hung.owner))
                for _ in 0..<2 { try await clock.renew(kept.lease) }
            }
        }
    }

    @Test func withoutAQuorumItSaysSo() async throws {
        try await withLockCluster(nodes: 3, configure: { $0 = $0.givingUp(on: 0, 1) }) { cluster, locks in
            _ = try await locks.acquire(name, ttl: .ample)
            for node in cluster.nodes.prefix(2) { await node.kill() }
            let error = await #expect(throws: LockError.self) { try await locks.revoke(name) }
            guard case .unavailable = error else { return unexpected(error) }
        }
    }

    @Test func aRevokedLeaderIsNoLeader() async throws {
        try await withLockCluster(nodes: 3) { _, locks in
            let election = Election(name, on: locks)
            _ = try await locks.acquire(name, ttl: .seconds(50))
            #expect(await election.leader() != nil)
            _ = try await locks.revoke(name)
            #expect(await election.leader() == nil)
        }
    }
}
