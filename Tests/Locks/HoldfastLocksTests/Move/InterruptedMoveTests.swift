import HoldfastRedis
import HoldfastRuntime
import LockFaults
import TestTags
import TestWorld
import Testing

@testable import HoldfastLocks

/// Stops a move from three nodes to five at each of its writes, and runs it again.
@Suite(.serialized, .timeLimit(.minutes(3)), .lane(.slow)) struct InterruptedMoveTests {
    /// The script that fails, and the nodes at which it does.
    static let points: [(String, [Int])] =
        [("retire", [0, 1, 2]), ("retire", [1, 2]), ("successor", [0]), ("successor", [1])]
        + (0...4).map { ("join", [$0]) }

    @Test(arguments: points, [false, true]) func aRepeatedMoveEndsRightly(_ point: (String, [Int]), _ withStore: Bool)
        async throws
    {
        try await MoveStage.with(spares: 2, maximumTTL: .seconds(1)) { stage in
            if withStore { try await stage.record() }
            let lease = try await stage.old.acquire("nightly", ttl: .seconds(1))
            async let renewing: Void = LeaseRenewer(stage.old, lease, holdAtMost: nil).run()
            let transport = FaultyTransport()
            var runs: [(FaultyLink, String)] = []
            for node in try stage.nodes(point.1).nodes {
                let client = RedisClient(node)
                let id = point.0 == "join" ? try await client.ready().runID : try #require(stage.old.descriptor).id
                runs.append((transport.link(to: node.address), id))
                await client.close()
            }
            // A node refuses a step that names another run id or another cluster.
            func spoil() { for (link, run) in runs { link.replace(run, with: String(run.reversed())) } }
            if point.0 == "retire" { spoil() }
            await #expect(throws: LockError.self) {
                try await stage.move(to: 0...4, withStore: withStore, transport: transport) { _ in spoil() }
            }
            #expect(try await stage.move(to: 0...4, withStore: withStore) != nil)
            #expect(stage.old.runtime.now >= lease.validUntil)
            await renewing
            try await stage.withClient(of: 0...4) { new in
                #expect(try await new.acquire("nightly", ttl: .seconds(1)).token > lease.token)
                if withStore { try await new.register(with: stage.store) }
            }
            await #expect(throws: LockError.self) { try await stage.old.acquire("free", ttl: .seconds(1)) }
        }
    }
}
