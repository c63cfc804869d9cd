import HoldfastCluster
import HoldfastMeasurement
import HoldfastRedis

/// GET on one connection, against blocking C on the same server.
struct RedisBenchmark {
    let cluster: LocalCluster
    let span: Duration

    func run() async throws -> ContestTable {
        var table: ContestTable = .throughput("Redis client")
        let client = RedisClient(try RedisConfiguration(url: cluster.storeURLs[0]))
        try await client.send(RedisCommand("SET", "bench", "0123456789"))
        let command = RedisCommand("GET", "bench")
        let server = try Floor(ports: [cluster.stores[0].port])
        let get = Floor.Round([[RedisCommand.encodePrefix("GET", ["bench"], missing: 0)]])
        let floor = try await Throughput.closedLoop(callers: 1, for: span) { _, _ in try server.run(get) }
        table.add(FigureSet(floor), of: "C floor: GET", clients: 1)
        for callers in [1, 16, 256] {
            let before: (commands: Int, batches: Int) = (client.writeCounters.commands, client.writeCounters.batches)
            let result = try await Throughput.closedLoop(callers: callers, for: span) { _, _ in
                try await client.send(command)
            }
            let batch: Int =
                (client.writeCounters.commands - before.commands)
                / max(1, client.writeCounters.batches - before.batches)
            table.add(
                FigureSet(result).compared(with: FigureSet(floor)), of: "GET, \(batch) per write", clients: callers)
        }
        await client.close()
        return table
    }
}
