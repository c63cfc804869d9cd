import Holdfast
import HoldfastTesting
import Testing

struct CancelledWorkTests {
    @Test func aStepThatReturnsAtItsTimeLimitIsRepeated() async throws {
        let invoice = Workflow("invoice") { (run, _: Int) in
            try await run.step("add", .pure, limits: StepLimits(time: .milliseconds(500))) { (step: ToolContext) in
                guard step.attempt == 1 else { return 1000 }
                try? await Task.sleep(for: .seconds(600))
                return 300
            }
        }
        let cents = try await TestCluster.with { try await $0.run(invoice, 0) }
        #expect(cents == 1000)
    }

    @Test func aJobThatReturnsAtAShutdownGoesBackToItsQueue() async throws {
        try await TestCluster.with { cluster in
            let (begun, begin) = AsyncStream.makeStream(of: Void.self)
            var handlers = HandlerRegistry()
            handlers.register("wages") { (_: NoArguments, _) in
                begin.yield()
                try? await Task.sleep(for: .seconds(600))
            }
            var configuration = WorkerConfiguration()
            configuration.grace = .zero
            let holdfast = try await HoldfastClient.connect(store: cluster.storeURL, nodes: cluster.nodeURLs)
            let worker = try holdfast.worker(handlers: handlers, configuration: configuration)
            try await cluster.queue().enqueue("wages")
            try await worker.run { for await _ in begun { break } }
            #expect(try await cluster.queue().counts().queued == 1)
            await holdfast.close()
        }
    }

    @Test(arguments: ["", "/fee"]) func aSecondUpdateWithTheKeyOfAStepIsRefused(suffix: String) async throws {
        try await TestCluster.with { cluster in
            let account = try FencedValue("account", initially: 1000, on: cluster.store, under: cluster.locks)
            let order = Workflow("order") { (run, _: Int) in
                try await run.step("charge", .idempotent) { (step: ToolContext) in
                    for _ in 1...2 { try await account.update(key: "order-7") { $0 -= 1 } }
                    try await account.update(key: step.idempotencyKey) { $0 -= 500 }
                    return (try? await account.update(key: step.idempotencyKey + suffix) { $0 -= 30 }) != nil
                }
            }
            #expect(try await cluster.run(order, 0) == !suffix.isEmpty)
            #expect(try await account.read() == (suffix.isEmpty ? 499 : 469))
        }
    }
}
