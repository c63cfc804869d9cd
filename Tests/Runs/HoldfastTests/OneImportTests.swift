import Holdfast
import HoldfastCluster
import Testing

/// Jobs and agents work with the one import, beside the locks of the guides.
@Suite struct OneImportTests {
    @Test func modelsAreMade() {
        let url = "http://localhost/v1"
        let models: [any Model] = [
            OpenAIModel(name: "m", baseURL: url), OpenAIResponsesModel(name: "m", baseURL: url),
            AnthropicModel(name: "m", baseURL: url),
        ]
        #expect(models.count == 3)
    }

    @Test(.timeLimit(.minutes(1))) func aJobIsEnqueuedAndRun() async throws {
        struct Shout: Decodable { var text: String }
        try await withTemporaryCluster(nodes: 0, stores: 1) { cluster in
            let store = RedisClient(try RedisConfiguration(url: cluster.storeURLs[0]), scripts: JobScripts.all)
            let queue = try Queue("default", client: store)
            let job = try await queue.enqueue("pages.shout", keywords: ["text": "hello"])
            var handlers = HandlerRegistry()
            handlers.register("pages.shout") { (call: Shout, _: JobContext) in call.text.uppercased() }
            var configuration = WorkerConfiguration()
            configuration.burst = true
            try await Worker(queues: [queue.name], client: store, handlers: handlers, configuration: configuration)
                .run()
            let shouted = try await queue.wait(for: job, patience: .seconds(5)).value(as: String.self)
            #expect(shouted == "HELLO")
            await store.close()
        }
    }

    @Test(.timeLimit(.minutes(2))) func anAgentThatRunsTwiceMovesCreditsOnce() async throws {
        try await withTemporaryCluster(nodes: 3, stores: 1) { cluster in
            let nodes = try LockClusterConfiguration(urls: cluster.nodeURLs)
            _ = try await LockCluster.initialize(nodes)
            let locks = try await LockCluster.connect(nodes)
            let store = RedisClient(try RedisConfiguration(url: cluster.storeURLs[0]))
            let ledger = Ledger(on: store)
            _ = try await ledger.create(["alice": 10, "bob": 0])
            let model = ScriptedModel(turns: [
                .init(calls: [.init("transfer", ["from": "alice", "to": "bob", "amount": 5])]),
                .init(say: "Done.", expect: "journal"),
            ])
            let tools = try ToolSet(LedgerTools(ledger, locks: locks, who: "test").all)
            for _ in 0..<2 {
                let answer = try await Agent(model: model, tools: tools).run("Move 5 credits.", runID: "r1")
                #expect(answer.text == "Done.")
            }
            #expect(try await ledger.balances() == ["alice": 5, "bob": 5])
            await locks.close()
            await store.close()
        }
    }
}
