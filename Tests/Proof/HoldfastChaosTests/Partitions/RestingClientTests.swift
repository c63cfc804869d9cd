import HoldfastCluster
import HoldfastRuntime
import TestWorld
import Testing

@testable import HoldfastRedis

@Suite(.timeLimit(.minutes(3))) struct RestingClientTests {
    @Test func aClientThatHasRestedThroughAMoveTakesNoKeyForAbsent() async throws {
        // With so many partitions, the next survey that nobody needs comes long after the move.
        try await withTemporaryCluster(nodes: 0, shards: 2, partitions: 96) { cluster in
            var configuration = try RedisConfiguration(url: cluster.storeURLs[0])
            let writer = RedisClient(configuration)
            let keys = (0..<8).map { RedisArgument(configuration.key("key-\($0)")) }
            for key in keys { try await writer.send(RedisCommand("SET", key, 1).idempotent) }
            await writer.close()
            configuration.failoverTimeout = .zero
            let client = RedisClient(configuration)
            try await eventually { (try? await client.send(RedisCommand("GET", keys[0])).text) == "1" }
            let (splits, slot) = (try #require(client.link.watch).splits, try #require(configuration.partition).slot)
            let owner = try #require(splits.topology.owners[slot]).address
            @Sendable func verdict() -> SplitGuard.Verdict { splits.verdict(slot, on: owner, at: LiveRuntime().now) }
            try await eventually { verdict() == .resting }
            try await cluster.takeBackMove(halfway: {}) {
                try await eventually { verdict() != .whole }
                for key in keys {
                    let error = await #expect(throws: RedisError.self) {
                        try await client.send(RedisCommand("GET", key))
                    }
                    #expect(error?.outcome == .notSent)
                }
            }
            await client.close()
        }
    }
}
