import HoldfastAgents
import HoldfastCluster
import HoldfastJobs
import HoldfastRedis
import Logging

/// Four partitions on two shards. The first and the last partition are on different shards.
struct PartitionedStore {
    let cluster: LocalCluster
    let client: RedisClient

    var runs: AgentRuns { AgentRuns(client) }

    static func with(_ body: (PartitionedStore) async throws -> Void) async throws {
        try await withTemporaryCluster(nodes: 0, shards: 2, partitions: 4) { cluster in
            try await connect(cluster.storeURLs[0]) { try await body(PartitionedStore(cluster: cluster, client: $0)) }
        }
    }

    static func connect(_ url: String, _ body: (RedisClient) async throws -> Void) async throws {
        let client = RedisClient(try RedisConfiguration(url: url), scripts: JobScripts.all)
        try await body(client)
        await client.close()
    }

    /// A name whose hash chooses this partition.
    func name(_ stem: String, in partition: Int) -> String {
        (0...).lazy.map { "\(stem)\($0)" }.first { client.partition(hashing: $0) === client.partitions[partition] }!
    }

    /// The partitions that have a key.
    func holders(of key: String) async throws -> [Int] {
        var found: [Int] = []
        for (index, partition) in client.partitions.enumerated() {
            let exists = RedisCommand("EXISTS", RedisArgument(partition.configuration.key(key)))
            if try await partition.send(exists).integer == 1 { found.append(index) }
        }
        return found
    }

    func worker(
        _ queues: [String], _ handlers: HandlerRegistry, _ change: (inout WorkerConfiguration) -> Void = { _ in }
    ) throws -> Worker {
        var configuration = WorkerConfiguration()
        // Only bells can wake it in time.
        (configuration.maintenanceInterval, configuration.grace) = (.seconds(60), .zero)
        change(&configuration)
        var logger = Logger(label: "test")
        logger.logLevel = .critical
        return try Worker(
            queues: try queues.map { try QueueName($0) }, client: client, handlers: handlers,
            configuration: configuration, logger: logger)
    }
}
