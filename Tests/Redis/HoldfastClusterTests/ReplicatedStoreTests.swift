import HoldfastCluster
import HoldfastRedis
import TestTags
import TestWorld
import Testing

/// A store with replicas and real Sentinels.
@Suite(.timeLimit(.minutes(3))) struct ReplicatedStoreTests {
    /// Sentinels judge by real time: they would replace any server that stalls for a second.
    @Test(.lane(.alone)) func clientsFollowAFailoverAndTheRolesSurviveARestart() async throws {
        try await withTemporaryDirectory { directory in
            var configuration = ClusterConfiguration(nodes: 0, directory: directory)
            configuration.replicas = 2
            configuration.failureTimeout = .seconds(1)
            let cluster = try await LocalCluster.start(configuration)
            let store = try RedisConfiguration(url: cluster.storeURLs[0])
            let healthy = await StoreDiagnosis.examine(store)
            #expect(healthy.promise == .replicated && healthy.problems == [] && healthy.replicas.count == 2)

            let client = RedisClient(store)
            let subscriber = client.subscriber()
            var messages = subscriber.messages(on: "news").makeAsyncIterator()
            #expect(await messages.next() == .subscribed)
            try await client.send(RedisCommand("SET", "before", 1))
            // A frozen primary closes no connection, so only the Sentinels can end the wait of the lent one.
            let blocked = await #expect(throws: RedisError.self) {
                try await client.withBlockingConnection { connection in
                    await cluster.stores[0].pause()
                    return try await connection.send(.blpop(["list"], timeout: .seconds(600)))
                }
            }
            #expect(blocked?.code == .disconnected)
            #expect(try await client.send(RedisCommand("GET", "before").idempotent).text == "1")
            while await messages.next() != .subscribed {}
            try await client.send(RedisCommand("PUBLISH", "news", "x").idempotent)
            #expect(await messages.next() == .message([120]))
            try await client.send(RedisCommand("SET", "after", 2).idempotent)
            await subscriber.close()
            await client.close()
            let promoted = try #require(cluster.primary?.name)
            #expect(promoted != "store-1")
            await cluster.stores[0].kill()
            await cluster.stop()

            let again = try await LocalCluster.start(configuration)
            #expect(again.primary?.name == promoted)
            let reader = RedisClient(try RedisConfiguration(url: again.storeURLs[0]))
            #expect(try await reader.send(RedisCommand("GET", "after")).text == "2")
            await reader.close()

            var misnamed = store
            misnamed.sentinels?.name = "other"
            #expect(await StoreDiagnosis.examine(misnamed).sentinels[0].failure?.contains("no primary named") == true)
            await again.stop()
        }
    }

    @Test(arguments: [(1, 1), (2, 2), (9, 1)]) func impossibleNumbersAreRefused(_ replicas: Int, _ stores: Int) async {
        await #expect(throws: ClusterError.self) {
            try await withTemporaryCluster(nodes: 0, stores: stores, replicas: replicas) { _ in }
        }
    }
}
