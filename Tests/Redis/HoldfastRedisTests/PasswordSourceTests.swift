import Foundation
import RedisFixture
import Synchronization
import TestWorld
import Testing

@testable import HoldfastRedis

@Suite(.timeLimit(.minutes(2))) struct PasswordSourceTests {
    private func configuration(_ server: RedisServer, _ source: RedisPasswordSource) -> RedisConfiguration {
        var configuration = server.configuration
        (configuration.passwordSource, configuration.connectTimeout) = (source, .seconds(60))
        return configuration
    }

    private func read(_ source: RedisPasswordSource) async -> Result<String, RedisError> {
        await withCheckedContinuation { continuation in source.password { continuation.resume(returning: $0) } }
    }

    @Test(arguments: [true, false]) func newConnectionsUseTheRotatedPassword(_ isFile: Bool) async throws {
        try await RedisServer.with(["--requirepass", "old"]) { server in
            let path = server.directory + "/password"
            try "old\n".write(toFile: path, atomically: true, encoding: .utf8)
            try await withClient(configuration(server, isFile ? .file(path) : .command("cat \(path)"))) { client in
                try await client.send(RedisCommand("CONFIG", "SET", "requirepass", "new one"))
                try "new one\r\n".write(toFile: path, atomically: true, encoding: .utf8)
                let lent = try await client.withBlockingConnection { try await $0.send(RedisCommand("PING")) }
                #expect(lent.text == "PONG")
                let before = try await client.send(RedisCommand("CLIENT", "ID")).integer
                _ = try? await client.send(RedisCommand("CLIENT", "KILL", "TYPE", "normal", "SKIPME", "no"))
                #expect(try await client.send(RedisCommand("CLIENT", "ID").idempotent).integer != before)
            }
        }
    }

    @Test func aNewConnectionReadsTheFileAndIsNeverRefused() async throws {
        try await RedisServer.with(["--requirepass", "old"]) { server in
            let path = server.directory + "/password"
            try "old".write(toFile: path, atomically: true, encoding: .utf8)
            try await withClient(configuration(server, .file(path, refreshInterval: .seconds(3600)))) { client in
                try await client.send(RedisCommand("CONFIG", "SET", "requirepass", "new"))
                try "new".write(toFile: path, atomically: true, encoding: .utf8)
                _ = try await client.withBlockingConnection { try await $0.send(RedisCommand("PING")) }
                #expect(try await client.send(RedisCommand("ACL", "LOG")).array?.isEmpty == true)
            }
        }
    }

    @Test func aMissingOrHalfWrittenFileIsNamedUntilItIsWhole() async throws {
        try await RedisServer.with(["--requirepass", "old"]) { server in
            let path = server.directory + "/password"
            try "old".write(toFile: path, atomically: true, encoding: .utf8)
            let failures = Log<String>()
            let client = RedisClient(
                configuration(server, .file(path)),
                observe: { if case .attemptFailed(let error, _) = $0 { failures.add(error.message) } })
            try await client.ready()
            try FileManager.default.removeItem(atPath: path)
            // The last password serves as long as the server takes it.
            let lent = try await client.withBlockingConnection { try await $0.send(RedisCommand("PING")) }
            #expect(lent.text == "PONG")
            try await client.send(RedisCommand("CONFIG", "SET", "requirepass", "s3cret-in-full"))
            _ = try? await client.send(RedisCommand("CLIENT", "KILL", "TYPE", "normal", "SKIPME", "no"))
            await failures.wait(for: { $0.contains("\(path) cannot be read") })
            try "".write(toFile: path, atomically: true, encoding: .utf8)
            await failures.wait(for: { $0.contains("\(path) is empty") })
            try "s3cret".write(toFile: path, atomically: true, encoding: .utf8)
            try await eventually { failures.all.last?.hasSuffix("which was read from \(path)") == true }
            try "s3cret-in-full".write(toFile: path, atomically: true, encoding: .utf8)
            #expect(try await client.send(RedisCommand("PING").idempotent).text == "PONG")
            #expect(!failures.all.joined().contains("s3cret"))
            await client.close()
        }
    }

    @Test func anOpenConnectionSendsTheNewTokenAndOutlastsAWrongOne() async throws {
        try await RedisServer.with(["--user", "app", "on", ">first", "~*", "+@all"]) { server in
            let token = Mutex("first")
            var configuration = configuration(
                server, RedisPasswordSource(refreshInterval: .seconds(1)) { token.withLock { $0 } })
            configuration.username = "app"
            try await withClient(configuration) { client in
                let before = try await client.send(RedisCommand("CLIENT", "ID")).integer
                token.withLock { $0 = "unknown to the server" }
                try await eventually { try await client.send(RedisCommand("ACL", "LOG")).array?.isEmpty == false }
                #expect(try await client.send(RedisCommand("CLIENT", "ID")).integer == before)
                #expect(try await client.send(RedisCommand("ACL", "WHOAMI")).text == "app")
            }
        }
    }

    @Test func connectionsShareOneRead() async throws {
        try await RedisServer.with(["--requirepass", "secret"]) { server in
            let reads = Mutex(0)
            let source = RedisPasswordSource(refreshInterval: .seconds(3600)) {
                reads.withLock { $0 += 1 }
                return "secret"
            }
            let clients = (0..<5).map { _ in RedisClient(configuration(server, source)) }
            for client in clients {
                try await client.ready()
                await client.close()
            }
            #expect(reads.withLock { $0 } == 1)
            var printed = ""
            dump(source, to: &printed)
            #expect(!printed.contains("secret"))
        }
    }

    @Test func failuresNameTheirCauseAndNoSecret() async throws {
        let cases: [(RedisPasswordSource, String)] = [
            (.command("echo s3cret; echo s3cret >&2; exit 3"), "exit status 3"), (.command("echo # s3cret"), "empty"),
            (.command("yes s3cret"), "more than"), (.command("printf 's3cret\\377'"), "not a text"),
            (.file("/no/such/password"), "/no/such/password cannot be read"),
            (RedisPasswordSource { throw FixtureError(description: "s3cret") }, "FixtureError"),
        ]
        for (source, cause) in cases {
            let result = await read(source)
            let error = #expect(throws: RedisError.self) { try result.get() }
            #expect(error?.message.contains(cause) == true && error?.message.contains("s3cret") == false, "\(result)")
        }
    }
}
