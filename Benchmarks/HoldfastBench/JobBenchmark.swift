import HoldfastCluster
import HoldfastJobs
import HoldfastMeasurement
import HoldfastRedis
import HoldfastRuntime

/// Jobs that do nothing, through one worker process: ours, with one worker in it or several, the limit of our scripts
/// without a worker, and other job queues where there are any, one after the other on the same server. Each contestant
/// runs once a round.
struct JobBenchmark {
    let cluster: LocalCluster
    /// How long a contestant is to take about; the number of its jobs follows from its usual speed.
    let span: Duration
    let rounds: Int
    let isBrief: Bool
    let peers: PeerScript?

    private typealias Entry = (name: String, figures: FigureSet)

    func run() async throws -> ContestTable {
        let configuration = try RedisConfiguration(url: cluster.storeURLs[0])
        let control = RedisClient(configuration)
        // Redis rewrites its file when that has doubled: that would meet one contestant, and not another.
        try await control.send(RedisCommand("CONFIG", "SET", "auto-aof-rewrite-percentage", 0))
        var table: ContestTable = ContestTable(
            "jobs that do nothing",
            columns: [
                "jobs": "jobs", "enqueue_per_s": "enqueue/s", "bulk_enqueue_per_s": "bulk/s", "drain_per_s": "drain/s",
                "drain_per_s_ratio": "of best", "pickup_p50_us": "p50 us", "pickup_p99_us": "p99 us",
                "round_trips_per_job": "trips", "commands_per_job": "commands", "cpu_us_per_job": "cpu us",
                "server_cpu_us_per_job": "server us", "rss_mb": "MB",
            ])
        for round in 1...rounds {
            if rounds > 1 { print("round \(round) of \(rounds)") }
            let jobs = Int(40_000 * span.seconds)
            var load: JobLoad = JobLoad(jobs: jobs)
            if isBrief { load.pickups = 50 }
            var ours: [Entry] = isBrief ? [] : try await limits(of: load, configuration, control)
            for (workers, concurrency, keepsResults) in [
                (1, 1, true), (1, 32, true), (4, 32, true), (1, 32, false), (4, 32, false),
            ] where !isBrief || concurrency > 1 && keepsResults == (workers == 1) {
                var load = load
                load.workers = workers
                load.concurrency = concurrency
                load.keepsResults = keepsResults
                try await empty(control)
                let figures = try await load.run(connect: {
                    RedisClient(configuration, scripts: JobScripts.all)
                })
                let slots = workers > 1 ? "\(workers) x \(concurrency)" : "\(concurrency) at once"
                let name = "holdfast, \(slots)" + (keepsResults ? "" : ", no results")
                ours.append((name, try FigureSet(report: BenchJobsReport(load, figures))))
            }
            let others: [Entry] = try await runPeers(control)
            // Ratios refer to the fastest peer, or to the fastest row if there are no peers.
            let best: Double = (others.isEmpty ? ours : others).compactMap { $0.figures["drain_per_s"] }.max() ?? 0
            for (name, figures) in ours + others {
                table.add(figures.compared(with: FigureSet(["drain_per_s": best])), of: name)
            }
        }
        await control.close()
        return table
    }

    private func runPeers(_ control: RedisClient) async throws -> [Entry] {
        guard let peers else { return [] }
        var entries: [Entry] = []
        for peer in try await peers.list() {
            let jobs: Int = max(100, Int(Double(peer.size) * span.seconds))
            try await empty(control)
            var figures: FigureSet = try await peers.run(
                peer, "--port", "\(cluster.stores[0].port)", "--jobs", "\(jobs)")
            figures["jobs"] = Double(jobs)
            entries.append((peer.name, figures))
        }
        return entries
    }

    private func limits(
        of load: JobLoad, _ configuration: RedisConfiguration, _ control: RedisClient
    ) async throws -> [Entry] {
        let (server, jobs): (ClusterMember, Int) = (cluster.stores[0], load.jobs)
        let floor = JobFloor(configuration, jobs: jobs)
        let pickup = PickupFloor(configuration: configuration, port: server.port, load: load)
        let bulk = BulkFloor(configuration: configuration, port: server.port, load: load)
        try await empty(control)
        var bare = try await floor.runBare()
        bare.add(try await pickup.bare(), as: "pickup_us")
        try await empty(control)
        bare["bulk_enqueue_per_s"] = try bulk.bare()
        try await empty(control)
        var scripts = try await floor.run()
        scripts.add(try await pickup.ours(), as: "pickup_us")
        try await empty(control)
        scripts["bulk_enqueue_per_s"] = try await bulk.ours()
        return [("limit: bare commands", bare), ("limit: the scripts alone", scripts)]
    }

    /// Every contestant finds a server without data, and with a file that is not being rewritten.
    private func empty(_ client: RedisClient) async throws {
        try await client.send(RedisCommand("FLUSHALL"))
        try await client.send(RedisCommand("BGREWRITEAOF"))
        while try await client.send(RedisCommand("INFO", "persistence")).text?.contains("aof_rewrite_in_progress:0")
            != true
        {
            try await client.runtime.sleep(for: .milliseconds(20))
        }
    }
}
