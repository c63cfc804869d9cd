import HoldfastRedis
import HoldfastRuntime
import JobFaults
import Patience
import RedisFixture
import Synchronization
import TestWorld
import Testing

@testable import HoldfastJobs

/// The server's civil clock is stepped while jobs wait and run: `Tests/Support/ClockShim`, preloaded into redis-server.
@Suite(.serialized, .timeLimit(.minutes(2))) struct ClockStepTests {
    private func withSteppedServer(_ body: (RedisServer, SteppedClock) async throws -> Void) async throws {
        try await withTemporaryDirectory { directory in
            let clock = try await SteppedClock(in: directory)
            try await RedisServer.with(environment: clock.environment) { server in try await body(server, clock) }
        }
    }

    private func worker(_ client: RedisClient, _ gate: Gate, _ log: EventLog) throws -> Worker {
        var handlers = HandlerRegistry()
        Effects(on: client).register(in: &handlers)
        handlers.register("gated") { (_: NoArguments, _) in try await gate.pass() }
        var configuration = WorkerConfiguration.patient
        // Long, so that the step's victims do not hear of it by a renewal.
        configuration.lease = .seconds(600)
        configuration.maintenanceInterval = .milliseconds(100)
        configuration.concurrency = 8
        return try Worker(
            queues: [QueueName("q")], client: client, handlers: handlers, configuration: configuration,
            observe: log.add)
    }

    @Test(arguments: [3600, -3600] as [Int64]) func aStepLosesAndDoublesNothing(_ seconds: Int64) async throws {
        try await withSteppedServer { server, clock in
            let runtime = ManualClock()
            let client = RedisClient(server.configuration, scripts: JobScripts.all, runtime: runtime)
            let queue = try Queue("q", client: client)
            let (gate, log) = (Gate(), EventLog())
            let day = JobOptions(resultTTL: .span(.seconds(86_400)))
            let gated = try await queue.enqueue((0..<3).map { _ in try NewJob("gated", options: day) })
            let worker = try worker(client, gate, log)
            let all = try await withWorker(worker) {
                await log.wait(for: { if case .taken = $0 { true } else { false } }, count: 3)
                // The first renewal comes early, however long the lease is.
                runtime.resumeAtFirstRenewal()
                try await eventually { worker.state.withLock { $0.machine.running.allSatisfy(\.lease.isRenewed) } }
                let quick = try await queue.enqueue((0..<20).map { try NewJob(Effects.function, $0, options: day) })
                let first = gated + quick
                await log.wait(for: { if case .taken = $0 { true } else { false } }, count: 8)
                func time() async throws -> Int64 {
                    try await client.send(RedisCommand("TIME")).array?.first?.integer ?? 0
                }
                let before = try await time()
                try clock.set(ahead: seconds)
                #expect(abs(try await time() - before - seconds) < 1800, "the server's clock was not stepped")
                if seconds > 0 {
                    // Every lease has ended at once: what runs is taken away, and will run again.
                    await log.wait(for: { if case .recovered = $0 { true } else { false } }, count: 3)
                }
                let more = try await queue.enqueue(
                    (0..<20).map { try NewJob(Effects.function, $0, options: day) })
                for id in first.dropFirst(3) + more { _ = try await queue.wait(for: id, patience: .seconds(60)) }
                gate.open()
                for id in first { _ = try await queue.wait(for: id, patience: .seconds(60)) }
                return first + more
            }
            let counts = try await queue.counts()
            #expect(counts.finished == all.count && counts.failed == 0 && counts.started == 0)
            let effects = try await Effects(on: client).count(of: Array(all.dropFirst(3)))
            #expect(effects.allSatisfy { $0.fenced == 1 })
            #expect((worker.counters.staleCompletionsRefused > 0) == (seconds > 0))
            // A worker whose record expired by the step is still on the lists, until somebody maintains them.
            try await client.run(JobScripts.repair, keys: [], arguments: ["rq", 100, 5, "", "q"])
            for violation in try await Invariants(client: client).violations() {
                Issue.record("\(violation.rule): \(violation.what)")
            }
            await client.close()
        }
    }
}
