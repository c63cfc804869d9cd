import HoldfastAgents
import HoldfastGateway
import HoldfastHTTP
import HoldfastLocks
import HoldfastRedis
import Testing

/// What the holder of a token has, when the token is revoked. Event streams and sockets are tested with their scopes.
@Suite(.serialized, .timeLimit(.minutes(1))) struct GatewayRevocationTests {
    private static func call(_ arguments: JSONValue) -> JSONValue {
        [
            "jsonrpc": "2.0", "id": 1, "method": "tools/call",
            "params": ["name": "acquire_lock", "arguments": arguments],
        ]
    }

    /// - Parameter body: Gets a client with a token, and a function that takes the scope `run` from it.
    private func serving(
        _ body:
            @escaping @Sendable (GatewayFixture, GatewayClient, _ revoke: @Sendable () throws -> Void) async throws
            -> Void
    ) async throws {
        let (secret, token) = try AccessToken.create("ann", [.read, .run])
        let tokens = AccessTokens([token])
        var configuration = GatewayConfiguration()
        configuration.tokens = tokens
        try await GatewayFixture.with { [configuration] fixture in
            try await fixture.serving(configuration) { client in
                try await body(fixture, client.with("Authorization", "Bearer \(secret)")) {
                    // Another token of the same name must not keep the session alive either.
                    tokens.replace(with: [try AccessToken.create("ann", [.read]).token])
                }
            }
        }
    }

    @Test func sessionsOfAgentHostsEndAndReleaseTheirLocks() async throws {
        try await serving { fixture, client, revoke in
            let hello: JSONValue = [
                "jsonrpc": "2.0", "id": 0, "method": "initialize", "params": ["protocolVersion": "2025-11-25"],
            ]
            let id = try #require(try await client.post("/mcp", hello).headers["Mcp-Session-Id"])
            let host = client.with("Mcp-Session-Id", id)
            let taken = try await host.post("/mcp", Self.call(["name": "shop"])).json
            #expect(taken["result"]?["structuredContent"]?["token"] != nil)
            await #expect(throws: LockError.self) { try await fixture.locks.acquire("shop") }
            // A call that waits for a lock of somebody else ends too, and does not get it later.
            let other = try await fixture.locks.acquire("till", ttl: .seconds(50))
            let rounds = fixture.locks.acquisitionRounds
            async let waiting = host.post("/mcp", Self.call(["name": "till", "wait_seconds": 50]))
            while fixture.locks.acquisitionRounds == rounds { await Task.yield() }
            try revoke()
            // The session would have renewed this lock for ten minutes.
            await fixture.locks.release(try await fixture.locks.acquire("shop", wait: .upTo(.seconds(30))))
            #expect(try await waiting.json["result"]?["isError"] != false)
            await fixture.locks.release(other)
            #expect(try await host.post("/mcp", Self.call(["name": "shop"])).status == 401)
        }
    }

    @Test func aRequestThatWaitsForNewsEndsWithoutThem() async throws {
        try await serving { fixture, client, revoke in
            try await AgentRuns(fixture.store).start("clerk", "go", id: "r")
            async let waiting = client.get("/v1/runs/r?wait=50")
            let listeners = RedisCommand("PUBSUB", "NUMSUB", "rq:hf:watch:r")
            while try await fixture.store.send(listeners).array?.last?.integer != 1 {}
            try revoke()
            let answer = try? await waiting
            #expect(answer == nil)
        }
    }

    @Test func aRequestThatWaitsForALockEndsWithoutIt() async throws {
        try await serving { fixture, client, revoke in
            // A grant that takes as long as its short lease is refused, so the client may have to wait for another.
            let held = try await client.post("/v1/locks/shop", ["ttlSeconds": 2, "waitSeconds": 50])
            #expect(held.status == 201)
            let other = try await fixture.locks.acquire("till", ttl: .seconds(50))
            let rounds = fixture.locks.acquisitionRounds
            async let waiting = client.post("/v1/locks/till", ["waitSeconds": 50])
            while fixture.locks.acquisitionRounds == rounds { await Task.yield() }
            try revoke()
            let answer = try? await waiting
            #expect(answer == nil)
            await fixture.locks.release(other)
            await fixture.locks.release(try await fixture.locks.acquire("till"))
            // A lock that was taken before runs out, because nobody can renew it.
            let handle = held.json["handle"]?.string ?? ""
            #expect(try await client.with("Lock-Handle", handle).send(.put, "/v1/locks/shop", [:]).status == 401)
            await fixture.locks.release(try await fixture.locks.acquire("shop", wait: .upTo(.seconds(30))))
        }
    }
}
