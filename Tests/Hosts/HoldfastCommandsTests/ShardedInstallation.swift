import HoldfastAgents
import HoldfastCluster
import HoldfastJobs
import HoldfastRedis
import Logging
import TestWorld
import Testing

/// Six partitions on a cluster without replicas.
struct ShardedInstallation {
    let cluster: LocalCluster
    let client: RedisClient

    var runs: AgentRuns { AgentRuns(client) }
    var url: String { cluster.storeURLs[0] }

    static func with(shards: Int, _ body: (ShardedInstallation) async throws -> Void) async throws {
        try await withTemporaryCluster(nodes: 0, shards: shards, partitions: 6) { cluster in
            let client = RedisClient(try RedisConfiguration(url: cluster.storeURLs[0]))
            try await body(ShardedInstallation(cluster: cluster, client: client))
            await client.close(grace: .zero)
        }
    }

    /// A name whose hash chooses this partition.
    func name(_ stem: String, in partition: Int) -> String {
        (10...).lazy.map { "\(stem)-\(partition)x\($0)" }
            .first { client.partition(hashing: $0) === client.partitions[partition] }!
    }

    func shard(of partition: Int) -> ClusterMember {
        cluster.stores[client.partitions[partition].configuration.partition!.slot * cluster.stores.count / 16_384]
    }

    func holdfast(_ line: String) async throws -> Invocation {
        try await Invocation.run(line.split(separator: " ").map(String.init) + ["--store", url])
    }

    /// Gives each partition a queued job with a queue and a limit of its own, a failed job, a cron entry, and a run
    /// that has made one call and waits for an approval.
    func fill(effects: Log<String> = Log()) async throws {
        let broken = try Queue("broken", client: client)
        for index in 0..<6 {
            var options = JobOptions()
            options.id = try JobID(name("failed", in: index))
            try await broken.enqueue("unknown.function", options: options)
            try await runs.start("clerk", "Pay.", id: name("run", in: index))
            let (job, queue, limit) = (name("job", in: index), name("queue", in: index), name("limit", in: index))
            (options.id, options.limit) = (nil, JobLimit(limit, concurrency: 1))
            let payload = try JobPayload(function: "holdfast.echo", arguments: [1], keywords: [:])
            try await CronTable(client: client).define(
                CronEntry(
                    name("cron", in: index), CronSchedule("@daily"), queue: QueueName(queue),
                    NewJob(payload, options: options)))
            options.id = try JobID(job)
            try await Queue(queue, client: client).enqueue([NewJob(payload, options: options)])
        }
        try await work(effects: effects) {
            try await eventually { try await runs.approvals().count == 6 }
            try await eventually { try await broken.counts().failed == 6 }
        }
    }

    func work(effects: Log<String>, while body: @escaping @Sendable () async throws -> Void) async throws {
        var tools = ["book", "pay"].map { name in
            AnyTool(name: name, description: "Acts.", effect: .idempotent) { _, context in
                effects.add("\(name) \(context.runID)")
                return .null
            }
        }
        tools[1].approval = .always
        let turns = tools.map { ScriptedModel.Turn(calls: [.init($0.name, [:])]) } + [.init(say: "Done.")]
        let agent = Agent(model: ScriptedModel(turns: turns), tools: try ToolSet(tools))
        var handlers = HandlerRegistry()
        runs.serve(in: &handlers) { _ in agent }
        var logger = Logger(label: "test")
        logger.logLevel = .critical
        try await Worker(
            queues: [.agents, try QueueName("broken")], client: client, handlers: handlers, logger: logger
        )
        .run(while: body)
    }
}
