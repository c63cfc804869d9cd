import HoldfastCluster
import HoldfastRedis
import HoldfastRuntime
import HoldfastValues
import JobFaults
import Patience
import TestWorld
import Testing

@testable import HoldfastJobs

/// A server that refuses: full, read-only, or with something else under our names. Each is a typed error for producers
/// and an event of the worker, nothing is lost, and the worker goes on by itself when the trouble is over.
@Suite(.serialized, .timeLimit(.minutes(3))) struct ServerTroubleTests {
    /// What is done to the server, how it is healed, and the first word of its answer meanwhile.
    struct Trouble: Sendable, CustomTestStringConvertible {
        let name: String
        let make: [String]
        let heal: [String]
        let answer: String
        var testDescription: String { name }
    }

    private static let troubles = [
        Trouble(
            name: "full", make: ["CONFIG", "SET", "maxmemory", "1"], heal: ["CONFIG", "SET", "maxmemory", "0"],
            answer: "OOM"),
        // Of a master that nobody can reach: it keeps its data and refuses writes.
        Trouble(
            name: "read-only replica", make: ["REPLICAOF", "127.0.0.1", "0"], heal: ["REPLICAOF", "NO", "ONE"],
            answer: "READONLY"),
        Trouble(
            name: "without its replicas", make: ["CONFIG", "SET", "min-replicas-to-write", "1"],
            heal: ["CONFIG", "SET", "min-replicas-to-write", "0"], answer: "NOREPLICAS"),
    ]
    /// Those that refuse every write.
    private static let refusals = troubles.dropFirst()

    private func worker(
        _ redis: Fixture, _ gate: Gate, _ log: EventLog, lease: Duration = .seconds(2)
    ) throws -> Worker {
        var handlers = HandlerRegistry()
        Effects(on: redis.client).register(in: &handlers)
        handlers.register("gated") { (_: NoArguments, _) in try await gate.pass() }
        var configuration = WorkerConfiguration.patient
        configuration.lease = lease
        // A job whose short lease is lost on a busy machine only runs again.
        configuration.crashLimit = 1000
        configuration.maintenanceInterval = .milliseconds(100)
        return try Worker(
            queues: [QueueName("q")], client: redis.client, handlers: handlers, configuration: configuration,
            observe: log.add)
    }

    private func send(_ words: [String], _ redis: Fixture) async throws {
        try await redis.client.send(
            RedisCommand(words[0], arguments: words.dropFirst().map { RedisArgument($0) }))
    }

    @Test(arguments: troubles) func aRefusingServerLosesNothing(_ trouble: Trouble) async throws {
        try await withRedis { redis in
            let queue = try redis.queue("q")
            let (gate, log) = (Gate(), EventLog())
            let worker = try worker(redis, gate, log)
            // Half of the slots are busy when it begins.
            var ids = try await queue.enqueue([try NewJob("gated"), try NewJob("gated")])
            let first = ids
            ids = try await withWorker(worker) {
                await log.wait(for: { if case .taken = $0 { true } else { false } }, count: 2)
                try await send(trouble.make, redis)
                let refusal = await #expect(throws: JobsError.self) {
                    try await queue.enqueue(Effects.function, 0, options: .init(id: try JobID("refused")))
                }
                #expect(refusal?.redis?.serverPrefix == trouble.answer && refusal?.redis?.outcome == .answered)
                #expect(try await queue.fetch(JobID("refused")) == nil)
                gate.open()
                // A worker whose calls are refused says so, and tries again.
                await log.wait { events in
                    events.contains { event in
                        if case .troubled(let error) = event { error.message.contains(trouble.answer) } else { false }
                    }
                }
                try await send(trouble.heal, redis)
                let ids = try await queue.enqueue((0..<20).map { try NewJob(Effects.function, $0) })
                for id in first + ids { _ = try await queue.wait(for: id, patience: .seconds(60)) }
                return ids
            }
            #expect(try await queue.counts().finished == 22)
            #expect(try await Effects(on: redis.client).count(of: ids).allSatisfy { $0.fenced == 1 })
        }
    }

    /// The lease outlasts the test: a job whose outcome was lost would not run again.
    @Test(arguments: refusals) func whatEndsMeanwhileIsRecordedAfterwards(_ trouble: Trouble) async throws {
        try await withRedis { redis in
            let queue = try redis.queue("q")
            let (gate, log) = (Gate(), EventLog())
            try await withWorker(try worker(redis, gate, log, lease: .seconds(600))) {
                let ids = try await queue.enqueue([try NewJob("gated"), try NewJob("gated", options: [.limit("k")])])
                await log.wait(for: { if case .taken = $0 { true } else { false } }, count: 2)
                try await send(trouble.make, redis)
                gate.open()
                await log.wait { events in
                    events.contains { event in
                        if case .troubled(let error) = event { error.message.contains(trouble.answer) } else { false }
                    }
                }
                try await send(trouble.heal, redis)
                for id in ids {
                    #expect(try await queue.wait(for: id, patience: .seconds(50)).outcome == .successful)
                    #expect(try await queue.fetch(id)?.executions == 1)
                }
            }
        }
    }

    /// A script that goes on after errors must not take a refusal for success.
    @Test(arguments: refusals) func noScriptSaysThatItWroteWhatWasRefused(_ trouble: Trouble) async throws {
        try await withRedis { redis in
            let id = try await redis.queue("q").enqueue("f")
            let calls: [(RedisScript, [RedisArgument])] = [
                (JobScripts.delete, [RedisArgument(id.text), 0, 0]), (JobScripts.repair, [10, 5, "", "q"]),
                (JobScripts.promote, [10, "q"]), (JobScripts.wake, [""]), (JobScripts.sweep, [10, 10, 10]),
                (JobScripts.returnLostTakes, ["w", "0123456789abcdef01234567"]),
            ]
            try await send(trouble.make, redis)
            for (script, arguments) in calls {
                let error = await #expect(throws: RedisError.self, "\(script.name)") {
                    try await redis.client.run(script, keys: [], arguments: ["rq"] + arguments)
                }
                #expect(error?.serverPrefix == trouble.answer)
            }
            try await send(trouble.heal, redis)
        }
    }

    /// Only new jobs need memory. Whoever works goes on.
    @Test func aFullServerRenewsLeasesAndNames() async throws {
        try await withRedis { redis in
            try await redis.queue("q").enqueue("f")
            let execution = try await redis.take(from: "q", lease: .seconds(60))[0]
            try await redis.client.send(RedisCommand("HSET", "rq:worker:dying", "hf_instance", "i"))
            try await send(["CONFIG", "SET", "maxmemory", "1"], redis)
            let claimed = RedisArgument(RQTime.seconds(execution.claimedAt))
            let renewal = try await redis.client.run(
                JobScripts.renew, keys: [], arguments: ["rq", "dying", 60_000, 600] + execution.address + [claimed])
            #expect(renewal == .array([.bytes([]), .integer(1)]))
            let heartbeat = try await redis.client.run(
                JobScripts.heartbeat, keys: [], arguments: ["rq", "dying", "i", 60, 15, "busy"])
            #expect(heartbeat == .integer(1))
            try await send(["DEL", "rq:worker:dying"], redis)
            try await send(["CONFIG", "SET", "maxmemory", "0"], redis)
            #expect(try await redis.finish(execution, value: "1") == "finished")
        }
    }

    /// A primary that becomes a replica wakes all who wait at it with an error.
    @Test func whoWaitsForAJobOutlastsAFailover() async throws {
        try await withRedis { redis in
            let (queue, name) = (try redis.queue("q"), try GroupName("g"))
            let id = try await queue.enqueue("f", options: [.group(name)])
            async let result = queue.wait(for: id, patience: .seconds(50))
            async let status = JobGroup(name, client: redis.client).wait(patience: .seconds(50))
            try await redis.untilBlocked(2)
            try await send(["REPLICAOF", "127.0.0.1", "0"], redis)
            try await send(["REPLICAOF", "NO", "ONE"], redis)
            var handlers = HandlerRegistry()
            handlers.register("f") { (_: NoArguments, _) in 1 }
            try await redis.burst(handlers)
            #expect(try await result.value(as: Int.self) == 1)
            #expect(try await status.finished == 1)
        }
    }

    /// Keys that all jobs of a queue share, with something else under their names.
    private static let shared = [
        "rq:queue:q", "rq:wip:q",
    ]

    /// Puts the key back in one step, so that nobody begins a new one in between.
    /// KEYS: the key; where it was put aside, if it was there. ARGV: none. Returns nothing.
    private static let restore = RedisScript(
        name: "restore",
        """
        redis.call('DEL', KEYS[1])
        if redis.call('EXISTS', KEYS[2]) == 1 then redis.call('RENAME', KEYS[2], KEYS[1]) end
        """)

    @Test(arguments: shared) func somethingElseUnderOurNamesLosesNothing(_ key: String) async throws {
        try await withRedis { redis in
            let queue = try redis.queue("q")
            let (gate, log) = (Gate(), EventLog())
            let worker = try worker(redis, gate, log)
            // One is waiting, one runs, when somebody renames the key and sets another.
            let ids = try await queue.enqueue((0..<6).map { _ in try NewJob("gated") })
            try await withWorker(worker) {
                await log.wait(for: { if case .taken = $0 { true } else { false } }, count: 4)
                if try await redis.text("EXISTS", RedisArgument(key)) == "1" {
                    try await send(["RENAME", key, "aside"], redis)
                }
                try await send(["SET", key, "something else"], redis)
                gate.open()
                await log.wait { events in
                    events.contains { event in
                        if case .troubled(let error) = event { error.message.contains("WRONGTYPE") } else { false }
                    }
                }
                try await redis.client.run(Self.restore, keys: [RedisArgument(key), "aside"])
                for id in ids { _ = try await queue.wait(for: id, patience: .seconds(60)) }
            }
            #expect(try await queue.counts().finished == ids.count)
        }
    }
}
