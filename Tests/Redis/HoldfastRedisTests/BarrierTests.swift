import HoldfastProcess
import RedisFixture
import Testing

@testable import HoldfastRedis

/// The commit barrier, with a real replica that a test can freeze.
@Suite(.timeLimit(.minutes(2))) struct BarrierTests {
    private func behindBarrier(_ server: RedisServer, timeout: Duration = .seconds(30)) -> RedisConfiguration {
        var configuration = server.configuration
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

    @Test func aNewClientWaitsForReplicasThatAreAway() async throws {
        try await RedisServer.withReplica { primary, replica in
            await replica.kill()
            var configuration = behindBarrier(primary, timeout: .milliseconds(100))
            try await withClient(configuration.direct(to: primary.address)) {
                _ = try await $0.send(RedisCommand("CLIENT", "KILL", "TYPE", "replica"))
            }
            try await withClient(configuration) { client in
                await expectUnconfirmed { try await client.send(RedisCommand("SET", "a", 1)) }
            }
            configuration.replicas = 0
            #expect(try await withClient(configuration) { try await $0.send(RedisCommand("SET", "a", 2)) }.text == "OK")
        }
    }

    @Test(arguments: [
        ("redis://s", false, 0), ("redis+sentinel://s/main", false, 1),
        ("redis+sentinel://s/main?replicas=0", false, 0),
        ("redis+cluster://s", false, 0), ("redis+cluster://s", true, 1), ("redis+cluster://s?replicas=2", true, 2),
    ])
    func theTopologyDecidesWhileNoReplicaIsConnected(_ url: String, _ isReplicated: Bool, _ replicas: Int) throws {
        let diagnosis = try StoreDiagnosis.judging([:], url: url, PromotionOrder(hasReplicas: isReplicated))
        #expect(diagnosis.requiredReplicas == replicas)
    }

    @Test(arguments: [
        ("b 10.0.0.2:1@2 slave,fail a 0 0 1 disconnected", true),
        ("b 10.0.0.2:1@2 master,fail - 0 0 1 disconnected", true), ("b 10.0.0.2:1@2 master - 0 0 1 connected", false),
    ])
    func aShardCountsItsReplicasAndFormerPrimaries(_ other: String, _ hasReplicas: Bool) {
        let address = RedisAddress.tcp(host: "10.0.0.1", port: 1)
        var owner = PartitionOwner(RedisPartition(nodes: [address]))
        let lines = "a 10.0.0.1:1@2 myself,master - 0 0 2 connected 0-16383\n" + other
        owner.record(.success(ClusterNode.list(lines, asked: address)))
        #expect(owner.promotion.hasReplicas == hasReplicas)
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
            configuration.replicas = 1
            (configuration.username, configuration.password) = ("jobs", "secret")
            let events = Events()
            let failure = try await withClient(configuration, events: events) { _ in await events.failure() }
            #expect(failure?.code == .handshakeRefused && failure?.message.contains("holdfast:barrier") == true)
        }
    }

    @Test func theDiagnosisSaysWhatEachSetUpPromises() async throws {
        try await RedisServer.withReplica { primary, replica in
            #expect(await StoreDiagnosis.examine(behindBarrier(primary)).promise == .replicated)
            var unconfirmed = primary.configuration
            unconfirmed.replicas = 0
            let plain = await StoreDiagnosis.examine(unconfirmed)
            #expect(plain.promise == .asynchronous && plain.problems == [])
            #expect(plain.replicas.map(\.server) == ["127.0.0.1:\(replica.port)"])
            #expect(await StoreDiagnosis.examine(replica.configuration).problems.map(\.isError) == [true])
        }
    }

    @Test(arguments: [
        ([:], StoreDiagnosis.Promise.synced, ""), (["appendfsync": "everysec"], .persisted, "a power failure loses"),
        (["aof_enabled": "0"], .volatile, "no append-only file"),
        (["aof_last_write_status": "err"], .synced, "cannot write"),
        (["maxmemory": "100", "used_memory": "95"], .synced, "95 % full"),
        (["maxmemory": "100", "maxmemory_policy": "allkeys-lru"], .synced, "deletes keys"),
        (
            ["connected_slaves": "1", "slave0": "ip=a,port=1,state=online,offset=0,lag=0"], .replicated,
            "one more server"
        ),
        // This is a backup with `redis-cli --rdb`.
        (["connected_slaves": "1", "slave0": "ip=a,port=0,state=wait_bgsave,offset=0,lag=0"], .synced, ""),
    ])
    func settingsAreJudged(_ settings: [String: String], _ promise: StoreDiagnosis.Promise, _ problem: String) throws {
        let diagnosis = try StoreDiagnosis.judging(settings)
        #expect(diagnosis.promise == promise)
        #expect(diagnosis.problems.map { $0.what.contains(problem) } == (problem.isEmpty ? [] : [true]))
    }

    @Test func aLateReplicaIsNamed() throws {
        let late = ["connected_slaves": "1", "slave0": "ip=a,port=1,state=online,offset=0,lag=9"]
        #expect(try StoreDiagnosis.judging(late).problems.contains { $0.what.contains("for 9 s") })
    }
}
