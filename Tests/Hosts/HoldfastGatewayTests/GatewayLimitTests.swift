import HoldfastAgents
import HoldfastHTTP
import HoldfastJobs
import HoldfastRuntime
import Synchronization
import TestTags
import Testing

@testable import HoldfastGateway

/// One client cannot take everything from the others.
@Suite(.serialized, .timeLimit(.minutes(2)), .lane(.slow)) struct GatewayLimitTests {
    /// - Returns: the reply to the message with this number.
    private func say(_ number: Int64, _ socket: SocketClient) async throws -> JSONValue? {
        try await socket.send(["command": "message", "id": .integer(number), "text": "a"])
        return try await socket.next { $0["id"]?.integer == number }
    }

    @Test func aConnectionAboveTheLimitWaitsForAPlace() async throws {
        var configuration = GatewayConfiguration()
        configuration.limits.connections = 1
        try await GatewayFixture.with { [configuration] fixture in
            try await AgentRuns(fixture.store).start("clerk", "Pay.", id: "r")
            try await fixture.serving(configuration) { (client) async throws in
                let isAnswered = Mutex(false)
                let (places, taken) = AsyncStream<Void>.makeStream()
                async let second: Void = { () async throws in
                    for await _ in places { break }
                    #expect(try await client.get("/health").status == 200)
                    isAnswered.withLock { $0 = true }
                }()
                try await SocketClient.with(client, "/v1/runs/r/socket") { (socket) async throws in
                    taken.yield()
                    // Time enough for an answer, if the server took the second connection.
                    for number in Int64(1)...300 {
                        _ = try await say(number, socket)
                    }
                    #expect(!isAnswered.withLock { $0 })
                }
                try await second
            }
        }
    }

    /// Serves one stream at a time, of a run with more events than the buffers of both ends hold.
    private func withLongRun(_ body: @escaping @Sendable (GatewayClient) async throws -> Void) async throws {
        var configuration = GatewayConfiguration()
        configuration.limits.slowestRead = .milliseconds(1)
        configuration.limits.streams = 1
        try await GatewayFixture.with { [configuration] fixture in
            let runs = AgentRuns(fixture.store)
            try await runs.start("clerk", "Pay.", id: "r")
            let text = String(repeating: "a", count: 900_000)
            for _ in 0..<25 { try await runs.say(text, to: "r") }
            try await fixture.serving(configuration, body)
        }
    }

    /// The place is free when the gateway has ended the stream or the socket that has it.
    private func waitForPlace(_ client: GatewayClient) async throws {
        while try await client.events("/v1/runs/r/events?after=25", { _ in false }) == 503 {}
    }

    @Test func aClientThatDoesNotReadLosesItsEvents() async throws {
        try await withLongRun { client in
            let isEnded = Mutex(false)
            _ = try? await client.events("/v1/runs/r/events") { _ in
                try await waitForPlace(client)
                isEnded.withLock { $0 = true }
                return false
            }
            #expect(isEnded.withLock { $0 })
        }
    }

    @Test func aClientThatDoesNotReadLosesItsSocket() async throws {
        try await withLongRun { client in
            try await SocketClient.with(client, "/v1/runs/r/socket") { _ in try await waitForPlace(client) }
        }
    }

    @Test func piecesOfAnAnswerDoNotPileUpForASlowClient() async throws {
        try await GatewayFixture.with { fixture in
            let feed = RunFeed(fixture.store, keys: .standard)
            let reader = feed.reader(of: "r", wantsText: true)
            let piece = String(repeating: "a", count: 1000)
            for _ in 0..<1000 { reader.add(piece) }
            let text = await reader.next()
            #expect((1...RunReader.mostText).contains(text.utf8.count))
            await feed.close()
        }
    }

    @Test func commandsAndWrongTokensCountAsRequests() async throws {
        let (secret, token) = try AccessToken.create("ann", [.read, .run])
        var configuration = GatewayConfiguration()
        configuration.tokens = AccessTokens([token])
        configuration.limits.requestsPerSecond = 0.001
        configuration.limits.burst = 4
        try await GatewayFixture.with { [configuration] fixture in
            try await AgentRuns(fixture.store).start("clerk", "Pay.", id: "r")
            try await fixture.serving(configuration) { (client) async throws in
                let ann = client.with("Authorization", "Bearer \(secret)")
                try await SocketClient.with(ann, "/v1/runs/r/socket") { (socket) async throws in
                    // The socket was the first request.
                    for number in Int64(2)...5 {
                        let reply = try await say(number, socket)
                        #expect(reply?["problem"]?["status"] == (number <= 4 ? nil : 429))
                    }
                }
                for guess in 1...5 {
                    let answer = try await client.post("/v1/session", ["token": .string("\(guess)")])
                    #expect(answer.status == (guess <= 4 ? 401 : 429))
                }
            }
        }
    }
}
