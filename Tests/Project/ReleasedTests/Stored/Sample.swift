import Foundation
import HoldfastAgents
import HoldfastCluster
import HoldfastJobs
import HoldfastLocks
import HoldfastRedis
import RedisFixture
import TestWorld

/// A directory with something of everything that Holdfast stores: a cluster's servers, and files beside them.
///
/// A release has two: `stored.tar.gz` with locks, jobs and values, and `agents.tar.gz` with runs, documents and tokens.
/// A sample is opened as if no time had passed since it was made.
/// Leases that clients of that release hold are still valid, as during an upgrade of one process after the other.
///
/// An addition to the makers is not in the files of earlier releases, so its check has to pass without it.
struct Sample: Sendable {
    /// Notes for the checks.
    struct Memo: Codable, Sendable {
        /// When it was made, Unix seconds.
        var seconds: Int64 = 0
        /// The tokens that were issued last, by the names of their locks.
        var tokens: [String: Int64] = [:]
        /// The ids of the runs.
        var runs: [String]?
        /// The secrets of the gateway's tokens, by their names.
        var secrets: [String: String]?
    }

    let directory: String
    let locks: LockCluster
    let store: RedisClient
    let storeURL: String
    var memo: Memo
    /// Has the same time of day as the servers.
    let clock: ManualClock

    var storeOption: [String] { ["--store", storeURL] }

    var nodesOption: [String] {
        [
            "--nodes",
            locks.configuration.nodes.map { "redis://:\($0.password ?? "")@\($0.address)" }.joined(separator: ","),
        ]
    }

    /// Makes one with the present code. Its servers are stopped afterwards.
    /// - Parameter fill: Stores the data, while the servers run.
    static func make(in directory: String, _ fill: (inout Sample) async throws -> Void) async throws {
        // As `holdfast cluster up` does it.
        let configuration = cluster(in: directory)
        let cluster = try await LocalCluster.start(configuration, lifetime: .detached)
        try await with(
            cluster, Memo(), ManualClock(isRunning: true), in: directory,
            finally: { _ = try await LocalCluster.stop(configuration.directory) }
        ) { sample in
            var sample = sample
            try await fill(&sample)
            sample.memo.seconds = Int64(Date().timeIntervalSince1970)
            try JSONEncoder().encode(sample.memo).write(to: memo(in: directory))
        }
    }

    /// Starts the servers of one again.
    /// - Parameter body: Can let so many seconds pass on the clocks of the servers and of the sample.
    /// - Parameter isMoved: Whether to move the store's data to a Redis Cluster first, and to use that.
    static func open<Value>(
        in directory: String, isMoved: Bool = false,
        _ body: (Sample, _ pass: (Int64) throws -> Void) async throws -> Value
    ) async throws -> Value {
        let memo = try JSONDecoder().decode(Memo.self, from: Data(contentsOf: memo(in: directory)))
        let clock = try await SteppedClock(in: directory)
        // Before the servers start: they would drop what has expired.
        let age = Int64(Date().timeIntervalSince1970) - memo.seconds
        try clock.set(ahead: -age)
        var configuration = cluster(in: directory)
        for name in (1...nodes).map({ "node-\($0)" }) + ["store-1"] {
            configuration.environment[name] = clock.environment
            configuration.extraSettings[name] = settings
        }
        let cluster = try await LocalCluster.start(configuration)
        let runtime = ManualClock(isRunning: true)
        runtime.setWallTime(ahead: .seconds(-age))
        let shards = isMoved ? try await move(cluster, in: directory, clock.environment) : nil
        return try await with(
            cluster, store: shards?.storeURLs[0], memo, runtime, in: directory,
            finally: { for servers in [cluster, shards] { await servers?.stop(grace: .seconds(2)) } }
        ) {
            try await $0.outliveWorkers()
            return try await body($0) { seconds in
                try clock.set(ahead: seconds - age)
                runtime.setWallTime(ahead: .seconds(seconds - age))
            }
        }
    }

    // MARK: -

    private static let nodes = 3

    /// The workers of the sample were killed, and a migration waits until their names are free. Other times must stand.
    private func outliveWorkers() async throws {
        let workers = RedisArgument(store.configuration.key("rq:workers"))
        for key in try await store.send(RedisCommand("SMEMBERS", workers)).array ?? [] {
            let worker = RedisArgument(key.bytes ?? [])
            guard try await store.send(RedisCommand("HGET", worker, "version")).text == "holdfast" else { continue }
            try await store.send(RedisCommand("HSET", worker, "hf_until", 0))
        }
    }

    /// While the clock is behind, the timed waits of the allocator's thread end at once, and it keeps a processor busy.
    private static let settings = [ServerSetting("jemalloc-bg-thread", "no")]

    private static func cluster(in directory: String) -> ClusterConfiguration {
        ClusterConfiguration(nodes: nodes, stores: 1, directory: "\(directory)/cluster")
    }

    private static func move(_ old: LocalCluster, in directory: String, _ clock: [String: String]) async throws
        -> LocalCluster
    {
        var configuration = ClusterConfiguration(nodes: 0, directory: "\(directory)/shards")
        (configuration.shards, configuration.partitions, configuration.environment) = (1, 4, ["store-1": clock])
        configuration.extraSettings["store-1"] = settings
        let new = try await LocalCluster.start(configuration)
        // The workers of the sample were killed. The tests' own workers keep their calls in the store.
        let migrate = ["cluster", "migrate", "--store", old.storeURLs[0], "--to", new.storeURLs[0], "--force"]
        try await BuiltModules.output(of: migrate + ["--prefix", "calls:"])
        // A second copy would undo what has happened on the cluster since.
        try await BuiltModules.output(of: migrate, status: 1)
        await old.stores[0].stop()
        return new
    }

    private static func memo(in directory: String) -> URL { URL(filePath: "\(directory)/memo.json") }

    private static func with<Value>(
        _ cluster: LocalCluster, store: String? = nil, _ memo: Memo, _ clock: ManualClock, in directory: String,
        finally stop: () async throws -> Void, _ body: (Sample) async throws -> Value
    ) async throws -> Value {
        let result: Result<Value, any Error>
        do {
            var configuration = try LockClusterConfiguration(urls: cluster.nodeURLs)
            configuration.label = "sample"
            // A busy machine is no failure.
            configuration.nodeTimeout = .seconds(30)
            for index in configuration.nodes.indices { configuration.nodes[index].commandTimeout = .seconds(30) }
            _ = try await LockCluster.initialize(configuration, maximumTTL: .seconds(86_400))
            let locks = try await LockCluster.connect(configuration)
            let url = store ?? cluster.storeURLs[0]
            let store = RedisClient(
                try RedisConfiguration(url: url), scripts: JobScripts.all,
                runtime: clock)
            do {
                let sample = Sample(
                    directory: directory, locks: locks, store: store, storeURL: url, memo: memo, clock: clock)
                result = .success(try await body(sample))
            } catch {
                result = .failure(error)
            }
            await store.close()
            await locks.close()
        } catch {
            result = .failure(error)
        }
        try await stop()
        return try result.get()
    }
}
