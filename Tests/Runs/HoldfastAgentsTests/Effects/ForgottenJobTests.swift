import Foundation
import HoldfastCluster
import HoldfastJobs
import HoldfastRedis
import HoldfastRuntime
import HoldfastTesting
import TestTags
import TestWorld
import Testing

@testable import HoldfastAgents
@testable import HoldfastRunCore
@testable import HoldfastRunStore

/// The store's log is cut as by a power failure, so that a job which has paid is back in its queue.
@Suite(.timeLimit(.minutes(30)), .lane(.slow)) struct ForgottenJobTests {
    private struct Nothing: Codable {}

    @Test(arguments: [true, false]) func aJobThatIsBackInItsQueue(hasWitness: Bool) async throws {
        try await TestCluster.with { servers in
            let (runs, payments) = (AgentRuns(servers.store), Log<String>())
            try await serve("r", servers, payments, takesJobs: false)
            let enqueued = try await stop(servers)
            try await serve("r", servers, payments, marksJobs: hasWitness)
            try await stop(servers, cuttingAt: enqueued)
            try await serve("r", servers, payments, marksJobs: hasWitness)
            guard hasWitness else {
                #expect(payments.all.count == 2, "the harm that the witness prevents")
                return
            }
            let question = try #require(try await runs.approvals().first)
            #expect(payments.all.count == 1 && "\(question.question.reason)".contains("has forgotten"))
            try await runs.decide(question.id, RunDecision(.approve(arguments: nil), by: "test"))
            try await serve("r", servers, payments)
            let status = try await runs.info("r")?.status
            #expect(status == .completed && payments.all.count == 2)
        }
    }

    /// Restarts the store, and returns the length of its log.
    @discardableResult
    private func stop(_ servers: TestCluster, cuttingAt length: Int? = nil) async throws -> Int {
        let store = servers.processes.stores[0]
        await store.stop()
        let names = try FileManager.default.subpathsOfDirectory(atPath: store.dataDirectory)
        let name = try #require(names.first { $0.hasSuffix(".incr.aof") || $0 == "appendonly.aof" })
        let log = try FileHandle(forUpdating: URL(filePath: store.dataDirectory + "/" + name))
        if let length { try log.truncate(atOffset: UInt64(length)) }
        let size = try log.seekToEnd()
        try log.close()
        try await store.restart()
        try await eventually { (try? await servers.store.send(RedisCommand("DBSIZE"))) != nil }
        return Int(size)
    }

    /// Starts the run unless the store has it, and works until it is over, needs a person, or waits for a job.
    private func serve(
        _ id: String, _ servers: TestCluster, _ payments: Log<String>, takesJobs: Bool = true,
        marksJobs: Bool = true
    ) async throws {
        var runs = AgentRuns(servers.store)
        runs.witness = EffectWitness(locks: servers.locks)
        let bank = try servers.queue("bank")
        let job = AnyTool.job(name: "pay", description: "", parameters: .object(), function: "pay", queue: bank)
        let payer = try Agent.scripted([job], .init(calls: [.init("pay")]), .init(say: "Paid."))
        var handlers = HandlerRegistry(locks: marksJobs ? servers.locks : nil)
        // A worker without lock nodes would refuse the store.
        if !marksJobs { handlers.connectLocks = { nil } }
        runs.serve(in: &handlers) { _ in payer }
        handlers.register("pay") { (_: Nothing, _: JobContext) in payments.add("paid") }
        var configuration = WorkerConfiguration()
        (configuration.lease, configuration.maintenanceInterval) = (.seconds(takesJobs ? 2 : 60), .milliseconds(100))
        configuration.logsEvents = false
        let worker = try Worker(
            queues: [runs.queue] + (takesJobs ? [bank.name] : []), client: servers.store, handlers: handlers,
            configuration: configuration)
        try await runs.start("root", "Pay.", id: id)
        async let work: Void = worker.run()
        try await eventually { [runs] in
            let status = try await runs.info(id)?.status
            if status?.isOver == true || status == .waiting && !takesJobs { return true }
            return try await !runs.approvals(of: id).isEmpty
        }
        worker.shutdown()
        try await work
    }
}
