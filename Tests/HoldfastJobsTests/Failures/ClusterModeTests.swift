import HoldfastProcess
import HoldfastRedis
import RedisFixture
import TestWorld
import Testing

@testable import HoldfastJobs

@Suite(.timeLimit(.minutes(1))) struct ClusterModeTests {
    /// Only with the installed server, because Redis 6.2 has no `--cluster-port`.
    @Test(.enabled(if: Environment.variable("HOLDFAST_REDIS_SERVER") == nil))
    func aWorkerRefusesANodeOfARedisCluster() async throws {
        try await RedisServer.with(["--cluster-enabled", "yes", "--cluster-port", "\(freePort())"]) { server in
            let client = RedisClient(server.configuration)
            let error = await #expect(throws: JobsError.self) {
                try await RQKeys(prefix: "{rq}").checkServer(of: client)
                try await Worker(queues: [QueueName("q")], client: client, handlers: HandlerRegistry()).run()
            }
            #expect(error?.description.contains("Redis Cluster") == true)
            await client.close()
        }
    }
}
