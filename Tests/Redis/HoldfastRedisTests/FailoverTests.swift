import Foundation
import HoldfastProcess
import HoldfastRuntime
import Patience
import RedisFixture
import Testing

@testable import HoldfastRedis

/// Another server takes a primary's place, and the old one stays up as a replica.
@Suite(.serialized, .timeLimit(.minutes(1))) struct FailoverTests {
    /// An address that leads to one of two servers, as a name or a load balancer's address does: a link to a socket.
    private struct Address {
        let path: String

        func lead(to server: RedisServer) throws {
            let next = path + ".next"
            try FileManager.default.createSymbolicLink(atPath: next, withDestinationPath: server.socketPath)
            guard rename(next, path) == 0 else { throw FixtureError(description: "the link cannot be replaced") }
        }

        /// Of a client that may look again at any time.
        var configuration: RedisConfiguration {
            var configuration = RedisConfiguration(address: .unix(path: path)).patient
            configuration.firstBackoff = .milliseconds(1)
            configuration.maximumBackoff = .milliseconds(1)
            // The old primary takes seconds to become a replica that can confirm a write.
            configuration.replicas = 0
            return configuration
        }
    }

    private func ask(_ server: RedisServer, _ command: RedisCommand) async throws {
        try await withClient(server.configuration) { _ = try await $0.send(command) }
    }

    private func withServers(
        _ body: (Address, _ first: RedisServer, _ second: RedisServer) async throws -> Void
    ) async throws {
        try await RedisServer.with { first in
            try await RedisServer.with { second in
                let address = Address(path: first.directory + "/primary")
                try address.lead(to: first)
                try await body(address, first, second)
            }
        }
    }

    private func failOver(_ address: Address, from first: RedisServer, to second: RedisServer) async throws {
        try await ask(first, RedisCommand("REPLICAOF", "127.0.0.1", RedisArgument(second.port)))
        try address.lead(to: second)
    }

    @Test func writesReachTheNewPrimaryWithoutANewClient() async throws {
        try await withServers { address, first, second in
            try await withClient(address.configuration) { client in
                try await client.send(RedisCommand("SET", "k", "1"))
                let before = try client.serverInfo().runID
                try await failOver(address, from: first, to: second)
                var refusals = 0
                while (try? await client.send(RedisCommand("SET", "k", "2"))) == nil { refusals += 1 }
                #expect(refusals > 0, "the connection to the old primary still stood")
                #expect(try client.serverInfo().runID != before)
            }
        }
    }

    @Test func whoWaitsAtTheOldPrimaryAndWhoComesNextFindTheNewOne() async throws {
        try await withServers { address, first, second in
            try await withClient(address.configuration) { client in
                let run = { @Sendable in
                    try await client.withBlockingConnection { connection in
                        try await connection.send(.blpop(["queue"], timeout: .seconds(50)))
                    }
                }
                let waiting = Task { try await run() }
                let clients = RedisCommand("INFO", "clients")
                while try await client.send(clients).text?.contains("blocked_clients:1") != true {}
                try await failOver(address, from: first, to: second)
                let woken = await #expect(throws: RedisError.self) { try await waiting.value }
                #expect(woken?.serverPrefix == "UNBLOCKED")
                while (try? await client.send(RedisCommand("RPUSH", "queue", "job"))) == nil {}
                #expect(try await run().array?.last?.text == "job")
            }
        }
    }

    @Test func whatWasSentBeforeIsAnswered() async throws {
        try await withServers { address, first, second in
            try await withClient(address.configuration) { client in
                try await client.send(RedisCommand("SET", "k", "1"))
                try await failOver(address, from: first, to: second)
                // The old primary stands still until all three have been written.
                await first.signal(.stop)
                let written = client.writeCounters.commands
                async let answers = client.pipeline([
                    RedisCommand("SET", "k", "2"), RedisCommand("PING"), RedisCommand("PING"),
                ])
                while client.writeCounters.commands < written + 3 { await Task.yield() }
                await first.signal(.resume)
                let outcomes = try await answers
                #expect(throws: RedisError.self) { try outcomes[0].get() }
                #expect(try outcomes.dropFirst().allSatisfy { try $0.get().text == "PONG" })
            }
        }
    }

    @Test func subscribersFollowToTheNewPrimary() async throws {
        try await withServers { address, first, second in
            try await withClient(address.configuration) { client in
                let subscriber = client.subscriber()
                var events = subscriber.messages(on: "c").makeAsyncIterator()
                #expect(await events.next() == .subscribed)
                try await client.ready()
                try await failOver(address, from: first, to: second)
                while (try? await client.send(RedisCommand("SET", "k", "2"))) == nil {}
                #expect([await events.next(), await events.next()] == [.interrupted, .subscribed])
                #expect(try await client.send(RedisCommand("PUBLISH", "c", "a")).integer == 1)
                await subscriber.close()
            }
        }
    }

    @Test func aScriptThatTakesExpiredLeasesWaitsAfterAnOutage() async throws {
        try await RedisServer.with { server in
            var configuration = server.configuration
            (configuration.failoverTimeout, configuration.connectTimeout) = (.seconds(50), .seconds(50))
            let script = RedisScript(name: "take", "return redis.call('INCR', 'taken')")
            try await withClient(configuration) { client in
                #expect(try await client.run(script, arguments: [], afterOutage: .seconds(3600))?.integer == 1)
                try await server.restart()
                #expect(try await client.run(script, arguments: [], afterOutage: .seconds(3600)) == nil)
                #expect(try await client.run(script, arguments: [], afterOutage: .zero)?.integer == 1)
            }
        }
    }

    /// Some use a replica on purpose, and sometimes try to write.
    @Test func aServerThatIsAlwaysReadOnlyIsNotHammered() async throws {
        try await withServers { address, first, _ in
            try await ask(first, RedisCommand("REPLICAOF", "127.0.0.1", "0"))
            var configuration = address.configuration
            configuration.maximumBackoff = .seconds(3600)
            try await withClient(configuration) { client in
                func connections() async throws -> String? {
                    let text = try await client.send(RedisCommand("INFO", "stats")).text ?? ""
                    return ServerInfo.fields(of: text)["total_connections_received"]
                }
                let before = try await connections()
                for _ in 0..<100 {
                    let write = RedisCommand("DEL", "k")
                    let error = await #expect(throws: RedisError.self) { try await client.send(write) }
                    #expect(error?.serverPrefix == "READONLY")
                }
                #expect(try await connections() == before)
            }
        }
    }

    @Test(arguments: [
        ("READONLY You can't write against a read only replica.", true),
        ("LOADING Redis is loading the dataset in memory", true),
        ("ERR Error running script (call to f_1): @user_script:1: -READONLY You can't write", true),
        ("WRONGTYPE Operation against a key", false), ("NOSCRIPT No matching script", false), ("", false),
    ])
    func onlySomeErrorsTellOfAnotherServer(_ text: String, _ expected: Bool) {
        #expect(RedisError.isOfAnotherServer(text) == expected)
    }
}
