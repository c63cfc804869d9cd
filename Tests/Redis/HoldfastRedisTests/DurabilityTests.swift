import Foundation
import HoldfastProcess
import RedisFixture
import TestWorld
import Testing

@testable import HoldfastRedis

/// A server that could lose an acknowledged write gets none, and the refusal leads the way out.
@Suite(.timeLimit(.minutes(2))) struct DurabilityTests {
    private static let safe = ["--appendonly", "yes", "--appendfsync", "always"]
    private static let evicting = ["--maxmemory", "64mb", "--maxmemory-policy", "volatile-lru"]
    private let script = RedisScript(name: "count", "return redis.call('INCR', KEYS[1])").durable

    private func url(_ server: RedisServer, _ options: String = "") -> String {
        "redis://127.0.0.1:\(server.port)?socket_connect_timeout=60&socket_timeout=60" + options
    }

    private func refusal(_ client: RedisClient) async throws -> String {
        let error = try #require(await #expect(throws: RedisError.self) { try await client.run(script, keys: ["n"]) })
        #expect(error.code == .handshakeRefused && error.outcome == .notSent)
        return error.message
    }

    private func paste(_ refusal: String) async throws {
        var shell = Command("sh", ["-c", String(refusal.split(separator: "`")[1])])
        shell.output = .null
        #expect(try await ChildProcess.start(shell).wait().isSuccess)
    }

    private static let risks: [([String], String)] = [
        ([], "crash=accept"), (["--appendonly", "yes"], "power_failure=accept"),
        (safe(but: "--no-appendfsync-on-rewrite", "yes"), "power_failure=accept"),
        (safe + evicting, "eviction=accept"), (evicting, "crash=accept&eviction=accept"),
        (safe(but: "--rename-command", "CONFIG", ""), "power_failure=accept"),
        (safe(but: "--rename-command", "INFO", ""), "eviction=accept&replicas=0"),
    ]

    private static func safe(but settings: String...) -> [String] { safe + settings }

    @Test(arguments: risks)
    func theURLOfTheRefusalAcceptsJustItsRisks(_ settings: [String], _ options: String) async throws {
        try await RedisServer.with(settings) { server in
            let message = try await withClient(try RedisConfiguration(url: url(server))) { client in
                let message = try await refusal(client)
                #expect(try await client.send(RedisCommand("GET", "n")) == .null)
                return message
            }
            #expect(message.hasSuffix("'\(url(server, "&" + options))'"))
            let problems = await StoreDiagnosis.examine(try RedisConfiguration(url: url(server))).problems
            #expect(problems.map { "\($0.isError) \($0.what): \($0.remedy)" } == ["true \(message)"])
            let accepting = try RedisConfiguration(url: url(server, "&" + options))
            #expect(try await withClient(accepting) { try await $0.run(script, keys: ["n"]) }.integer == 1)
            #expect(await StoreDiagnosis.examine(accepting).problems == [])
        }
    }

    @Test(arguments: ["&power_failure=accept", "&eviction=accept", "&replicas=0"])
    func anotherRiskDoesNotCoverACrash(_ options: String) async throws {
        try await RedisServer.with { server in
            let message = try await withClient(try RedisConfiguration(url: url(server, options)), refusal)
            #expect(message.contains("no append-only file"))
        }
    }

    @Test func theCommandsOfTheRefusalRepairTheServerUntilItRestartsWithoutThem() async throws {
        try await RedisServer.with(Self.evicting) { server in
            try await withClient(try RedisConfiguration(url: url(server))) { client in
                try await paste(try await refusal(client))
                #expect(try await client.run(script, keys: ["n"]).integer == 1)
                try await server.restart()
                try await client.send(RedisCommand("PING").idempotent)
                #expect(try await refusal(client).contains("no append-only file"))
            }
        }
    }

    @Test(arguments: [true, false]) func aRepairLastsThroughARestart(hasFile: Bool) throws {
        let info = [
            "aof_enabled": "0", "maxmemory": "0", "maxmemory_policy": "noeviction", "role": "master",
            "config_file": hasFile ? "/etc/redis.conf" : "",
        ]
        let store = try RedisConfiguration(url: "redis://a")
        let promise = StorePromise(
            StoreSettings(info: info, replies: [nil, .integer(0)]), store, isReplicatedShard: false)
        let remedy = try #require(promise.refusal(of: store)).remedy
        #expect(remedy.contains("done && redis-cli -h a -p 6379 CONFIG REWRITE") == hasFile)
        #expect(remedy.contains("add `--appendonly yes --appendfsync always` to the command") != hasFile)
    }

    @Test func noWriteIsAcknowledgedBeforeTheFirstFileExists() async throws {
        try await RedisServer.with(["--appendfsync", "always", "--rdb-key-save-delay", "1000000"]) { server in
            try await withClient(try RedisConfiguration(url: url(server))) { client in
                try await client.send(RedisCommand("SET", "earlier", "1"))
                try await client.send(RedisCommand("CONFIG", "SET", "appendonly", "yes"))
                try await eventually { (try? await client.run(script, keys: ["n"])) != nil }
                let info = try await client.send(RedisCommand("INFO", "persistence")).text ?? ""
                #expect(info.contains("aof_rewrite_in_progress:0"))
            }
        }
    }

    @Test func aSafeServerIsAskedAgainOnlyAfterSomeTime() async throws {
        try await RedisServer.with(Self.safe) { server in
            let clock = ManualClock()
            try await withClient(try RedisConfiguration(url: url(server)), scripts: [script], runtime: clock) {
                client in
                try await client.send(RedisCommand("CONFIG", "RESETSTAT"))
                for _ in 0..<20 { try await client.run(script, keys: ["n"]) }
                let counts = try await client.send(RedisCommand("INFO", "commandstats")).text ?? ""
                #expect(!counts.contains("cmdstat_info") && !counts.contains("cmdstat_config|get"))
                try await client.send(RedisCommand("CONFIG", "SET", "appendfsync", "no"))
                clock.advance(by: .seconds(10))
                #expect(try await refusal(client).contains("appendfsync no"))
            }
        }
    }

    @Test(arguments: [
        ("redis://ann:s3cret@a/1", "redis://ann:PASSWORD@a/1?x"), ("redis://s3cret@a", "redis://PASSWORD@a?x"),
        ("redis://:s3@cret@a?db=1", "redis://:PASSWORD@a?db=1&x"),
        ("unix:///a?password=s3cret&db=1", "unix:///a?password=PASSWORD&db=1&x"),
        ("redis+sentinel://a,b/m?sentinel_password=s3cret", "redis+sentinel://a,b/m?sentinel_password=PASSWORD&x"),
    ])
    func theURLOfARefusalHasNoPassword(_ url: String, _ shown: String) throws {
        #expect(try RedisConfiguration(url: url).shownURL(adding: ["x"]) == shown)
    }

    @Test func aRewriteRemovesDeletedDataFromThePrimaryAndItsReplica() async throws {
        func files(_ server: RedisServer) throws -> Data {
            let names = try FileManager.default.subpathsOfDirectory(atPath: server.directory)
            return names.filter { $0.contains("appendonly") }.reduce(Data()) {
                $0 + (FileManager.default.contents(atPath: "\(server.directory)/\($1)") ?? Data())
            }
        }
        let secret = Data("ann@example.com".utf8)
        try await RedisServer.withReplica(Self.safe) { primary, replica in
            try await withClient(primary.configuration) { client in
                try await client.send(RedisCommand("SET", "customer", "ann@example.com"))
                try await client.send(RedisCommand("DEL", "customer"))
                #expect(try files(primary).range(of: secret) != nil)
                #expect(try await client.rewriteAppendOnlyFiles() == [:])
            }
            // The servers unlink their old files in the background.
            try await eventually { try [primary, replica].allSatisfy { try files($0).range(of: secret) == nil } }
        }
    }

    @Test func aServerThatForbidsTheRewriteIsNamed() async throws {
        try await RedisServer.with(Self.safe + ["--rename-command", "BGREWRITEAOF", ""]) { server in
            let left = try await withClient(server.configuration) { try await $0.rewriteAppendOnlyFiles() }
            #expect(left[server.address.description]?.contains("BGREWRITEAOF") == true)
        }
    }
}
