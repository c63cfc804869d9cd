import HoldfastChaos
import HoldfastCluster
import HoldfastJobs
import HoldfastLocks
import HoldfastRedis
import HoldfastResources
import HoldfastRuntime
import TestTags
import TestWorld
import Testing

@Suite(.serialized, .timeLimit(.minutes(4)), .lane(.heavy)) struct SlowPartitionedJobsTests {
    private struct Failure: Error {}

    private func handlers(_ ran: Log<String> = Log()) -> HandlerRegistry {
        var handlers = HandlerRegistry()
        handlers.register("ok") { (_: [String: Int], context: JobContext) in
            ran.add(context.jobID.text)
            return 7
        }
        handlers.register("bad") { (_: [String: Int], _: JobContext) -> Int in throw Failure() }
        return handlers
    }

    @Test func jobsAreSpreadAndOperatorsSeeOneQueue() async throws {
        try await PartitionedStore.with { store in
            let (queue, administration) = (try Queue("q", client: store.client), JobAdministration(store.client))
            let ids = try (0..<4).map { try JobID(store.name("j", in: $0)) }
            for id in ids { try await queue.enqueue("bad", options: [.id(id)]) }
            let group = try GroupName("g")
            for index in 0..<4 {
                try await queue.enqueue("ok", options: [.group(group), .limit(store.name("l", in: index))])
            }
            #expect(try await store.holders(of: "rq:queue:q") == [0, 1, 2, 3])
            #expect(try await queue.counts().queued == 8)
            #expect(Set(try await queue.waiting(limit: 4)) == Set(ids))
            #expect(try await administration.limits().count == 4)

            try await administration.pause(queue.name)
            try await store.worker(["q"], handlers()) { $0.burst = true }.run()
            #expect(try await JobsOverview.read(store.client).queues.map(\.counts.queued) == [8])
            #expect(try await administration.resume(queue.name))
            try await store.worker(["q"], handlers()) { $0.burst = true }.run()
            #expect(try await JobGroup(group, client: store.client).status().finished == 4)

            let failed = try await administration.failed(queue.name).map(\.id)
            #expect(Set(failed) == Set(ids))
            #expect(try await administration.failed(queue.name, limit: 2, offset: 1).map(\.id) == Array(failed[1...2]))
            #expect(try await administration.jobs(in: queue.name, .finished, limit: 3).count == 3)
            #expect(try await administration.details(of: ids[2]).job.status == .failed)
            #expect(try await administration.requeueFailed(queue.name).requeued == 4)
            try await administration.cancel(ids[3])
            #expect(try await administration.empty(queue.name) == 3)
        }
    }

    @Test func idsAndKeysHoldAcrossPartitions() async throws {
        try await PartitionedStore.with { store in
            let queue = try Queue("q", client: store.client)
            let limits = (0..<4).map { store.name("l", in: $0) }
            for round in 0..<10 {
                let id = try JobID("same\(round)")
                let enqueued = await limits.concurrentMap { limit in
                    (try? await queue.enqueue("ok", options: [.id(id), .limit(limit)])) != nil
                }
                #expect(enqueued.count { $0 } == 1)
                #expect(try await store.holders(of: "rq:job:\(id)").count == 1)
            }

            // An id that has ended is used again where its record is.
            let id = try JobID(store.name("again", in: 0))
            try await queue.enqueue("ok", options: [.id(id), .limit(limits[3])])
            try await JobAdministration(store.client).cancel(id)
            try await queue.enqueue("ok", options: [.id(id), .again])
            #expect(try await store.holders(of: "rq:job:\(id)") == [3])

            let first = try await queue.enqueue("ok", options: [.unique("{a}:1"), .limit("{a}:mail")])
            for _ in 0..<8 {
                #expect(try await queue.enqueue("ok", options: [.unique("{a}:1", whenLive: .adopt)]) == first)
            }
            let mixed = await #expect(throws: JobsError.self) {
                try await queue.enqueue("ok", options: [.unique("1"), .limit("mail")])
            }
            #expect(mixed?.message.contains("one tag") == true)

            let dependent = try await queue.enqueue("ok", options: [.after(id)])
            #expect(try await queue.fetch(dependent)?.status == .deferred)
            let other = try await queue.enqueue("ok", options: [.limit(limits[1])])
            let across = await #expect(throws: JobsError.self) {
                try await queue.enqueue("ok", options: [.after(id, other)])
            }
            #expect(across?.message.contains("another partition") == true)
        }
    }

    @Test func aReservationThatHasLapsedCreatesNothing() async throws {
        try await PartitionedStore.with { store in
            let partition = store.client.partitions[1]
            let create = RedisScript(
                name: "create", "local P = ARGV[1] " + IDReservation.check(.job, id: "'x'", token: "ARGV[2]"))
            let prefix = RedisArgument(partition.configuration.key("rq"))
            let outcome = try await IDReservation(.job, ids: ["x"], keys: .standard, store: store.client)
                .create(in: partition, wrap: { $0 as any Error }, redis: { $0 as? RedisError }) { token in
                    // This caller is paused for longer than its reservation lasts, and another one takes the id.
                    try await partition.send(
                        RedisCommand("DEL", RedisArgument(partition.configuration.key("rq:hf:reserved:job:x"))))
                    try await Queue("q", client: store.client)
                        .enqueue("ok", options: [.id(try JobID("x")), .limit(store.name("l", in: 2))])
                    return try await partition.run(create, keys: [], arguments: [prefix, RedisArgument(token)])
                }
            guard case .taken(let records) = outcome else { return #expect(Bool(false), "the id exists twice") }
            #expect(records.map(\.id) == ["x"])

            // The token of a caller that died long ago goes, although others keep reserving the id beside it.
            let (home, key) = (store.client.partition(hashing: "y"), "rq:hf:reserved:job:y")
            try await home.send(RedisCommand("ZADD", RedisArgument(home.configuration.key(key)), 1, "dead"))
            try await Queue("q", client: store.client).enqueue("ok", options: [.id(try JobID("y"))])
            #expect(try await store.holders(of: key) == [])
        }
    }

    @Test func bellsWakeAnIdleWorkerThatHasOneConnectionForAllQueues() async throws {
        try await PartitionedStore.with { store in
            let (ran, names) = (Log<String>(), (0..<20).map { "q\($0)" })
            try await store.worker(names, handlers(ran)).run {
                func blocked() async throws -> Int {
                    var count = 0
                    for server in store.cluster.stores {
                        try await PartitionedStore.connect(server.url) {
                            count +=
                                try await $0.send(RedisCommand("CLIENT", "LIST")).text?.ranges(of: "cmd=bl").count ?? 0
                        }
                    }
                    return count
                }
                try await eventually { try await blocked() >= 4 }
                for index in 0..<4 {
                    let queue = try Queue(names[5 * index], client: store.client)
                    let id = try await queue.enqueue("ok", options: [.limit(store.name("l", in: index))])
                    #expect(try await queue.wait(for: id, patience: .seconds(40)).value() == 7)
                }
                #expect(try await blocked() == 4)
                try await eventually { try await JobsOverview.read(store.client).workers.map(\.succeeded) == [4] }
            }
        }
    }

    @Test func aWorkerGoesOnWhileAnotherShardHangs() async throws {
        try await PartitionedStore.with { store in
            let (ran, queue) = (Log<String>(), try Queue("q", client: store.client))
            let hanging = try #require(store.cluster.stores.first { $0 !== store.cluster.primary })
            try await store.worker(["q"], handlers(ran)) { $0.maintenanceInterval = .milliseconds(20) }.run {
                try await eventually { try await store.holders(of: "rq:workers").count == 4 }
                await hanging.pause()
                defer { hanging.resume() }
                for _ in 0..<5 {
                    let id = try await queue.enqueue("ok", options: [.limit(store.name("l", in: 0))])
                    await ran.wait(for: id.text)
                }
            }
            #expect(ran.all.count == 5)
        }
    }

    @Test func aCronEntryTicksInThePartitionOfItsKey() async throws {
        try await PartitionedStore.with { store in
            let (table, queue) = (CronTable(client: store.client), try Queue("q", client: store.client))
            let key = store.name("u", in: 2)
            for options: JobOptions in [[], [.unique(key)]] {
                let job = try NewJob("ok", options: options)
                try await table.define(try CronEntry("tick", .every(.seconds(1)), queue: queue.name, job))
            }
            #expect(try await table.entries().map(\.name) == ["tick"])
            let scheduler = Task { try await CronScheduler(client: store.client).run() }
            try await eventually { try await queue.counts().queued == 1 }
            scheduler.cancel()
            try await scheduler.value
            await #expect(throws: JobsError.self) { try await queue.enqueue("ok", options: [.unique(key)]) }
            #expect(try await table.remove("tick"))
        }
    }

    @Test func aClientWithAnotherNumberOfPartitionsIsRefused() async throws {
        try await PartitionedStore.with { store in
            let name = store.name("page", in: 3)
            _ = try await RedisResource(name, on: store.client).raise(to: FencingToken(rawValue: 9))
            #expect(try await store.holders(of: "holdfast:resource:\(name)") == [3])
            let untagged = await #expect(throws: RedisError.self) {
                for key in ["a", "b"] { try await store.client.send(RedisCommand("GET", RedisArgument(key))) }
            }
            #expect(untagged?.message.contains("must begin with {holdfast}:") == true)
            try await PartitionedStore.connect(store.cluster.storeURLs[0].replacing("partitions=4", with: "")) {
                wrong in
                // It would look for the fence in the first partition, and find none.
                await #expect(throws: ResourceError.self) {
                    try await RedisResource(name, on: wrong).raise(to: FencingToken(rawValue: 1))
                }
                let error = await #expect(throws: RedisError.self) { try await wrong.ready() }
                #expect(error?.message.contains("partitions=4") == true)
                let diagnosis = await StoreDiagnosis.examine(wrong.configuration)
                #expect(diagnosis.problems.contains { $0.what == error?.message })
            }
            #expect(await StoreDiagnosis.examine(store.client.configuration).shards?.count == 1)
            #expect(await StoreExamination.of(store.client.configuration, transport: NIOTransport()).doubts == [])
        }
    }
}
