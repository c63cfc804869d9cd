import Foundation
import HoldfastHistory
import HoldfastJobs
package import HoldfastLocks
package import HoldfastRedis
package import HoldfastRuntime

/// Tests an existing store while its owner fails it over: jobs, runs and fenced writes go on all the time, and the
/// history is judged. Nothing is done to the servers.
///
/// All keys begin with `rq:verify-` and a random part, and are deleted at the end. The key of the commit barrier stays.
package struct StoreVerification: Sendable {
    /// How long the load lasts.
    package var seconds: Int = 60
    /// The most operations per second, of jobs, runs and fenced writes together.
    package var rate: Int = 100
    /// The lock nodes for the witness; nil to test without one.
    package var locks: LockCluster?

    private let store: RedisConfiguration
    private let transport: any ByteTransport
    private let runtime: any Runtime

    package init(
        _ store: RedisConfiguration, transport: any ByteTransport = NIOTransport(), runtime: any Runtime = LiveRuntime()
    ) {
        self.store = store
        self.transport = transport
        self.runtime = runtime
    }

    /// - Parameter onFailover: Called with the new server whenever one has taken over.
    /// - Throws: If the store does not answer at the start, or for a minute.
    package func run(onFailover: @escaping @Sendable (String) -> Void = { _ in }) async throws -> ChaosRun.Outcome {
        let name: String = "verify-" + runtime.randomHex(bytes: 6)
        let directory: String = FileManager.default.temporaryDirectory.path + "/holdfast-" + name
        defer { try? FileManager.default.removeItem(atPath: directory) }
        let keys: RQKeys = try RQKeys(prefix: "rq:" + name)
        let client: RedisClient = RedisClient(
            store, scripts: JobScripts.all, transport: transport, runtime: runtime)
        return try await withCleanUp {
            // Also when the run was interrupted.
            try? await runtime.shielded { try await client.deleteKeys(prefix: keys.prefix + ":") }
            await client.close()
        } after: {
            try await judge(client, keys, in: directory, onFailover)
        }
    }

    private func judge(
        _ client: RedisClient, _ keys: RQKeys, in directory: String, _ onFailover: @escaping @Sendable (String) -> Void
    ) async throws -> ChaosRun.Outcome {
        try await keys.checkServer(of: client)
        let outside: OutsideEffects = OutsideEffects(in: directory)
        try outside.prepare()
        let path: String = "\(directory)/history.jsonl"
        let load: StoreLoad = try StoreLoad(
            client, keys: keys, locks: locks, outside: outside,
            history: try HistoryWriter(path: path, client: "verify", number: 0, runtime: runtime),
            interval: .seconds(3) / max(1, rate))
        let isDrained: Bool = try await load.run(for: .seconds(seconds), onFailover: onFailover)
        let history: History = try History(file: path)
        var scenario: Scenario = Scenario(
            name: "store", about: "Jobs, runs and fenced writes go on while the store is failed over.",
            workload: Workload(.agents))
        scenario.budget.seconds = seconds
        var result: ChaosResult = ChaosResult(scenario, judging: history)
        result.isDrained = isDrained
        var ofRuns: Judgement = RunCheck.judge(history, isDrained: isDrained)
        // That figure would include the effects of the jobs.
        ofRuns.figures.removeAll { $0.name == "effects outside the ledger" }
        result.judgements = [
            JobCheck.judge(history, isDrained: isDrained), ofRuns,
            UpdateCheck.judge(history), AcceptanceCheck.judge(history), Self.judgeFailovers(history),
        ]
        result.verdict = result.judgements.map(\.verdict).combined
        return ChaosRun.Outcome(result: result, history: history)
    }

    /// A store that nobody failed over has shown nothing.
    private static func judgeFailovers(_ history: History) -> Judgement {
        var judgement: Judgement = Judgement("the store failed over")
        // The counter is on one shard only, and jobs and runs are on all.
        let pauses: [Int64] = [HistoryFunction.increment, HistoryFunction.enqueue, HistoryFunction.start].flatMap {
            let ends: [Int64] = history.operations($0).compactMap(\.completed)
            return zip(ends, ends.dropFirst()).map { $1 - $0 }
        }
        let pause: Int64 = pauses.max() ?? 0
        judgement.figures = [
            .init("failovers or restarts", history.faults.count),
            .init("ms in the longest pause", Int(pause / 1_000_000)),
        ]
        if history.faults.isEmpty {
            judgement.verdict = .unknown
            judgement.doubt =
                "no other server took over: fail the store over while this runs. Behind a single address that is only "
                + "seen if the user may call INFO"
        }
        return judgement
    }
}
