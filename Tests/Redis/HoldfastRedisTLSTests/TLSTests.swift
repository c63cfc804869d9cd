import Foundation
import HoldfastRedis
import HoldfastRedisTLS
import RedisFixture
import TestWorld
import Testing

@Suite(.timeLimit(.minutes(2))) struct TLSTests {
    private func certificates() async throws -> String {
        let directory = try TemporaryDirectory().path
        try await Certificates.make(in: directory)
        return directory
    }

    private func withServer(
        certificate: String = "server", clients: Bool = false, _ body: (RedisServer, String) async throws -> Void
    ) async throws {
        let directory = try await certificates()
        let arguments = Certificates.redisArguments(certificate, clients: clients, in: directory)
        try await RedisServer.with(tls: true, in: directory, arguments) { try await body($0, directory) }
    }

    /// The first event of a client: nil when it connected, otherwise why not.
    private func outcome(
        _ server: RedisServer, host: String = "localhost", _ tls: RedisTLS, within timeout: Duration = .seconds(60)
    ) async throws -> RedisError? {
        var configuration = server.configuration
        configuration.connectTimeout = timeout
        configuration.address = .tcp(host: host, port: server.port)
        configuration.secure = true
        let events = AsyncStream.makeStream(of: ConnectionEvent.self)
        let client = RedisClient(
            configuration, transport: try NIOTransport(tls), observe: { _ = events.continuation.yield($0) })
        var found: RedisError?
        loop: for await event in events.stream {
            switch event {
            case .connected:
                #expect(try await client.send(RedisCommand("PING")).text == "PONG")
                break loop
            case .attemptFailed(let error, _), .disconnected(let error):
                found = error
                break loop
            }
        }
        await client.close()
        return found
    }

    private func expectAccepted(_ error: RedisError?) { #expect(error == nil) }

    @Test func aTrustedServerWithTheRightNameIsAccepted() async throws {
        try await withServer { server, directory in
            let tls = RedisTLS(trust: .authorities(file: directory + "/ca.pem"))
            expectAccepted(try await outcome(server, tls))
            expectAccepted(try await outcome(server, host: "127.0.0.1", tls))
        }
    }

    @Test func anUnknownAuthorityIsRefusedByDefault() async throws {
        try await withServer { server, directory in
            for trust in [RedisTLS.Trust.system, .authorities(file: directory + "/stranger.pem")] {
                let error = try await outcome(server, RedisTLS(trust: trust))
                #expect(error?.code == .unreachable)
                #expect(error?.message.hasPrefix("the server's certificate is not trusted: ") == true)
            }
        }
    }

    @Test func anotherNameIsRefusedUnlessItIsExpected() async throws {
        try await withServer(certificate: "elsewhere") { server, directory in
            var tls = RedisTLS(trust: .authorities(file: directory + "/ca.pem"))
            for host in ["localhost", "127.0.0.1"] {
                let error = try await outcome(server, host: host, tls)
                #expect(error?.message.contains("does not name this host") == true, "\(String(describing: error))")
            }
            tls.serverName = "elsewhere.example"
            expectAccepted(try await outcome(server, tls))
        }
    }

    @Test func trustingAnybodyMustBeAskedFor() async throws {
        try await withServer(certificate: "elsewhere") { server, _ in
            expectAccepted(try await outcome(server, RedisTLS(trust: .dangerouslyTrustAnyServer)))
        }
    }

    @Test func aServerMayWantACertificate() async throws {
        try await withServer(clients: true) { server, directory in
            var tls = RedisTLS(trust: .authorities(file: directory + "/ca.pem"))
            let error = try await outcome(server, tls)
            #expect(
                error?.message.contains("certificate from this client") == true, "\(String(describing: error))")
            tls.identity = .init(certificateFile: directory + "/client.pem", keyFile: directory + "/client.key")
            expectAccepted(try await outcome(server, tls))
        }
    }

    @Test func aServerWithoutTLSIsNamedAsSuch() async throws {
        try await RedisServer.with { server in
            // The server may wait for the end of a line, until the handshake's time is over.
            let error = try await outcome(server, RedisTLS(trust: .dangerouslyTrustAnyServer), within: .seconds(10))
            #expect(error?.code == .unreachable)
            #expect(error?.message.contains("TLS") == true, "\(String(describing: error))")
        }
    }

    /// Notepad adds a byte-order mark, PowerShell writes UTF-16, and Windows exports DER.
    @Test func filesAreReadAsPeopleSaveThem() async throws {
        try await withServer { server, directory in
            let pem = try String(contentsOfFile: directory + "/ca.pem", encoding: .utf8)
            let code = pem.split(separator: "\n").filter { !$0.hasPrefix("-----") }.joined()
            let lines = "\u{FEFF}" + pem.replacing("\n", with: "\r\n")
            let saved = [Data(lines.utf8), lines.data(using: .utf16LittleEndian), Data(base64Encoded: code)]
            for data in saved {
                let file = directory + "/saved"
                try #require(data).write(to: URL(filePath: file))
                expectAccepted(try await outcome(server, RedisTLS(trust: .authorities(file: file))))
            }
        }
    }

    @Test func unusableFilesAreNamed() async throws {
        let directory = try await certificates()
        defer { try? FileManager.default.removeItem(atPath: directory) }
        let missing = #expect(throws: RedisError.self) {
            try RedisTLS(trust: .authorities(file: "/nonexistent.pem")).makeProvider()
        }
        #expect(missing?.code == .invalidConfiguration && missing?.message.contains("/nonexistent.pem") == true)
        let mixed = RedisTLS.Identity(certificateFile: directory + "/client.pem", keyFile: directory + "/server.key")
        let error = #expect(throws: RedisError.self) { try RedisTLS(identity: mixed).makeProvider() }
        #expect(
            error?.message.contains("does not match the certificate") == true,
            "\(String(describing: error))")
    }

    @Test(
        arguments: [["ed25519"], ["ec", "-pkeyopt", "ec_paramgen_curve:secp521r1"], ["rsa:2048"]],
        ["TLSv1.2", "TLSv1.3"])
    func serversHaveKeysOfManyKinds(_ kind: [String], _ version: String) async throws {
        let directory = try TemporaryDirectory().path
        try await Certificates.make(in: directory, kind: kind)
        let arguments = Certificates.redisArguments(in: directory) + ["--tls-protocols", version]
        try await RedisServer.with(tls: true, in: directory, arguments) { server in
            let failure = try await outcome(server, RedisTLS(trust: .authorities(file: directory + "/ca.pem")))
            #expect(failure == nil)
        }
    }
}
