import HoldfastCluster
import HoldfastJobs
import HoldfastLocks
import HoldfastRedis
import HoldfastServices
import Patience
import ServiceLifecycle
import Testing

/// Leaders in a `ServiceGroup`, on real lock nodes.
@Suite(.timeLimit(.minutes(2))) struct ElectionServiceTests {
    @Test func aShutdownGivesEveryLeadershipBack() async throws {
        try await withTemporaryCluster(nodes: 3, stores: 1) { cluster in
            let configuration = try LockClusterConfiguration(urls: cluster.nodeURLs).patient
            _ = try await LockCluster.initialize(configuration)
            let (outside, locks) = (
                try await LockCluster.connect(configuration), try await LockCluster.connect(configuration)
            )
            let url = cluster.storeURLs[0] + "?socket_connect_timeout=60&socket_timeout=60"
            let client = RedisClient(try RedisConfiguration(url: url), scripts: JobScripts.all)
            let (cronLeads, cronLeader) = AsyncStream.makeStream(of: Void.self)
            let scheduler = CronScheduler(client: client, locks: locks) { event in
                if event == .working { cronLeader.finish() }
            }
            // The TTL is so long that only a resignation can end the term within this test.
            let name = try LockName("reminders")
            let election = Election(name, on: locks, ttl: .seconds(60))
            let (leads, leader) = AsyncStream.makeStream(of: Void.self)
            let group = ServiceGroup(services: [
                RedisClientService(client), LockClusterService(locks), CronSchedulerService(scheduler),
                ElectionService(election) { _ in
                    leader.finish()
                    try await Task.sleep(for: .seconds(3600))
                },
            ])
            let elections = [Election(name, on: outside), Election(try scheduler.electionName(), on: outside)]

            try await withThrowingTaskGroup(of: Void.self) { tasks in
                tasks.addTask { try await group.run() }
                for await _ in leads {}
                for await _ in cronLeads {}
                for election in elections { #expect(await election.leader() != nil) }
                await group.triggerGracefulShutdown()
                try await tasks.waitForAll()
            }
            for election in elections { #expect(await election.leader() == nil) }
            await #expect(throws: LockError.self) { try await locks.acquire(name) }
            _ = try await outside.acquire(name)
            await outside.close()
        }
    }
}
