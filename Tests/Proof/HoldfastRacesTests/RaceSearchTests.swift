import HoldfastRaces
import HoldfastRedis
import Testing

@Suite(.timeLimit(.minutes(3))) struct RaceSearchTests {
    private struct Busy: Error {}

    @discardableResult
    private static func send(_ command: RedisCommand, to addresses: RaceAddresses) async throws -> RedisReply {
        try await send(command, to: addresses.redis)
    }

    @discardableResult
    private static func send(_ command: RedisCommand, to url: String) async throws -> RedisReply {
        let client = RedisClient(try RedisConfiguration(url: url))
        let reply: Result<RedisReply, RedisError>
        do { reply = .success(try await client.send(command)) } catch { reply = .failure(error) }
        await client.close()
        return try reply.get()
    }

    private static func balance(at addresses: RaceAddresses) async throws -> Int {
        try await send(RedisCommand("GET", "balance"), to: addresses).text.flatMap { Int($0) } ?? 0
    }

    private static func search(
        on servers: RaceServers, _ options: RaceOptions = RaceOptions(),
        _ deposit: @escaping @Sendable (Int, RaceAddresses) async throws -> Void
    ) async throws -> RaceReport {
        try await servers.race(
            { try await deposit(10, $0) }, { try await deposit(5, $0) },
            setup: { try await send(RedisCommand("SET", "balance", 100), to: $0) }, observe: balance, options: options)
    }

    private static func readAndWrite(_ cents: Int, at addresses: RaceAddresses) async throws {
        let sum = try await balance(at: addresses) + cents
        try await send(RedisCommand("SET", "balance", RedisArgument(sum)), to: addresses)
    }

    @Test func aLostUpdateIsFoundAndReplayedAndItsRepairPasses() async throws {
        try await RaceServers.with(testPostgres: "none") { servers in
            let report = try await Self.search(on: servers, RaceOptions(), Self.readAndWrite)
            let finding = try #require(report.findings.first, "\(report)")
            #expect(!report.hasPassed && finding.kind == .race && finding.found == "110")
            #expect(
                finding.story.map { "\($0.caller) \($0.text)" } == [
                    "a GET balance", "b GET balance", "b SET balance 105", "b (ends)", "a SET balance 110", "a (ends)",
                ])
            let replay = try await Self.search(on: servers, RaceOptions(only: finding.interleaving), Self.readAndWrite)
            #expect(replay.runs == 1 && replay.findings.first?.story == finding.story)
            let repaired = try await Self.search(on: servers) { cents, addresses in
                try await Self.send(RedisCommand("INCRBY", "balance", RedisArgument(cents)), to: addresses)
            }
            #expect(repaired.hasPassed, "\(repaired)")
        }
    }

    private static func underRedlock(_ cents: Int, at addresses: RaceAddresses) async throws {
        var granted: [String] = []
        for node in addresses.redisNodes {
            let reply = try await send(RedisCommand("SET", "ann", RedisArgument(cents), "NX", "PX", 60_000), to: node)
            if !reply.isNull { granted.append(node) }
        }
        if granted.count >= 2 { try await readAndWrite(cents, at: addresses) }
        for node in granted { try await send(RedisCommand("DEL", "ann"), to: node) }
        if granted.count < 2 { throw Busy() }
    }

    @Test func aRedlockFailsOnlyUnderFaultsOrWithoutItsRefusal() async throws {
        try await RaceServers.with(lockNodes: 3, testPostgres: "none") { servers in
            func search(_ only: String, mayBeBusy: Bool = true) async throws -> RaceReport {
                try await servers.race(
                    { try await Self.underRedlock(10, at: $0) }, { try await Self.underRedlock(5, at: $0) },
                    setup: { try await Self.send(RedisCommand("SET", "balance", 100), to: $0) }, observe: Self.balance,
                    refusals: { mayBeBusy && $0 is Busy }, options: RaceOptions(only: only))
            }
            let sound = try await search("a3b1")
            #expect(sound.hasPassed && sound.warnings.isEmpty, "\(sound)")
            #expect(try await search("a3b1", mayBeBusy: false).findings.first?.kind == .error)
            let report = try await search("a2b3a1-reach2-restart")
            #expect(report.findings.first?.fault == .restart, "\(report)")
        }
    }

    @Test func anIncrementSurvivesACrashButNoRetry() async throws {
        var options = RaceOptions()
        options.faults = [.crash, .retry]
        let report = try await RaceServers.with(testPostgres: "none") { servers in
            try await Self.search(on: servers, options) { cents, addresses in
                try await Self.send(RedisCommand("INCRBY", "balance", RedisArgument(cents)), to: addresses)
            }
        }
        #expect(report.faultRuns["crash"] == 2, "\(report)")
        #expect(report.findings.map { [$0.interleaving, $0.found] } == [["a2b1-retry", "125"]])
    }

    @Test(arguments: [
        ("rediss://127.0.0.1:1", "none", "TLS"), ("redis+sentinel://127.0.0.1:1/main", "none", "Sentinel"),
        ("redis://127.0.0.1:1", "postgresql://u:sesame@127.0.0.1:1/d?sslmode=require", "TLS"),
        ("redis://127.0.0.1:1", "postgresql://127.0.0.1:1/d?host=/nowhere", "socket files"),
    ])
    func aServerThatCannotBeFollowedIsRefusedByName(redis: String, postgres: String, name: String) async throws {
        let error = try await #require(throws: RaceError.self) {
            try await RaceServers.with(testRedis: redis, testPostgres: postgres) { _ in }
        }
        #expect(error.description.contains(name) && !error.description.contains("sesame"))
    }
}
