import HoldfastCluster
import HoldfastRedis
import HoldfastRuntime
import TestWorld
import Testing

@testable import HoldfastLocks

/// Waiting on real nodes.
@Suite(.serialized) struct LockWaiterTests {
    @Test(.timeLimit(.minutes(1))) func aWaiterStandsInLineAtEveryNodeAndGoesWhenItHasTheLock() async throws {
        try await withLockCluster { _, locks in
            let name = try LockName("queue")
            let holder = try await locks.acquire(name, ttl: .seconds(50))
            async let next = locks.acquire(name, ttl: .seconds(50), wait: .forever)
            try await locks.expectLine(1, for: name)
            await locks.release(holder)
            let lease = try await next
            #expect(lease.token > holder.token)
            try await locks.expectLine(0, for: name)
            await locks.release(lease)
        }
    }

    @Test(.timeLimit(.minutes(1))) func aMissedMessageHangsNobody() async throws {
        try await withLockCluster { _, locks in
            let name = try LockName("silent")
            let holder = try await locks.acquire(name, ttl: .seconds(50))
            async let next = locks.acquire(name, ttl: .seconds(50), wait: .forever)
            try await locks.expectLine(1, for: name)
            // Freed without a word, as by expiry.
            for node in locks.nodes { try await node.client.send(RedisCommand("DEL", locks.keys.owner(name))) }
            let lease = try await next
            #expect(lease.token > holder.token)
            await locks.release(lease)
        }
    }

    @Test(.timeLimit(.minutes(2))) func aCrowdIsServedAlsoWhenTheHomeIsDead() async throws {
        try await withLockCluster { cluster, locks in
            let name = try LockName("crowd")
            await cluster.nodes[NodePreference.home(of: name, nodes: 5)].kill()
            let tokens = try await withThrowingTaskGroup(of: FencingToken.self) { group in
                for _ in 0..<12 {
                    group.addTask {
                        try await locks.withLock(name, ttl: .ample, wait: .forever) { lease in
                            await Task.yield()
                            return lease.token
                        }
                    }
                }
                var tokens: [FencingToken] = []
                for try await token in group { tokens.append(token) }
                return tokens
            }
            #expect(Set(tokens).count == 12)
        }
    }

    @Test(.timeLimit(.minutes(1))) func aWaitEndsAtItsLimitAndWhenItIsCancelled() async throws {
        try await withLockCluster { _, locks in
            let name = try LockName("taken")
            let holder = try await locks.acquire(name, ttl: .seconds(50))
            let error = await #expect(throws: LockError.self) {
                try await locks.acquire(name, ttl: .ample, wait: .upTo(.milliseconds(100)))
            }
            guard case .held = error else {
                Issue.record("\(String(describing: error))")
                return
            }
            let waiter = Task { try await locks.acquire(name, ttl: .ample, wait: .forever) }
            try await locks.expectLine(1, for: name)
            waiter.cancel()
            await #expect(throws: LockError.cancelled(name: "taken")) { try await waiter.value }
            await locks.release(holder)
        }
    }
}
