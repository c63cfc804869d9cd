import HoldfastRaces
import HoldfastRedis
import Testing

@Suite(.timeLimit(.minutes(3))) struct RaceSearchTests {
    @discardableResult
    private static func send(_ command: RedisCommand, to addresses: RaceAddresses) async throws -> RedisReply {
        let client = RedisClient(try RedisConfiguration(url: addresses.redis))
        let reply = try await client.send(command)
        await client.close()
        return reply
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
