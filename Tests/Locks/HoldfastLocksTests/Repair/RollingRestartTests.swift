import HoldfastCluster
import HoldfastRedis
import HoldfastRuntime
import TestWorld
import Testing

@testable import HoldfastLocks

/// An operator takes the nodes down one by one, and each comes back without the lease.
@Suite(.serialized, .timeLimit(.minutes(2))) struct RollingRestartTests {
    enum Kind: CaseIterable { case writer, reader, twoNames, detached }

    private static let ttl = Duration.seconds(60)

    private func check(_ configuration: LockClusterConfiguration, wait: Duration) async throws -> MaintenanceCheck {
        try await MaintenanceCheck.run(configuration, wait: wait, transport: NIOTransport(), runtime: LiveRuntime())
    }

    /// Runs `body`, and repeats `renew` meanwhile. The pause between two renewals lets the repair run.
    private static func run(
        _ body: @escaping @Sendable () async throws -> Void, renewing renew: @escaping @Sendable () async throws -> Void
    ) async throws {
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask(operation: body)
            group.addTask {
                while (try? await LiveRuntime().sleep(for: .milliseconds(300))) != nil { try await renew() }
            }
            try await group.next()
            group.cancelAll()
        }
    }

    private func hold(
        _ kind: Kind, on locks: LockCluster, _ clock: ManualClock,
        _ body: @escaping @Sendable (Int64) async throws -> Void
    ) async throws {
        let keep: @Sendable (Lease) async throws -> Void = { lease in
            try await Self.run({ try await body(lease.token.rawValue) }, renewing: { try await clock.renew(lease) })
        }
        switch kind {
        case .writer: try await locks.withLock("leader", ttl: Self.ttl, keep)
        case .reader: try await locks.withSharedLock("leader", ttl: Self.ttl) { try await keep($0.lease) }
        case .twoNames: try await locks.withLocks(["leader", "other"], ttl: Self.ttl, keep)
        case .detached:
            let lease = try await locks.acquire("leader", ttl: Self.ttl)
            let leases = DetachedLeases(locks)
            try await Self.run {
                try await body(lease.token.rawValue)
            } renewing: {
                let left = await leases.renew(lease.name, owner: lease.owner, token: lease.token, ttl: Self.ttl)
                try #require(left != nil)
            }
            _ = await leases.release(lease.name, owner: lease.owner)
        }
    }

    /// Holds a lock through `maintain` on each node, while a standby asks all nodes for it again and again.
    private func roll(
        _ kind: Kind, _ maintain: @escaping @Sendable (ClusterMember, LockCluster, Int) async throws -> Void
    )
        async throws
    {
        let clock = ManualClock(isRunning: true)
        try await withLockCluster(nodes: 3, maximumTTL: Self.ttl, runtime: clock) { cluster, locks in
            var eager = locks.configuration
            eager.asks = .all
            let standby = try await LockCluster.connect(eager, patience: .ample)
            let tokens = Log<Int64>()
            try await hold(kind, on: locks, clock) { token in
                tokens.add(token)
                try await withThrowingTaskGroup(of: Void.self) { group in
                    group.addTask {
                        while (try? await locks.runtime.sleep(for: .milliseconds(5))) != nil {
                            #expect((try? await standby.acquire("leader", ttl: Self.ttl)) == nil)
                        }
                    }
                    for (place, node) in cluster.nodes.enumerated() {
                        try #require(try await check(locks.configuration, wait: .seconds(60)).mayStopNode)
                        try await maintain(node, locks, place)
                    }
                    try #require(try await check(locks.configuration, wait: .seconds(60)).mayStopNode)
                    group.cancelAll()
                }
                let listed = await locks.holders(of: try LockName("leader")).locks.first(where: \.isHeld)
                #expect(listed?.holdings.count == 3)
                if kind != .reader { #expect(listed?.token?.rawValue == token) }
            }
            let next = try await standby.acquire("leader", ttl: Self.ttl, wait: .upTo(.ample))
            #expect(next.token.rawValue > tokens.all[0])
            await standby.close()
        }
    }

    @Test(arguments: Kind.allCases) func aLeaseOutlivesTheRebootOfEachNode(_ kind: Kind) async throws {
        try await roll(kind) { node, locks, place in
            // It is away for longer than the lease, which has expired when it comes back.
            try await locks.nodes[place].client.send(
                RedisCommand("PEXPIRE", locks.keys.owner(try LockName("leader")), 1))
            await node.kill()
            try await node.restart()
        }
    }

    @Test func aLeaseOutlivesTheReplacementOfEachNode() async throws {
        try await roll(.writer) { node, _, _ in
            await node.kill()
            try await node.restart(empty: true)
            try await node.endWait()
        }
    }

    @Test func theCheckNamesALeaseThatOnlyAQuorumHas() async throws {
        try await withLockCluster(nodes: 3) { cluster, locks in
            #expect(try await check(locks.configuration, wait: .zero).mayStopNode)
            // Nobody renews this lease, so it stays with the nodes that granted it.
            let lease = try await locks.acquire("report", ttl: .seconds(60))
            _ = try await locks.onEachNode(RedisCommand("PING"))
            if let spare = await locks.holders(of: lease.name).locks.first?.holdings.dropFirst(2).first {
                try await locks.nodes[spare.node].client.send(RedisCommand("DEL", locks.keys.owner(lease.name)))
            }
            let atRisk = try await check(locks.configuration, wait: .zero)
            #expect(atRisk.leasesAtRisk == [lease.name] && atRisk.obstacle?.contains("report") == true)
            await locks.release(lease)
            #expect(try await check(locks.configuration, wait: .ample).mayStopNode)
            await cluster.nodes[0].kill()
            #expect(
                try await check(locks.configuration.givingUp(on: 0), wait: .zero).obstacle?.hasPrefix(
                    "2 of 3 nodes vote") == true)
        }
    }
}
