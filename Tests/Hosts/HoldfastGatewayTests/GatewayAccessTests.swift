import HoldfastAgents
import HoldfastGateway
import HoldfastHTTP
import Testing

/// Each rule refuses what it must, and lets the same request pass without its flaw.
@Suite(.serialized, .timeLimit(.minutes(2))) struct GatewayAccessTests {
    @Test func withoutTokensOnlyThisMachineIsServed() async throws {
        try await GatewayFixture.with { fixture in
            var open = GatewayConfiguration()
            open.host = "0.0.0.0"
            let error = await #expect(throws: GatewayError.self) { try await fixture.serving(open) { _ in } }
            #expect(error?.description.contains("holdfast serve token") == true)
            open.tokens = AccessTokens([])
            await #expect(throws: GatewayError.self) { try await fixture.serving(open) { _ in } }

            var configuration = GatewayConfiguration()
            configuration.limits.bodyBytes = 1000
            configuration.limits.headerBytes = 4000
            try await fixture.serving(configuration) { (client) async throws in
                #expect(try await client.get("/health").json == ["status": "ok"])
                // Host: a name that a strange page may have pointed to this machine.
                #expect(try await client.with("Host", "evil.example").get("/v1/runs").status == 421)
                #expect(try await client.with("Host", "localhost").get("/v1/runs").status == 200)
                // Origin: a page of another site.
                let run: JSONValue = ["agent": "clerk", "input": "go"]
                #expect(try await client.with("Origin", "http://evil.example").post("/v1/runs", run).status == 403)
                #expect(try await client.with("Origin", "null").post("/v1/runs", run).status == 403)
                #expect(try await client.with("Origin", client.url).post("/v1/runs", run).status == 201)
                // A form, which every page can send.
                #expect(try await client.with("Content-Type", "text/plain").post("/v1/runs", run).status == 415)
                // Sizes.
                let long = String(repeating: "a", count: 1000)
                #expect(try await client.post("/v1/runs", ["agent": "clerk", "input": .string(long)]).status == 413)
                #expect(try await client.post("/sign-in", .string(long)).status == 413)
                #expect(try await client.with("X-Long", long + long + long + long + long).get("/health").status == 400)
                #expect(try await client.with("X-Long", long).get("/health").status == 200)
            }
        }
    }

    @Test func withoutTokensOnlyTheHolderOfTheLinkIsServed() async throws {
        #expect(GatewayConfiguration().ownToken != GatewayConfiguration().ownToken)
        try await GatewayFixture.with { fixture in
            try await fixture.serving { (owner) async throws in
                let other = GatewayClient(url: owner.url, http: owner.http)
                for stranger in [other, other.with("Authorization", "Bearer wrong"), other.with("Cookie", "holdfast=")]
                {
                    #expect(try await stranger.get("/v1/runs").status == 401)
                    #expect(try await stranger.post("/v1/approvals/r:1:0", ["decision": "approve"]).status == 401)
                }
                #expect(try await other.get("/sign-in?token=wrong").status == 401)
                let welcome = try await other.get("/sign-in?token=\(GatewayClient.ownToken)")
                let cookie = try #require(welcome.headers["Set-Cookie"]?.split(separator: ";").first)
                #expect(welcome.headers["Location"] == "/")
                #expect(try await other.with("Cookie", String(cookie)).get("/v1/runs").status == 200)
            }
        }
    }

    @Test func mistakesAreExplained() async throws {
        try await GatewayFixture.with { fixture in
            try await fixture.serving { (client) async throws in
                let missing = try await client.get("/v1/nothing")
                #expect(missing.status == 404)
                #expect(missing.headers["Content-Type"] == "application/problem+json")
                let method = try await client.send(.delete, "/v1/runs")
                #expect(method.status == 405 && method.headers["Allow"] == "GET, POST")
                #expect(try await client.post("/v1/runs", ["agent": "clerk"]).status == 422)
                #expect(try await client.post("/v1/runs", ["agent": "a", "input": "b", "c": 1]).status == 422)
                let misspelled = try await client.post("/v1/jobs", ["function": "f", "argument": [1]])
                #expect(misspelled.text.contains("body.argument: is unknown; allowed: function,"))
                #expect(misspelled.text.contains("arguments, keywords"), "\(misspelled.text)")
                #expect(try await client.with("Content-Encoding", "gzip").post("/v1/jobs", [:]).status == 415)
                let large = HTTPRequest(
                    .post, client.url + "/v1/jobs", headers: client.with("Content-Type", "application/json").headers,
                    body: Array(#"{"function": "f", "arguments": [18446744073709551615]}"#.utf8))
                let rounded = try await client.http.send(large)
                #expect(rounded.status == 400 && rounded.text.contains("18446744073709551615 has more digits"))
                #expect(try await client.get("/v1/runs?limit=0").status == 400)
                #expect(try await client.get("/v1/runs?limit=%FF").status == 400)
                #expect(try await client.get("/v1/runs?unknown=1").status == 400)
                #expect(try await client.get("/v1/runs/none").status == 404)
                // What the client wrote comes back as JSON, and never as a page.
                let echo = try await client.get("/v1/runs/%3Cscript%3E%0D%0AX-Evil:%201")
                #expect(echo.status == 404 && echo.headers["X-Evil"] == nil)
                #expect(echo.headers["X-Content-Type-Options"] == "nosniff")
                let policy = echo.headers["Content-Security-Policy"] ?? ""
                #expect(policy.contains("default-src 'none'") && policy.contains("frame-ancestors 'none'"))
            }
        }
    }

    @Test func aTokenAllowsItsScopesUntilItIsRevoked() async throws {
        let (reader, readerToken) = try AccessToken.create("reader", [.read])
        let (runner, runnerToken) = try AccessToken.create("runner", [.run, .read])
        let (starter, starterToken) = try AccessToken.create("starter", [.run])
        let tokens = AccessTokens([readerToken, runnerToken, starterToken])
        var configuration = GatewayConfiguration()
        configuration.tokens = tokens
        try await GatewayFixture.with { [configuration] fixture in
            try await fixture.serving(configuration) { (client) async throws in
                let starting = client.with("Authorization", "Bearer \(starter)")
                let reading = client.with("Authorization", "Bearer \(reader)")
                let running = client.with("Authorization", "Bearer \(runner)")
                #expect(try await client.get("/health").status == 200)
                #expect(try await client.get("/v1/runs").status == 401)
                #expect(try await client.with("Authorization", "Bearer x").get("/v1/runs").status == 401)
                #expect(try await reading.get("/v1/runs").status == 200)
                let run: JSONValue = ["agent": "clerk", "input": "go", "id": "r"]
                #expect(try await reading.post("/v1/runs", run).status == 403)
                #expect(try await running.post("/v1/runs", run).status == 201)
                #expect(try await running.post("/v1/approvals/r:1:0", ["decision": "approve"]).status == 403)

                // Each token has its own idempotency keys.
                let job: JSONValue = ["function": "add"]
                #expect(try await running.with("Idempotency-Key", "k").post("/v1/jobs", job).status == 201)
                #expect(try await starting.with("Idempotency-Key", "k").post("/v1/jobs", job).status == 201)

                // A browser's session.
                #expect(try await client.post("/v1/session", ["token": "x"]).status == 401)
                let session = try await client.post("/v1/session", ["token": .string(reader)])
                let cookie = try #require(session.headers["Set-Cookie"]?.split(separator: ";").first)
                #expect(try await client.with("Cookie", String(cookie)).get("/v1/runs").status == 200)
                // Over HTTPS, which a proxy speaks, the browser must not send it without.
                #expect(session.headers["Set-Cookie"]?.contains("Secure") == false)
                let proxied = client.with("Origin", client.url.replacing("http:", with: "https:"))
                let secure = try await proxied.post("/v1/session", ["token": .string(reader)]).headers["Set-Cookie"]
                #expect(secure?.hasSuffix("; Secure") == true)
                let ended = try await client.send(.delete, "/v1/session").headers["Set-Cookie"]
                #expect(ended?.hasPrefix("holdfast=;") == true && ended?.contains("Max-Age=0") == true)

                // The stream ends although nothing happens in the run.
                await #expect(throws: HTTPError.self) {
                    _ = try await reading.events("/v1/runs/r/events") { event in
                        #expect(event.id == "1")
                        tokens.replace(with: [runnerToken])
                        return true
                    }
                }
                #expect(try await reading.get("/v1/runs").status == 401)
                #expect(try await running.get("/v1/runs").status == 200)
            }
        }
    }

    @Test func requestsAndStreamsAreLimited() async throws {
        let (secret, token) = try AccessToken.create("ann", [.read, .run])
        var configuration = GatewayConfiguration()
        configuration.tokens = AccessTokens([token])
        configuration.limits.requestsPerSecond = 0.001
        configuration.limits.burst = 4
        configuration.limits.streams = 1
        try await GatewayFixture.with { [configuration] fixture in
            try await fixture.serving(configuration) { (client) async throws in
                let ann = client.with("Authorization", "Bearer \(secret)")
                #expect(try await ann.post("/v1/runs", ["agent": "clerk", "input": "", "id": "r"]).status == 201)
                _ = try await ann.events("/v1/runs/r/events") { _ in
                    let second = try await ann.get("/v1/runs/r/events")
                    #expect(second.status == 503 && second.headers["Retry-After"] != nil)
                    return false
                }
                #expect(try await ann.get("/v1/runs").status == 200)
                let refused = try await ann.get("/v1/runs")
                #expect(refused.status == 429 && refused.headers["Retry-After"] != nil)
                // Those who guess tokens share one allowance.
                for guess in 0..<5 {
                    let answer = try await client.with("Authorization", "Bearer \(guess)").get("/v1/runs")
                    #expect(answer.status == (guess < 4 ? 401 : 429))
                }
                #expect(try await client.get("/health").status == 200)
            }
        }
    }
}
