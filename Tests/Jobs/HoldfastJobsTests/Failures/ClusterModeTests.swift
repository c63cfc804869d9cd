import HoldfastLocks
import HoldfastProcess
import HoldfastRedis
import Patience
import RedisFixture
import TestWorld
import Testing

@testable import HoldfastJobs

@Suite(.timeLimit(.minutes(1))) struct ClusterModeTests {
    /// Only with the installed server, because Redis 6.2 has no `--cluster-port`.
    @Test(.enabled(if: Environment.variable("HOLDFAST_REDIS_SERVER") == nil), arguments: ["+info", "-info"])
    func workersAndQueuesRefuseANodeOfARedisCluster(_ right: String) async throws {
        let user = ["--user", "default", "on", "nopass", "~*", "&*", "+@all", right]
        try await RedisServer.with(user + ["--cluster-enabled", "yes", "--cluster-port", "\(freePort())"]) { server in
            let client = RedisClient(server.configuration)
            let error = await #expect(throws: JobsError.self) {
                try await RQKeys(prefix: "{rq}").checkServer(of: client)
                try await Worker(queues: [QueueName("q")], client: client, handlers: HandlerRegistry()).run()
            }
            #expect(error?.description.contains("Redis Cluster") == true)
            let refusal = await #expect(throws: JobsError.self) { try await Queue("q", client: client).enqueue("f") }
            #expect(refusal?.description.contains("Redis Cluster") == true)
            await client.close()
            guard right == "+info" else { return }
            let nodes = LockClusterConfiguration(nodes: [server.configuration]).patient
            let locks = await #expect(throws: LockError.self) { try await LockCluster.initialize(nodes) }
            #expect(locks?.description.contains("Redis Cluster") == true)
        }
    }
}
