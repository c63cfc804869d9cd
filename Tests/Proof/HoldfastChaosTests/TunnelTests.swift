import Foundation
import HoldfastCluster
import HoldfastProcess
import RedisFixture
import Testing

@testable import HoldfastChaos

/// The plain ports in front of a server that only its socket file protects.
@Suite(.timeLimit(.minutes(1))) struct TunnelTests {
    private func answers(_ url: String, as user: [String] = []) async throws -> Bool {
        var command = Command("/usr/bin/env", user + ["redis-cli", "-u", url, "PING"])
        command.output = .pipe
        command.error = .null
        let child = try await ChildProcess.start(command)
        let output = try #require(try await child.output?.readAll())
        _ = await child.wait()
        return output.starts(with: "PONG".utf8)
    }

    /// Gives `body` the server's own port, a tunnel to its socket file, and a proxy in front of that tunnel.
    private func withPorts(_ body: (_ direct: String, _ tunnels: [String]) async throws -> Void) async throws {
        try await RedisServer.with { server in
            try await Proxies.with(["unix://" + server.socketPath]) { tunnel in
                try await Proxies.with(tunnel.urls, forFaults: true) { front in
                    try await body("redis://127.0.0.1:\(server.port)", tunnel.urls + front.urls)
                }
            }
        }
    }

    /// The further proxies only add sockets, among which the check must find the right one.
    @Test func ourOwnUserGetsThroughAlsoOnAMachineWithManySockets() async throws {
        try await withPorts { direct, tunnels in
            try await Proxies.with(Array(repeating: direct, count: 40), forFaults: true) { _ async throws in
                for url in tunnels { #expect(try await answers(url)) }
            }
        }
    }

    @Test(.enabled(if: getuid() == 0, "only root can act as another user"))
    func anotherUserDoesNot() async throws {
        let stranger = TemporaryPostgres.asOrdinaryUser
        try await withPorts { direct, tunnels async throws in
            #expect(try await answers(direct, as: stranger))
            for url in tunnels { #expect(try await !answers(url, as: stranger)) }
        }
    }
}
