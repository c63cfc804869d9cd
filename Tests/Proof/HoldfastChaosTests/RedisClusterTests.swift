import HoldfastAgents
import HoldfastChaos
import HoldfastCluster
import HoldfastHistory
import HoldfastJobs
import HoldfastLocks
import HoldfastRedis
import HoldfastResources
import TestTags
import TestWorld
import Testing

/// A real Redis Cluster as the store.
@Suite(.serialized, .timeLimit(.minutes(4)), .lane(.heavy)) struct SlowRedisClusterTests {
    /// Writes to two keys that it does not declare, as the scripts of jobs and runs do.
    private static let both = RedisScript(
        name: "both", "redis.call('INCR', ARGV[1]) return redis.call('INCR', ARGV[2])")

    private func withClient<Value>(_ url: String, _ body: (RedisClient) async throws -> Value) async throws -> Value {
        let client = RedisClient(try RedisConfiguration(url: url))
        let value = try await body(client)
        await client.close()
        return value
    }

    private func keys(on member: ClusterMember) async throws -> [String] {
        try await withClient(member.url) {
            try await $0.send(RedisCommand("KEYS", "*")).array?.compactMap(\.text) ?? []
        }
    }

    @Test func noScriptStartsOnAPartitionThatIsHalfMoved() async throws {
        try await withTemporaryCluster(nodes: 0, shards: 2) { cluster in
            let old = try #require(cluster.primary)
            try await withClient(cluster.storeURLs[0]) { client in
                let names = ["a", "b"].map { client.configuration.key($0) }
                try await client.run(Self.both, keys: [], arguments: names.map { RedisArgument($0) })
                var order: [RedisArgument] = []
                var waiting: Task<RedisReply, any Error>?
                try await cluster.movePartition {
                    let stayed = try #require(try await keys(on: old).first)
                    order = ([stayed] + names.filter { $0 != stayed }).map { RedisArgument($0) }
                    // Without the declared key the script fails at the second key, and keeps its first write.
                    try await withClient(old.url) { direct in
                        await #expect(throws: RedisError.self) {
                            try await direct.run(Self.both, keys: [], arguments: order)
                        }
                        let undone = try await direct.send(RedisCommand("DECR", order[0]))
                        #expect(undone.integer == 1)
                        // The declared key protects a client that has not heard of the move yet.
                        await #expect(throws: RedisError.self) {
                            try await direct.run(Self.both, keys: client.configuration.declaring(), arguments: order)
                        }
                        let kept = try await direct.send(RedisCommand("GET", order[0]))
                        #expect(kept.text == "1")
                    }
                    waiting = Task { [order] in try await client.run(Self.both, keys: [], arguments: order) }
                }
                #expect(try await waiting?.value.integer == 2)
                let values = try await client.pipeline(order.map { RedisCommand("GET", $0) })
                #expect(try values.map { try $0.get().text } == ["2", "2"])
            }
        }
    }

    @Test func jobsRunsAndValuesStayInTheirPartition() async throws {
        try await withTemporaryCluster(nodes: 0, shards: 1) { cluster in
            try await withClient(cluster.storeURLs[0] + "/shop") { client in
                let (queue, runs) = (try Queue("q", client: client), AgentRuns(client))
                var handlers = HandlerRegistry()
                handlers.register("f") { (_: [String: Int], _: JobContext) in 7 }
                let agent = Agent(model: ScriptedModel(turns: [.init(say: "Done.")]), tools: try ToolSet([]))
                runs.serve(in: &handlers) { _ in agent }
                let worker = try Worker(queues: [queue.name, runs.queue], client: client, handlers: handlers)
                async let work: Void = { _ = try await worker.run() }()
                let job = try await queue.enqueue("f")
                #expect(try await queue.wait(for: job, patience: .seconds(60)).value() == 7)
                let run = try await runs.start("clerk", "Hello.", thread: "t")
                #expect(try await runs.wait(for: run.id, patience: .seconds(60)).status == .completed)
                #expect(try await JobsOverview.read(client).workers.count == 1)
                _ = try await RedisResource("page", on: client)
                    .apply([1], token: FencingToken(rawValue: 1), key: IdempotencyKey("k"))
                #expect(try await keys(on: cluster.stores[0]).filter { !$0.hasPrefix("{shop}:") } == [])
                worker.shutdown()
                try await work
            }
            #expect(try await withClient(cluster.storeURLs[0]) { try await AgentRuns($0).list() } == [])
        }
    }

    @Test func aServerOutsideAClusterIsRefused() async throws {
        try await withTemporaryCluster(nodes: 0) { cluster in
            let url = "redis+cluster://127.0.0.1:\(cluster.stores[0].port)"
            let diagnosis = await StoreDiagnosis.examine(try RedisConfiguration(url: url))
            #expect(diagnosis.failure == "it belongs to no Redis Cluster: use redis://")
        }
    }

    @Test func runsGoOnThroughAFailoverAndAResharding() async throws {
        var scenario = try Scenario(file: ChaosProgram.scenario("cluster-agents"))
        scenario.faults = scenario.faults.filter { [.lag, .reshard].contains($0.kind) }
        for index in scenario.faults.indices { scenario.faults[index].rhythm = .at([.seconds(1)]) }
        scenario.budget.seconds = 2
        let result = try await ChaosRun(scenario, ChaosOptions(program: try ChaosProgram.path())).run().result
        #expect(result.verdict == .valid, "\(result.judgements.filter { $0.verdict != .valid })")
    }
}
