import Foundation
import HoldfastRedis
import HoldfastRedisTLS
import RedisFixture
import TestWorld
import Testing

/// An operator replaces the TLS files under a running client.
@Suite(.timeLimit(.minutes(2))) struct CertificateRotationTests {
    /// A server that wants a client's certificate, and a connected client whose files are in the server's directory.
    private struct Scene {
        let server: RedisServer
        let client: RedisClient
        /// Why attempts to connect have failed.
        let failures: Log<String>

        static func with(_ body: (Scene) async throws -> Void) async throws {
            let directory = try TemporaryDirectory().path
            try await Certificates.make(in: directory)
            let arguments = Certificates.redisArguments(clients: true, in: directory)
            try await RedisServer.with(tls: true, in: directory, arguments) { server in
                let tls = RedisTLS(
                    trust: .authorities(file: directory + "/ca.pem"),
                    identity: .init(certificateFile: directory + "/client.pem", keyFile: directory + "/client.key"))
                var configuration = server.configuration
                configuration.secure = true
                let failures = Log<String>()
                let client = RedisClient(
                    configuration, transport: try NIOTransport(tls),
                    observe: { if case .attemptFailed(let error, _) = $0 { failures.add(error.message) } })
                try await client.ready()
                try await body(Scene(server: server, client: client, failures: failures))
                await client.close()
            }
        }

        func file(_ name: String) -> URL { URL(filePath: server.directory + "/" + name) }

        /// The command ends its own connection, so its answer may be lost.
        func disconnect() async {
            _ = try? await client.send(RedisCommand("CLIENT", "KILL", "TYPE", "normal", "SKIPME", "no"))
        }

        func expectAnswer() async throws {
            #expect(try await client.send(RedisCommand("PING").idempotent).text == "PONG")
        }
    }

    @Test func allThreeFilesAreReadAgain() async throws {
        try await Scene.with { scene in
            // This also makes a new authority, so neither side accepts anything of the old files.
            await scene.server.kill()
            try await Certificates.make(in: scene.server.directory)
            try await scene.server.start()
            try await scene.expectAnswer()
            let lent = try await scene.client.withBlockingConnection { try await $0.send(RedisCommand("PING")) }
            #expect(lent.text == "PONG")
        }
    }

    @Test(arguments: ["ca.pem", "client.pem", "client.key"])
    func anUnusableFileIsNamedUntilItIsWhole(_ name: String) async throws {
        try await Scene.with { scene in
            let file = scene.file(name)
            let whole = try Data(contentsOf: file)
            try FileManager.default.removeItem(at: file)
            await scene.disconnect()
            try await scene.expectAnswer()
            try Data().write(to: file)
            await scene.disconnect()
            await scene.failures.wait(for: { $0.contains(file.path) && $0.contains("it is empty") })
            try whole.prefix(whole.count / 2).write(to: file)
            await scene.failures.wait(for: { $0.contains(file.path) && $0.contains("must be complete") })
            try whole.write(to: file)
            try await scene.expectAnswer()
        }
    }

    @Test func aCertificateMayBeReplacedBeforeItsKey() async throws {
        try await Scene.with { scene in
            let key = scene.file("client.key")
            try Data(contentsOf: scene.file("named.pem")).write(to: scene.file("client.pem"))
            await scene.disconnect()
            await scene.failures.wait(for: { $0.contains("does not match") && $0.contains(key.path) })
            try Data(contentsOf: scene.file("named.key")).write(to: key)
            try await scene.expectAnswer()
        }
    }
}
