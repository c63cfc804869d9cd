import Foundation
import HoldfastCluster
import HoldfastJobs
import HoldfastLocks
import HoldfastRedis
import HoldfastResources
import HoldfastRuntime
import TestTags
import TestWorld
import Testing

/// Moves of a partition that stop halfway, on a real cluster.
@Suite(.serialized, .timeLimit(.minutes(4)), .lane(.heavy)) struct SlowSplitSlotTests {
    private func problems(_ cluster: LocalCluster) async throws -> [String] {
        await StoreDiagnosis.examine(try RedisConfiguration(url: cluster.storeURLs[0])).problems.filter(\.isError)
            .map { "\($0.what): \($0.remedy)" }
    }

    private func holdfast(_ cluster: LocalCluster, _ words: String...) async throws -> String {
        let scratch = FileManager.default.temporaryDirectory.path + "/split-" + LiveRuntime().randomHex(bytes: 6)
        let result = try await ChaosProgram.run(words + ["--store", cluster.storeURLs[0]], scratch: scratch)
        return String(decoding: result.output, as: UTF8.self) + result.errors
    }

    @Test(arguments: [false, true]) func nothingPassesForAbsentWhileTheOwnerKnowsOfNoMove(_ failsOver: Bool)
        async throws
    {
        try await withTemporaryCluster(nodes: 0, replicas: failsOver ? 2 : 0, shards: 3) { cluster in
            var configuration = try RedisConfiguration(url: cluster.storeURLs[0])
            (configuration.replicas, configuration.failoverTimeout) = (0, .zero)
            let impatient = RedisClient(configuration)
            let names = (0..<8).map { "fence-\($0)" }
            let plain = names.map { RedisArgument(configuration.key($0)) }
            @Sendable func isRefused(_ key: RedisArgument) async -> Bool {
                do throws(RedisError) { try await impatient.send(RedisCommand("GET", key)) } catch {
                    return error.outcome == .notSent && error.message.contains("has some keys of its slot")
                }
                return false
            }
            @Sendable func halfway() async throws { try await eventually { await isRefused(plain[0]) } }
            @Sendable func unmarked() async throws {
                let owner = try #require(cluster.primary)
                try await eventually {
                    try await problems(cluster).contains { $0.contains("is split: 127.0.0.1:\(owner.port) owns it") }
                }
                for key in plain { try await eventually { await isRefused(key) } }
                for name in names {
                    await #expect(throws: ResourceError.self) {
                        try await RedisResource(name, on: impatient).raise(to: FencingToken(rawValue: 1))
                    }
                }
            }
            try await PartitionedStore.connect(String(cluster.storeURLs[0].prefix { $0 != "?" })) { client in
                for (name, key) in zip(names, plain) {
                    _ = try await RedisResource(name, on: client).raise(to: FencingToken(rawValue: 5))
                    try await client.send(RedisCommand("SET", key, 1).idempotent)
                }
                try await eventually { (try? await impatient.recordLayout()) != nil }
                if failsOver {
                    try await cluster.movePartitionThroughFailover(halfway: halfway, promoted: unmarked)
                } else {
                    try await cluster.takeBackMove(halfway: halfway, unmarked: unmarked)
                }
                for (name, key) in zip(names, plain) {
                    #expect(try await client.send(RedisCommand("GET", key).idempotent).text == "1")
                    let error = await #expect(throws: ResourceError.self) {
                        try await RedisResource(name, on: client).raise(to: FencingToken(rawValue: 4))
                    }
                    if case .stale? = error {} else { Issue.record("the fence \(name) is gone") }
                }
            }
            await impatient.close()
            try await eventually { try await problems(cluster).allSatisfy { !$0.contains("slot") } }
        }
    }

    @Test func theDoctorFindsAnOpenSlotWhoseKeysHaveNotMoved() async throws {
        try await withTemporaryCluster(nodes: 0, shards: 2) { cluster in
            _ = try await cluster.movePartition {
                try await eventually {
                    try await problems(cluster).contains { $0.contains("is open on") && $0.contains("STABLE") }
                }
            }
        }
    }

    @Test func theDoctorFindsJobsThatAreInNoQueueAndTheyCanBeRequeued() async throws {
        try await PartitionedStore.with { store in
            let (queue, administration) = (try Queue("q", client: store.client), JobAdministration(store.client))
            let partition = store.client.partitions[3]
            let list = RedisArgument(partition.configuration.key("rq:queue:q"))
            let (lost, deep) = (try JobID(store.name("lost", in: 3)), try JobID(store.name("deep", in: 3)))
            for id in [lost, deep] { try await queue.enqueue("f", options: [.id(id)]) }
            try await queue.enqueue("f", options: [.after(deep)])
            // Other scripts search only the ends of a long queue.
            let others = (0..<1100).map { RedisArgument("other-\($0)") }
            for push in ["LPUSH", "RPUSH"] { try await partition.send(RedisCommand(push, arguments: [list] + others)) }
            try await partition.send(RedisCommand("LREM", list, 0, RedisArgument(lost.text)))
            try await eventually {
                try await holdfast(store.cluster, "cluster", "doctor", "--json")
                    .contains("holdfast job requeue \(lost)\"")
            }
            await #expect(throws: JobsError.self) { try await administration.requeue(deep) }
            try await administration.requeue(lost)
            await #expect(throws: JobsError.self) { try await administration.requeue(lost) }
            #expect(try await partition.send(RedisCommand("LINDEX", list, -1)).text == lost.text)
            #expect(try await administration.lostJobs(within: .seconds(60)).ids == [])
            #expect(try await !administration.lostJobs(within: .zero).isComplete)
        }
    }
}
