import HoldfastProcess
import RedisFixture
import Testing

@testable import HoldfastRedis

/// The commit barrier, with a real replica that a test can freeze.
@Suite(.timeLimit(.minutes(2))) struct BarrierTests {
    private func behindBarrier(_ server: RedisServer, timeout: Duration = .seconds(30)) -> RedisConfiguration {
        var configuration = server.configuration
        configuration.replicas = 1
        configuration.replicaTimeout = timeout
        return configuration
    }

    private func expectUnconfirmed(_ body: () async throws -> Void) async {
        let error = await #expect(throws: RedisError.self) { try await body() }
        #expect(error?.code == .timedOut && error?.outcome == .outcomeUnknown)
        #expect(error?.message.contains("too few replicas") == true)
    }

    @Test func theReplicaHasWhatWasAcknowledgedAndCallersShareAWait() async throws {
        try await RedisServer.withReplica { primary, replica in
            try await withClient(behindBarrier(primary)) { client in
                let counts = try await withThrowingTaskGroup(of: Int64?.self) { group in
                    for _ in 0..<500 { group.addTask { try await client.send(RedisCommand("INCR", "n")).integer } }
                    return try await group.reduce(into: Set<Int64?>()) { $0.insert($1) }
                }
                #expect(counts == Set((1...500).map { Int64($0) }))
                #expect(client.writeCounters.batches < 500)
            }
            await primary.kill()
            #expect(
                try await withClient(replica.configuration) { try await $0.send(RedisCommand("GET", "n")) }.text
                    == "500")
        }
    }

    @Test func repliesOfEveryShapeComeThrough() async throws {
        try await RedisServer.withReplica { primary, _ in
            try await withClient(behindBarrier(primary)) { client in
                let replies = try await client.pipeline([
                    RedisCommand("SET", "a", "text"), RedisCommand("GET", "missing"), RedisCommand("INCR", "a"),
                    RedisCommand("EVAL", "return {1, {'x', {}, ''}, 'y'}", 0),
                ])
                #expect(replies.prefix(2) == [.success(.status("OK")), .success(.null)])
                #expect(throws: RedisError.self) { try replies[2].get() }
                let inner = RedisReply.array([.bytes([120]), .array([]), .bytes([])])
                #expect(try replies[3].get() == .array([.integer(1), inner, .bytes([121])]))
                var transaction = RedisTransaction()
                transaction.append(RedisCommand("RPUSH", "list", "first"))
                #expect(try await client.send(transaction) == [.integer(1)])
                let popped = try await client.withBlockingConnection {
                    try await $0.send(.blpop(["list"], timeout: .seconds(30)))
                }
                #expect(popped.array?.last?.text == "first")
            }
        }
    }

    @Test func nothingIsAcknowledgedWhileTheReplicaIsFrozen() async throws {
        try await RedisServer.withReplica { primary, replica in
            let configuration = behindBarrier(primary, timeout: .milliseconds(100))
            await replica.signal(.stop)
            try await withClient(configuration) { client in
                await expectUnconfirmed { try await client.send(RedisCommand("RPUSH", "list", "job")) }
                await expectUnconfirmed {
                    _ = try await client.withBlockingConnection {
                        try await $0.send(.blmove("list", "list", from: .left, to: .left, timeout: .seconds(30)))
                    }
                }
            }
            // A retry on a new connection finds the work done, and writes nothing itself.
            try await withClient(configuration) { client in
                await expectUnconfirmed { try await client.send(RedisCommand("LLEN", "list")) }
            }
            await replica.signal(.resume)
            let length = try await withClient(behindBarrier(primary)) {
                try await $0.send(RedisCommand("LLEN", "list"))
            }
            #expect(length.integer == 1)
        }
    }

    @Test func aFullServerStillConfirmsDeletions() async throws {
        try await RedisServer.withReplica { primary, _ in
            try await withClient(behindBarrier(primary)) { client in
                try await client.send(RedisCommand("SET", "a", 1))
                try await client.send(RedisCommand("CONFIG", "SET", "maxmemory", 1))
                let refusal = await #expect(throws: RedisError.self) {
                    try await client.send(RedisCommand("SET", "b", 1))
                }
                #expect(refusal?.serverPrefix == "OOM" && refusal?.outcome == .answered)
                #expect(try await client.send(RedisCommand("DEL", "a")).integer == 1)
            }
        }
    }

    @Test func aUserWithoutTheBarriersKeyIsRefusedBeforeAnyWrite() async throws {
        try await RedisServer.with(["--user", "jobs", "on", ">secret", "~rq:*", "+@all"]) { server in
            var configuration = behindBarrier(server)
            (configuration.username, configuration.password) = ("jobs", "secret")
            let events = Events()
            let failure = try await withClient(configuration, events: events) { _ in await events.failure() }
            #expect(failure?.code == .handshakeRefused && failure?.message.contains("holdfast:barrier") == true)
        }
    }

    @Test func theDiagnosisSaysWhatEachSetUpPromises() async throws {
        try await RedisServer.withReplica { primary, replica in
            #expect(await StoreDiagnosis.examine(behindBarrier(primary)).promise == .replicated)
            let plain = await StoreDiagnosis.examine(primary.configuration)
            #expect(plain.promise == .asynchronous && plain.problems.contains { $0.remedy.contains("?replicas=1") })
            #expect(plain.replicas.map(\.server) == ["127.0.0.1:\(replica.port)"])
            #expect(await StoreDiagnosis.examine(replica.configuration).problems.map(\.isError) == [true])
        }
    }

    @Test(arguments: [
        (["appendfsync": "always"], StoreDiagnosis.Promise.synced, ""), ([:], .persisted, ""),
        (["aof_enabled": "0"], .volatile, "no append-only file"),
        (["aof_last_write_status": "err"], .persisted, "cannot write"),
        (["maxmemory": "100", "used_memory": "95"], .persisted, "95 % full"),
        (["maxmemory": "100", "maxmemory_policy": "allkeys-lru"], .persisted, "deletes keys"),
        (["connected_slaves": "1", "slave0": "ip=a,port=1,state=online,offset=0,lag=9"], .asynchronous, "for 9 s"),
    ])
    func settingsAreJudged(_ settings: [String: String], _ promise: StoreDiagnosis.Promise, _ problem: String) {
        var diagnosis = StoreDiagnosis(server: "s", requiredReplicas: 0)
        diagnosis.judge(settings.merging(["redis_version": "7.0.0", "appendfsync": "everysec"]) { own, _ in own })
        #expect(diagnosis.promise == promise)
        #expect(diagnosis.problems.map { $0.what.contains(problem) } == (problem.isEmpty ? [] : [true]))
    }
}
