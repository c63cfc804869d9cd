import HoldfastAgents
import HoldfastCluster
import HoldfastJobs
import HoldfastLocks
import HoldfastRedis
import HoldfastResources
import HoldfastRuntime
import TestTags
import TestWorld
import Testing

@Suite(.serialized, .timeLimit(.minutes(4)), .lane(.heavy)) struct SlowPartitionedRunsTests {
    private func agent(calling tools: AnyTool...) throws -> Agent {
        let calls = tools.map { ScriptedModel.Turn(calls: [.init($0.name, $0.name == "ask" ? ["input": "Hi."] : [:])]) }
        return Agent(model: ScriptedModel(turns: calls + [.init(say: "Done.")]), tools: try ToolSet(tools))
    }

    private func serve(
        _ agents: [String: Agent], on store: PartitionedStore, _ body: @escaping @Sendable () async throws -> Void
    ) async throws {
        var handlers = HandlerRegistry()
        handlers.register("ok") { (_: [String: Int], _: JobContext) in 7 }
        store.runs.serve(in: &handlers) { agents[$0.agent] }
        try await store.worker(["agents", "q"], handlers) { $0.concurrency = 16 }.run(while: body)
    }

    private func complete(_ ids: [String], on store: PartitionedStore) async throws {
        for id in ids { #expect(try await store.runs.wait(for: id, patience: .seconds(50)).status == .completed) }
    }

    @Test func aThreadAndAnIDHoldAcrossPartitions() async throws {
        try await PartitionedStore.with { store in
            let (runs, threads) = (store.runs, (0..<4).map { store.name("t", in: $0) })
            let (first, second) = (store.name("r", in: 0), store.name("r", in: 1))
            try await runs.start("clerk", "Hello.", id: first, thread: threads[3])
            #expect(try await !runs.start("clerk", "Hello.", id: first, thread: threads[3]).isNew)
            await #expect(throws: RunError.otherRequest(run: first)) {
                try await runs.start("clerk", "Hello.", id: first)
            }
            await #expect(throws: RunError.threadBusy(thread: threads[3], run: first)) {
                try await runs.start("clerk", "Hello.", id: second, thread: threads[3])
            }
            // The refusal has left no reservation.
            try await runs.start("clerk", "Hello.", id: second)
            for round in 0..<10 {
                let started = await threads.concurrentMap { thread in
                    (try? await runs.start("clerk", "Hello.", id: "same\(round)", thread: thread, policy: .queue))
                        != nil
                }
                #expect(started.count { $0 } == 1)
                #expect(try await store.holders(of: "rq:hf:run:same\(round)").count == 1)
            }
        }
    }

    @Test func listsAndQuestionsMergeThePartitions() async throws {
        try await PartitionedStore.with { store in
            let runs = store.runs
            var pay = AnyTool(name: "pay", description: "Pays.", effect: .idempotent) { _, _ in .null }
            pay.approval = .always
            let ids = (0..<12).map { store.name("r\($0)-", in: $0 % 4) }
            try await serve(["clerk": try agent(calling: pay)], on: store) {
                for (index, id) in ids.enumerated() {
                    var request = RunRequest(agent: "clerk", input: "Pay.", thread: "t\(index)")
                    request.context = RunContext(["customer": "c\(index % 2)"])
                    try await runs.start(request, id: id)
                }
                try await eventually { try await runs.approvals().count == 12 }
                var (asked, next): ([String], String?) = ([], nil)
                repeat {
                    let page = try await runs.approvals(matching: RunFilter(), after: next, limit: 5)
                    (asked, next) = (asked + page.open.map(\.approval.id), page.next)
                    #expect(page.count == 12)
                } while next != nil
                #expect(asked.sorted() == ids.map { "\($0):1:0" }.sorted())
                for id in asked { try await runs.decide(id, RunDecision(.approve(arguments: nil), by: "ann")) }
                try await complete(ids, on: store)
            }
            var (found, next): ([RunInfo], String?) = ([], nil)
            repeat {
                let page = try await runs.find(RunFilter(), before: next, limit: 5)
                (found, next) = (found + page.runs.map(\.info), page.next)
            } while next != nil
            #expect(found.map(\.id).sorted() == ids.sorted())
            #expect(found.map(\.updated) == found.map(\.updated).sorted(by: >))
            #expect(try await runs.list(limit: 3).map(\.updated) == found.prefix(3).map(\.updated))
            #expect(try await runs.counts() == ["clerk": [.completed: 12]])
            #expect(try await runs.usage()["clerk"]?.ended == [.completed: 12])
            let erasure = try await runs.erase(.context(name: "customer", value: "c0"))
            #expect(erasure.runs == 6 && erasure.threads == 6)
            #expect(try await runs.list().count == 6)
        }
    }

    @Test func aRunWaitsForAChildAJobAndARunOfAnotherPartition() async throws {
        try await PartitionedStore.with { store in
            let (runs, gate) = (store.runs, Gate())
            let (main, other) = (store.name("main", in: 1), store.name("other", in: 2))
            let queue = try Queue("q", client: store.client)
            func job(_ name: String, _ options: JobOptions) -> AnyTool {
                .job(
                    name: name, description: "Works.", parameters: .object(), function: "ok", queue: queue,
                    options: options)
            }
            let clerk = try agent(
                calling: .agent(name: "ask", description: "Asks.", agent: "helper", runs: runs), job("near", []),
                job("far", [.limit(store.name("l", in: 3))]),
                AnyTool(name: "join", description: "Waits.", effect: .pure) { _, _ in throw ToolWait.run(other) })
            let hold = AnyTool(name: "hold", description: "Holds.", effect: .pure) { _, _ in
                try await gate.pass()
                return .null
            }
            try await serve(["clerk": clerk, "helper": try agent(), "slow": try agent(calling: hold)], on: store) {
                try await runs.start("slow", "Hold.", id: other)
                try await runs.start("clerk", "Go.", id: main)
                try await eventually {
                    try await runs.info(main).map { $0.turns == 4 && $0.status == .waiting } == true
                }
                gate.open()
                try await complete([main], on: store)
            }
            #expect(try await store.holders(of: "rq:hf:run:\(main):1:0") == [1])
            #expect(try await store.holders(of: "rq:finished:q") == [1, 3])
        }
    }

    @Test func theLimitsOfAnAgentCountAllPartitions() async throws {
        try await PartitionedStore.with { store in
            let (runs, inside, gate) = (store.runs, Log<Int>(), Gate())
            var clerk = try agent(
                calling: AnyTool(name: "work", description: "Works.", effect: .pure) { _, _ in
                    inside.add(1)
                    defer { inside.add(-1) }
                    try await gate.pass()
                    return .null
                })
            clerk.concurrency = RunConcurrency(runs: 2)
            var rated = try agent()
            rated.modelRate = ModelRate(name: "model", requests: 1, per: .seconds(3600))
            let ids = (0..<12).map { store.name("r\($0)-", in: $0 % 4) }
            try await serve(["clerk": clerk, "rated": rated], on: store) {
                for id in ids { try await runs.start("clerk", "Work.", id: id) }
                try await eventually { try await runs.list([.waiting]).count + inside.all.count == 12 }
                #expect(inside.all == [1, 1])
                // A run that leaves the line takes no slot with it.
                let leaving = try #require(try await runs.list([.waiting]).first).id
                try await runs.cancel(leaving)
                #expect(try await runs.wait(for: leaving, patience: .seconds(50)).status == .cancelled)
                gate.open()
                try await complete(ids.filter { $0 != leaving }, on: store)
                try await eventually { try await store.holders(of: "rq:hf:shared-slots:clerk") == [] }

                for index in 0..<4 { try await runs.start("rated", "Hello.", id: store.name("rated", in: index)) }
                try await eventually {
                    try await runs.counts()["rated"]?.keys.allSatisfy { $0 == .waiting || $0.isOver } == true
                }
                #expect(try await runs.counts()["rated"] == [.completed: 1, .waiting: 3])
            }
            #expect(inside.all.indices.map { inside.all[...$0].reduce(0, +) }.max() == 2)
        }
    }

    @Test func aSlotThatNoRunHasIsTakenBack() async throws {
        try await PartitionedStore.with { store in
            var clerk = try agent()
            clerk.concurrency = RunConcurrency(runs: 1)
            let owner = store.client.partition(hashing: "clerk")
            let slots = RedisArgument(owner.configuration.key("rq:hf:shared-slots:clerk"))
            try await owner.send(RedisCommand("SADD", slots, #"["gone","agents","1"]"#))
            try await serve(["clerk": clerk], on: store) {
                try await complete([try await store.runs.start("clerk", "Hello.").id], on: store)
            }
        }
    }

    @Test func aWatcherFollowsItsRunToAnotherShard() async throws {
        try await PartitionedStore.with { store in
            let (runs, seen, id) = (store.runs, Log<Int>(), store.name("r", in: 0))
            try await runs.start("clerk", "Hello.", id: id)
            async let following: Void = runs.follow(id) { entry in
                seen.add(entry.number)
                return entry.number < 3
            }
            await seen.wait(for: 1)
            try await store.cluster.movePartition()
            for number in 2...3 {
                try await runs.say("More.", to: id)
                await seen.wait(for: number)
            }
            try await following
        }
    }

    @Test func whatWasMigratedKeepsItsThreadsKeysAndFences() async throws {
        try await PartitionedStore.with { store in
            let (thread, key, page) = (store.name("t", in: 1), store.name("u", in: 2), store.name("page", in: 3))
            try await withTemporaryCluster(nodes: 0) { single in
                try await PartitionedStore.connect(single.storeURLs[0]) { old in
                    try await AgentRuns(old).start("clerk", "Hello.", id: "old", thread: thread)
                    try await Queue("q", client: old).enqueue("ok", options: [.unique(key)])
                    _ = try await RedisResource(page, on: old).raise(to: FencingToken(rawValue: 9))
                    try await PartitionedStore.connect(store.cluster.storeURLs[0]) { trial in
                        // A trial of the cluster has recorded the number of partitions, which is no data.
                        try await trial.recordLayout()
                        _ = try await StoreMigration(from: old, to: trial).run()
                    }
                }
            }
            await #expect(throws: RunError.threadBusy(thread: thread, run: "old")) {
                try await store.runs.start("clerk", "Hello.", thread: thread)
            }
            await #expect(throws: JobsError.self) {
                try await Queue("q", client: store.client).enqueue("ok", options: [.unique(key)])
            }
            await #expect(throws: ResourceError.self) {
                try await RedisResource(page, on: store.client).raise(to: FencingToken(rawValue: 1))
            }
            let new = try await store.runs.start("clerk", "Hello.", thread: store.name("new", in: 2))
            #expect(try await store.holders(of: "rq:hf:run:\(new.id)") == [2])
        }
    }
}
