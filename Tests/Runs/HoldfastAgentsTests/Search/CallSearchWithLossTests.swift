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

/// Lets a run pay, and then cuts the store's log at a seeded place, as a power failure does. `HOLDFAST_SEEDS` says how
/// many trials there are, in twenties.
@Suite(.timeLimit(.minutes(30)), .lane(.slow)) struct CallSearchWithLossTests {
    enum Kind: String, CaseIterable { case local, job, child, jobOfChild }

    private struct Nothing: Codable {}

    @Test func noEffectIsRepeatedWithoutAPerson() async throws {
        let count = (ProcessInfo.processInfo.environment["HOLDFAST_SEEDS"].flatMap { Int($0) } ?? 160) / 20
        try await TestCluster.with { servers in
            for seed in 0..<count {
                var random = SeededGenerator(seed: UInt64(seed))
                let kind = Kind.allCases[seed % Kind.allCases.count]
                let (id, payments) = ("r\(seed)", Log<String>())
                let before = try await stop(servers)
                try await serve(id, kind, servers, payments)
                let after = try await stop(servers)
                try await stop(servers, cuttingAt: Int.random(in: before...after, using: &random))
                try await serve(id, kind, servers, payments)
                #expect(payments.all.count <= 1, "seed \(seed), \(kind)")
            }
        }
    }

    @Test(arguments: [true, false]) func aJobThatIsBackInItsQueue(hasWitness: Bool) async throws {
        try await TestCluster.with { servers in
            let (runs, payments) = (AgentRuns(servers.store), Log<String>())
            try await serve("r", .job, servers, payments, takesJobs: false)
            let enqueued = try await stop(servers)
            try await serve("r", .job, servers, payments, marksJobs: hasWitness)
            try await stop(servers, cuttingAt: enqueued)
            try await serve("r", .job, servers, payments, marksJobs: hasWitness)
            guard hasWitness else {
                #expect(payments.all.count == 2, "the harm that the witness prevents")
                return
            }
            let question = try #require(try await runs.approvals().first)
            #expect(payments.all.count == 1 && "\(question.question.reason)".contains("has forgotten"))
            try await runs.decide(question.id, RunDecision(.approve(arguments: nil), by: "test"))
            try await serve("r", .job, servers, payments)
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
        _ id: String, _ kind: Kind, _ servers: TestCluster, _ payments: Log<String>, takesJobs: Bool = true,
        marksJobs: Bool = true
    ) async throws {
        var runs = AgentRuns(servers.store)
        runs.witness = EffectWitness(locks: servers.locks)
        // The queues of earlier trials may have jobs left.
        runs.queue = try QueueName("agents-\(id)")
        let bank = try servers.queue("bank-\(id)")
        let local = AnyTool(name: "pay", description: "", effect: .unprotected(onUnknown: .askHuman)) { _, _ in
            payments.add("paid")
            return "paid"
        }
        let job = AnyTool.job(name: "pay", description: "", parameters: .object(), function: "pay", queue: bank)
        let child = AnyTool.agent(name: "pay", description: "", agent: "child", runs: runs)
        func agent(_ tool: AnyTool, _ arguments: JSONValue = [:]) throws -> Agent {
            try Agent.scripted([tool], .init(calls: [.init("pay", arguments)]), .init(say: "Paid."))
        }
        let payer = try agent(kind == .job || kind == .jobOfChild ? job : local)
        let root = kind == .local || kind == .job ? payer : try agent(child, ["input": "Pay."])
        var handlers = HandlerRegistry(locks: marksJobs ? servers.locks : nil)
        runs.serve(in: &handlers) { $0.agent == "child" ? payer : root }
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
