import HoldfastRedis
import HoldfastRuntime
import Synchronization
import TestWorld
import Testing

@testable import HoldfastLocks

/// Tasks of one process that pass a lock on to each other, on real nodes.
@Suite struct PassingOnTests {
    /// Takes the lock in many tasks, again and again until `isDone`.
    private func crowd(
        _ locks: LockCluster, _ name: LockName, until isDone: @escaping () -> Bool,
        _ body: @escaping @Sendable (Lease) async throws -> Void
    ) async throws {
        repeat {
            try await withThrowingTaskGroup(of: Void.self) { group in
                for _ in 0..<16 {
                    group.addTask { try await locks.withLock(name, ttl: .ample, wait: .forever, body) }
                }
                try await group.waitForAll()
            }
        } while !isDone()
    }

    @Test(.timeLimit(.minutes(1))) func tokensGrowFromHolderToHolder() async throws {
        try await withLockCluster { _, locks in
            let name = try LockName("relay")
            let tokens = Mutex<[FencingToken]>([])
            let inside = Tally()
            let passed = Tally()
            // On a slow machine, a crowd may take too long to pass the lock on.
            try await crowd(locks, name, until: { passed.value > 0 }) { lease in
                #expect(inside.add(1) == 1)
                tokens.withLock { $0.append(lease.token) }
                if lease.rounds == 0 { passed.add(1) }
                await Task.yield()
                inside.add(-1)
            }
            let issued = tokens.withLock { $0 }
            #expect(issued == issued.sorted() && Set(issued).count == issued.count)
            // A client that asks now gets a larger token than all of them.
            let next = try await locks.acquire(name, ttl: .ample)
            #expect(next.token > issued[issued.count - 1])
            await locks.release(next)
            #expect(locks.localQueue.names == 0)
        }
    }

    /// The nodes store a larger token than that of the holder, which must not end its lease.
    @Test(.timeLimit(.minutes(1))) func aLockThatWasPassedOnIsRenewed() async throws {
        try await withLockCluster { _, locks in
            let renewed = Tally()
            try await crowd(locks, try LockName("kept"), until: { renewed.value > 0 }) { lease in
                guard lease.rounds == 0, lease.storedToken > lease.token, renewed.value == 0 else { return }
                try await eventually { lease.renewals > 0 || !lease.isValid }
                try lease.checkValid()
                renewed.add(1)
            }
        }
    }

    @Test(.timeLimit(.minutes(1))) func aRepeatedReleaseLeavesTheNextHolderAlone() async throws {
        try await withFailureStage(nodes: 1) { stage in
            let (locks, checked) = (stage.locks, Tally())
            let last = Mutex<Lease?>(nil)
            try await crowd(locks, stage.name, until: { checked.value > 0 }) { lease in
                guard let before = last.withLock({ exchange(&$0, with: lease) }),
                    before.owner == lease.owner
                else {
                    return
                }
                await locks.release(before)
                let owner = try await stage.witness.owner(stage.name, at: 0)
                #expect(owner == lease.owner)
                checked.add(1)
            }
        }
    }

    @Test(.timeLimit(.minutes(1))) func aCancelledTaskPassesTheLockOn() async throws {
        try await withLockCluster { _, locks in
            let name = try LockName("left")
            for _ in 0..<20 {
                let tasks = (0..<16).map { _ in
                    Task { try await locks.withLock(name, ttl: .ample, wait: .forever) { _ in await Task.yield() } }
                }
                for task in tasks.dropFirst().enumerated() where task.offset % 2 == 0 { task.element.cancel() }
                for task in tasks { _ = await task.result }
            }
            #expect(locks.localQueue.names == 0)
            // Nobody has left the lock behind.
            await locks.release(try await locks.acquire(name, ttl: .ample))
        }
    }
}
