import Holdfast
import HoldfastTesting
import Testing

struct WorkerNodesTests {
    private let order = Workflow("order") { (_, number: Int) in number }

    @Test func aWorkerOfRunsLeavesOtherJobsAlone() async throws {
        try await TestCluster.with { cluster in
            let holdfast = try await HoldfastClient.connect(store: cluster.storeURL, nodes: cluster.nodeURLs)
            #expect(try holdfast.worker(workflows: order).queues == [holdfast.runs.queue])
            await holdfast.close()
        }
    }

    @Test func nothingWorksWithoutTheStoresLockNodes() async throws {
        try await TestCluster.with { cluster in
            let holdfast = try await HoldfastClient.connect(store: cluster.storeURL, nodes: cluster.nodeURLs)
            try await TestCluster.with { other in
                let strangers = try await LockCluster.connect(urls: other.nodeURLs)
                for locks in [nil, strangers] {
                    var handlers = HandlerRegistry(locks: locks)
                    AgentRuns(holdfast.store).serve(in: &handlers, workflows: order)
                    var configuration = WorkerConfiguration()
                    configuration.burst = true
                    let worker = try Worker(
                        queues: [holdfast.runs.queue], client: holdfast.store, handlers: handlers,
                        configuration: configuration)
                    let error = await #expect(throws: JobsError.self) { try await worker.run() }
                    #expect(error?.code == .noLocks)
                }
                let value = try FencedValue("account", initially: 0, on: holdfast.store, under: strangers)
                await #expect(throws: LockError.self) { try await value.update(key: "deposit") { $0 += 5 } }
                await strangers.close()
            }
            await holdfast.close()
        }
    }
}
