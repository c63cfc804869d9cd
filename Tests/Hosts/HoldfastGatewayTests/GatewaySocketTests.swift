import HoldfastAgents
import HoldfastHTTP
import NIOCore
import Testing

@testable import HoldfastGateway

/// A run's events over WebSocket, and commands back.
@Suite(.serialized, .timeLimit(.minutes(2))) struct GatewaySocketTests {
    @Test func aTextThatIsNotUTF8ClosesTheSocket() async throws {
        try await GatewayFixture.with { fixture in
            let runs = AgentRuns(fixture.store)
            try await runs.start("clerk", "Pay.", id: "r")
            try await fixture.serving { client in
                try await SocketClient.with(client, "/v1/runs/r/socket") { (socket) async throws in
                    try await socket.send(text: Array(#"{"command":"message","text":"caf"#.utf8) + [0xE9, 0x22, 0x7D])
                    #expect(try await socket.next { $0["event"] == "reply" } == nil)
                }
            }
            #expect(try await runs.entries(of: "r").count == 1)
        }
    }

    @Test func aPersonWatchesApprovesAndSeesTheEnd() async throws {
        try await GatewayFixture.with { fixture in
            try await fixture.working(try .clerk()) {
                try await fixture.serving { (client) async throws in
                    try await AgentRuns(fixture.store).start("clerk", "Pay.", id: "a/b")
                    try await SocketClient.with(client, "/v1/runs/a%2Fb/socket") { (socket) async throws in
                        #expect(try await socket.next()?["event"] == "created")
                        let asked = try #require(try await socket.next { $0["event"] == "asked" })
                        #expect(asked["tool"] == "pay")

                        try await socket.send(["command": "fly", "id": 1])
                        let unknown = try await socket.next { $0["id"] == 1 }
                        #expect(unknown?["done"] == false && unknown?["problem"]?["status"] == 400)
                        try await socket.send(["command": "approve", "id": 2, "approval": "a/b:9:9"])
                        #expect(try await socket.next { $0["id"] == 2 }?["problem"]?["status"] == 404)
                        try await socket.send(["command": "message", "id": 3, "text": "Now."])
                        #expect(try await socket.next { $0["id"] == 3 }?["done"] == true)
                        try await socket.send([
                            "command": "approve", "id": 4, "approval": "a/b:1:0", "arguments": ["cents": 4],
                        ])
                        // The answer and the entries that follow it may come in any order.
                        var (isDone, isPaid) = (false, false)
                        while let json = try await socket.next() {
                            if json["id"] == 4 { isDone = json["done"] == true }
                            if json["result"] == ["cents": 4] { isPaid = true }
                        }
                        #expect(isDone && isPaid, "the server closes the socket after the end of the run")
                    }
                    let numbers = try await AgentRuns(fixture.store).entries(of: "a/b").count
                    // A client that continues gets only what is new.
                    try await SocketClient.with(client, "/v1/runs/a%2Fb/socket?after=\(numbers - 1)") {
                        (socket) async throws in
                        #expect(try await socket.next()?["event"] == "finished")
                        #expect(try await socket.next() == nil)
                    }
                }
            }
        }
    }

    @Test func aCommandKeepsTheDigitsOfItsNumbers() {
        let command = #"{"command": "approve", "approval": "a:1:0", "arguments": {"id": 18446744073709551615}}"#
        let refusal = #expect(throws: Refusal.self) { try SocketCommand.read(command) }
        #expect(refusal?.detail.contains("18446744073709551615 has more digits") == true)
        #expect(throws: Never.self) { try SocketCommand.read(command.replacing("615", with: "")) }
    }

    @Test func aSocketIsRefusedLikeEveryRequest() async throws {
        let (reader, readerToken) = try AccessToken.create("reader", [.read])
        let (runner, runnerToken) = try AccessToken.create("runner", [.run])
        let tokens = AccessTokens([readerToken, runnerToken])
        var configuration = GatewayConfiguration()
        configuration.tokens = tokens
        configuration.limits.streams = 1
        try await GatewayFixture.with { [configuration] fixture in
            try await AgentRuns(fixture.store).start("clerk", "Pay.", id: "r")
            try await fixture.serving(configuration) { (client) async throws in
                let path = "/v1/runs/r/socket"
                // What a client that wants a socket sends.
                func status(_ client: GatewayClient, _ path: String) async throws -> Int {
                    try await client.with("Connection", "upgrade").with("Upgrade", "websocket")
                        .with("Sec-WebSocket-Key", "dGhlIHNhbXBsZSBub25jZQ==").with("Sec-WebSocket-Version", "13")
                        .get(path).status
                }
                let reading = client.with("Authorization", "Bearer \(reader)")
                #expect(try await status(client, path) == 401)
                #expect(try await status(client.with("Authorization", "Bearer \(runner)"), path) == 403)
                #expect(try await status(reading.with("Origin", "http://evil.example"), path) == 403)
                #expect(try await status(reading.with("Host", "evil.example"), path) == 421)
                #expect(try await status(reading, "/v1/runs/none/socket") == 404)
                #expect(try await reading.get(path).status == 426)

                try await SocketClient.with(reading, path) { (socket) async throws in
                    #expect(try await socket.next()?["event"] == "created")
                    #expect(try await status(reading, path) == 503, "there is one place")
                    try await socket.send(["command": "cancel", "id": "c"])
                    #expect(try await socket.next()?["problem"]?["status"] == 403)
                    tokens.replace(with: [runnerToken])
                    // The connection ends without the end of the protocol.
                    await #expect(throws: (any Error).self) { while try await socket.next() != nil {} }
                }
                #expect(try await AgentRuns(fixture.store).info("r")?.status == .queued)
            }
        }
    }

    @Test func aCommandIsNotLongerThanABody() async throws {
        var configuration = GatewayConfiguration()
        configuration.limits.bodyBytes = 10_000
        try await GatewayFixture.with { [configuration] fixture in
            try await AgentRuns(fixture.store).start("clerk", "Pay.", id: "r")
            try await fixture.serving(configuration) { (client) async throws in
                // In one frame or in several.
                for (length, piece, isTaken) in [
                    (9000, Int.max, true), (10_000, .max, false), (9000, 5000, true), (10_000, 5000, false),
                ] {
                    try await SocketClient.with(client, "/v1/runs/r/socket") { (socket) async throws in
                        let text = JSONValue.string(String(repeating: "a", count: length))
                        try await socket.send(["command": "message", "id": 1, "text": text], inPiecesOf: piece)
                        let reply = try? await socket.next { $0["id"] == 1 }
                        #expect((reply?["done"] == true) == isTaken)
                    }
                }
            }
        }
    }
}
