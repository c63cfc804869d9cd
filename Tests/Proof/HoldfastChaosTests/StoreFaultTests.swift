import Foundation
import HoldfastChaos
import HoldfastCluster
import HoldfastHistory
import HoldfastRedis
import TestTags
import TestWorld
import Testing

/// Short forms of the scenarios in which the store fails. scripts/failovers.sh runs the long ones.
@Suite(.serialized, .timeLimit(.minutes(4)), .lane(.slow)) struct StoreFaultTests {
    private func run(_ name: String, keeping kinds: [FaultSpec.Kind], mutant: Mutant? = nil, seed: UInt64 = 1)
        async throws -> ChaosResult
    {
        var scenario = try Scenario(file: ChaosProgram.scenario(name))
        scenario.faults = scenario.faults.filter { kinds.contains($0.kind) }
        for index in scenario.faults.indices { scenario.faults[index].rhythm = .at([.seconds(1)]) }
        scenario.budget.seconds = 2
        var options = ChaosOptions(program: try ChaosProgram.path())
        (options.mutant, options.seed) = (mutant, seed)
        return try await ChaosRun(scenario, options).run().result
    }

    /// Whether a fault hits a moment that harms is luck, so a run that was spared is followed by another.
    private func isFound(_ mutant: Mutant, in name: String, _ kind: FaultSpec.Kind, by guarantee: String) async throws
        -> Bool
    {
        for seed in UInt64(1)...4 {
            let result = try await run(name, keeping: [kind], mutant: mutant, seed: seed)
            if result.judgement(guarantee)?.violationCount ?? 0 > 0 { return true }
        }
        return false
    }

    @Test func noJobIsLostWhenLaggingReplicasTakeOver() async throws {
        let result = try await run("store-jobs", keeping: [.lag])
        #expect(result.verdict == .valid, "\(result.judgements.filter { $0.verdict != .valid })")
    }

    @Test func withoutTheBarrierJobsAreLost() async throws {
        #expect(try await isFound(.barrierOff, in: "store-jobs", .lag, by: JobCheck.guarantee))
    }

    @Test func noJobIsLostInAPowerFailure() async throws {
        let result = try await run("store-power", keeping: [.powerFailure])
        #expect(result.verdict == .valid, "\(result.judgements.filter { $0.verdict != .valid })")
    }

    @Test func withoutSyncsAPowerFailureLosesJobs() async throws {
        #expect(try await isFound(.fsyncOff, in: "store-power", .powerFailure, by: JobCheck.guarantee))
    }

    @Test(arguments: [
        ("{fault: lag, on: store, every: 1s}", "needs replicas"),
        ("{fault: reshard, on: store, every: 1s}", "shards: 3"),
        ("{fault: reshard-fix, on: store, every: 1s}", "shards: 3"),
        ("{fault: cut-off, on: node, every: 1s}", "the store"),
        ("{fault: evict, on: store, every: 1s}", "kill, pause"),
        ("{fault: kill, on: store, every: 1s, restart: empty}", "data, cut, snapshot"),
    ])
    func aFaultThatTheStoreCannotHaveIsRefused(_ fault: String, _ reason: String) {
        let yaml = "about: x\nworkload: {kind: jobs}\nguarantees: [jobs]\nfaults: [\(fault)]"
        let error = #expect(throws: ChaosError.self) { try Scenario(yaml: yaml, name: "x", file: "x.yml") }
        #expect(error?.description.contains(reason) == true)
    }

    @Test func aVerificationSeesEachShardOnce() async throws {
        try await PartitionedStore.with { store in
            var verification = StoreVerification(try RedisConfiguration(url: store.cluster.storeURLs[0]))
            (verification.seconds, verification.rate) = (6, 30)
            async let outcome = { [verification] in try await verification.run() }()
            let last = store.client.partitions[3]
            try await eventually { try await last.send(RedisCommand("KEYS", "*:job:job-*")).array?.isEmpty == false }
            let slot = try #require(last.configuration.partition).slot
            try await store.cluster.stores[slot * 2 / 16_384].restart()
            let judgement = try await outcome.result.judgement("the store failed over")
            #expect(judgement?.verdict == .valid && judgement?.figure("failovers or restarts") == 1)
        }
    }

    @Test func aVerificationFindsWhatAStoreLosesAndLeavesNoKeys() async throws {
        try await withTemporaryCluster(nodes: 0) { cluster in
            let store = try RedisConfiguration(url: cluster.storeURLs[0])
            let client = RedisClient(store)
            var verification = StoreVerification(store)
            verification.seconds = 1
            let calm = try await verification.run().result
            #expect(calm.judgements.map(\.verdict) == [.valid, .valid, .valid, .valid, .unknown], "\(calm.judgements)")
            #expect(try await client.send(RedisCommand("DBSIZE")).integer == 0)

            verification.seconds = 3
            async let outcome = { [verification] in try await verification.run() }()
            try await eventually { try await client.send(RedisCommand("KEYS", "*:job:job-3")).array?.count == 1 }
            try await cluster.stores[0].restart(empty: true)
            let verdicts = try await outcome.result.judgements.map(\.verdict)
            #expect(verdicts[0] == .invalid && verdicts[1] == .invalid)
            await client.close()
        }
    }
}
