import HoldfastCluster
import HoldfastRedis
import HoldfastRuntime
import TestWorld
import Testing

@testable import HoldfastLocks

/// Semaphores.
@Suite(.serialized) struct SemaphoreTests {
    private let name: LockName

    init() throws { name = try LockName("permits") }

    @Test(.timeLimit(.minutes(1))) func exactlyAsManyAsThereAreSlots() async throws {
        try await withLockCluster { _, locks in
            var leases: [Lease] = []
            for _ in 0..<5 { leases.append(try await locks.acquireSlot(of: name, slots: 5, ttl: .seconds(50))) }
            #expect(
                Set(leases.map(\.name)) == Set(try (0..<5).map { slot throws in try LockCluster.slot(slot, of: name) }))
            let error = await #expect(throws: LockError.self) {
                try await locks.acquireSlot(of: name, slots: 5, ttl: .ample)
            }
            guard case .held("permits", let left?, _) = error else { return unexpected(error) }
            #expect(left > .zero && left <= .seconds(50))
            await locks.release(leases[2])
            let next = try await locks.acquireSlot(of: name, slots: 5, ttl: .ample)
            #expect(next.name == leases[2].name && next.token > leases[2].token)
            for lease in leases + [next] { await locks.release(lease) }
        }
    }

    @Test(.timeLimit(.minutes(2)), arguments: [1, 3]) func asManyTasksAsFreeSlotsEachGetOneAtOnce(_ nodes: Int)
        async throws
    {
        try await withLockCluster(nodes: nodes) { _, locks in
            let other = try await LockCluster.connect(locks.configuration, patience: .ample)
            for round in 0..<10 {
                let semaphore = try LockName("round \(round)")
                let slots = await Array(0..<20).concurrentMap { task in
                    try? await [locks, other][task % 2].acquireSlot(of: semaphore, slots: 20, ttl: .ample).name
                }
                #expect(Set(slots.compactMap(\.self)).count == 20)
            }
            await other.close()
        }
    }

    @Test(.timeLimit(.minutes(2))) func neverMoreThanSlotsAndEveryWaiterIsServed() async throws {
        try await withLockCluster { _, locks in
            let inside = Tally()
            let harm = Tally()
            let served = Tally()
            try await withThrowingTaskGroup(of: Void.self) { group in
                for _ in 0..<16 {
                    group.addTask {
                        for _ in 0..<10 {
                            try await locks.withSlot(of: name, slots: 3, ttl: .ample, wait: .forever) { _ in
                                if inside.add(1) > 3 { harm.add(1) }
                                await Task.yield()
                                inside.add(-1)
                            }
                            served.add(1)
                        }
                    }
                }
                try await group.waitForAll()
            }
            #expect(harm.value == 0 && served.value == 160)
        }
    }

    @Test(.timeLimit(.minutes(1))) func aWaiterIsWokenByAnySlot() async throws {
        try await withLockCluster { _, locks in
            let leases = [
                try await locks.acquireSlot(of: name, slots: 2, ttl: .seconds(50)),
                try await locks.acquireSlot(of: name, slots: 2, ttl: .seconds(50)),
            ]
            for lease in leases {
                async let next = locks.acquireSlot(of: name, slots: 2, ttl: .seconds(50), wait: .forever)
                try await locks.expectLine(1, for: name, slots: true)
                await locks.release(lease)
                #expect(try await next.name == lease.name)
                try await locks.expectLine(0, for: name, slots: true)
            }
        }
    }

    /// Each holder is known to a majority only, and nodes that do not answer say nothing of theirs.
    @Test(.timeLimit(.minutes(1)), arguments: LockClusterConfiguration.Asking.allCases)
    func aFullSemaphoreIsNotTriedInVain(_ asks: LockClusterConfiguration.Asking) async throws {
        let clock = ManualClock(isRunning: true)
        let configure = { (configuration: inout LockClusterConfiguration) in
            configuration.asks = asks
            // An attempt that silent nodes could still decide ends by time.
            (configuration.nodeTimeout, configuration.shortestHedgeDelay) = (.milliseconds(300), .milliseconds(2))
        }
        try await withLockCluster(runtime: clock, configure: configure) { cluster, locks in
            clock.pause()
            var leases: [Lease] = []
            for _ in 0..<5 { leases.append(try await locks.acquireSlot(of: name, slots: 5, ttl: .seconds(50))) }
            let home = NodePreference.home(of: name, nodes: 5)
            for silent in [[], [home], [home, (home + 1) % 5]] {
                for node in silent { #expect(await cluster.nodes[node].pause()) }
                let before = locks.acquisitionRounds
                try await clock.pace(by: .milliseconds(10), with: locks.nodes.filter { !silent.contains($0.index) }) {
                    let error = await #expect(throws: LockError.self) {
                        try await locks.acquireSlot(of: name, slots: 5, ttl: .ample)
                    }
                    guard case .held("permits", _?, _) = error else { return unexpected(error) }
                }
                // One slot was asked for, of some nodes and then of the others.
                #expect(locks.acquisitionRounds - before <= 2)
                for node in silent { cluster.nodes[node].resume() }
                try await eventually { locks.votingNodes == 5 }
            }
            for lease in leases { await locks.release(lease) }
        }
    }

    @Test(.timeLimit(.minutes(1))) func aMinorityOfNodesMayBeDead() async throws {
        try await withLockCluster { cluster, locks in
            await cluster.nodes[0].kill()
            await cluster.nodes[1].kill()
            var leases: [Lease] = []
            for _ in 0..<4 {
                leases.append(try await locks.acquireSlot(of: name, slots: 4, ttl: .ample, wait: .upTo(.ample)))
            }
            #expect(Set(leases.map(\.name)).count == 4)
            for lease in leases { await locks.release(lease) }
        }
    }

    @Test(.timeLimit(.minutes(1))) func unusableNumbersAreRefused() async throws {
        try await withLockCluster(nodes: 1) { _, locks in
            for slots in [0, -1, LockCluster.maximumSlots + 1] {
                await #expect(throws: LockError.self) {
                    try await locks.acquireSlot(of: name, slots: slots, ttl: .ample)
                }
            }
            let long = try LockName(String(repeating: "x", count: LockName.maximumBytes))
            await #expect(throws: LockError.self) { try await locks.acquireSlot(of: long, slots: 2, ttl: .ample) }
            let all = try await locks.acquireSlot(of: name, slots: LockCluster.maximumSlots, ttl: .ample)
            await locks.release(all)
        }
    }
}
