import HoldfastCluster
import HoldfastRedis
import HoldfastRuntime
import LockFaults
import TestWorld
import Testing

@testable import HoldfastLocks

/// A reader keeps its lease while a majority of nodes has it, whoever else comes; and only then.
@Suite(.serialized) struct KeptReadersTests {
    /// Has a reader hold the lock while `body` runs.
    private func read(_ stage: FailureStage, _ body: @escaping @Sendable (Lease) async throws -> Void) async throws {
        try await stage.locks.withSharedLock(stage.name, ttl: .seconds(50)) { try await body($0.lease) }
    }

    /// Lets readers come and go until one has a larger token than `first`, and so has raised a majority's counters.
    private func raiseCounters(above first: Lease, _ locks: LockCluster) async throws {
        try await eventually {
            let reader = try await locks.acquireShared(first.name, ttl: .ample)
            await locks.release(reader)
            return reader.token.rawValue > first.token.rawValue
        }
    }

    @Test(.timeLimit(.minutes(1))) func refusedWritersAndLaterReadersCostAReaderNothing() async throws {
        try await withFailureStage { stage in
            try await stage.withAnother({ $0.asks = .all }) { other in
                try await read(stage) { lease in
                    for _ in 0..<3 {
                        // As a writer leaves them that was granted there and refused elsewhere.
                        let count = RedisCommand("INCRBY", other.keys.counter(stage.name), 2)
                        for node in [3, 4] { try await stage.witness.send(node, count) }
                        try await raiseCounters(above: lease, other)
                        try await stage.renew(lease)
                    }
                }
            }
        }
    }

    @Test(.timeLimit(.minutes(1))) func aRestartedNodeCostsAReaderNothing() async throws {
        try await withFailureStage(configure: { $0.asks = .all }) { stage in
            try await read(stage) { lease in
                // Its floor is above every counter from now on.
                await stage.cluster.nodes[1].kill()
                try await stage.cluster.nodes[1].restart()
                try await stage.withAnother({ $0.asks = .all }) { other in
                    try await eventually { stage.locks.votingNodes == 5 }
                    try await raiseCounters(above: lease, other)
                }
                try await stage.renew(lease)
                try await stage.renew(lease)
            }
        }
    }

    /// The keys of one node vanish, a writer comes and goes, and then a grant arrives that was sent before all that.
    @Test(.timeLimit(.minutes(1))) func aLateGrantDoesNotStandInForALostKey() async throws {
        try await withFailureStage(nodes: 3, configure: { $0.asks = .all }) { stage in
            try await stage.withAnother({ $0.asks = .all }) { other in
                stage.link(2).hold(requests: true)
                let error = await #expect(throws: LockError.self) {
                    try await read(stage) { lease in
                        try await stage.witness.expire(stage.name, at: [0])
                        let writer = try await other.acquire(stage.name, ttl: .ample)
                        #expect(writer.token > lease.token)
                        await other.release(writer)
                        stage.link(2).heal()
                        try await stage.settle()
                        let key = stage.locks.keys.owner(stage.name)
                        let end = RedisCommand("ZSCORE", key, RedisArgument(lease.owner))
                        #expect(try await stage.witness.send(2, end).text != nil, "the late grant let it in")
                        stage.runtime.clock.advance(by: lease.ttl / 3)
                        // Ends with the task, which is cancelled when the lease is lost.
                        try await eventually { lease.renewals > 0 }
                        Issue.record("it was renewed although a writer has had the lock since")
                    }
                }
                guard case .lost = error else { return unexpected(error) }
            }
        }
    }
}
