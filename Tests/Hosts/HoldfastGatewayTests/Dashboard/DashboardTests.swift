import TestWorld
import HoldfastAgents
import HoldfastGateway
import HoldfastHTTP
import HoldfastJobs
import Testing

/// The pages as a browser gets them.
@Suite(.serialized, .timeLimit(.minutes(2))) struct DashboardTests {

    @Test func everyPageIsServedUnderAStrictPolicy() async throws {
        try await GatewayFixture.with { fixture in
            try await fixture.serving { client in
                let browser = client.with("Accept", "text/html")
                for path in ["/", "/runs", "/costs", "/jobs", "/locks", "/queues/default"] {
                    let page = try await browser.get(path)
                    let text = String(decoding: page.body, as: UTF8.self)
                    #expect(page.status == 200 && text.contains("<h1"), "\(path)")
                    let policy = page.headers["Content-Security-Policy"]?.split(separator: "; ") ?? []
                    for rule in [
                        "default-src 'none'", "script-src 'self'", "form-action 'self'", "base-uri 'none'",
                        "frame-ancestors 'none'",
                    ] {
                        #expect(policy.contains(Substring(rule)), "\(path)")
                    }
                    #expect(!text.contains("style=") && !text.contains("onclick"))
                    #expect(text.ranges(of: "<script").count == 1)
                }
                #expect(
                    try await browser.get("/dashboard.js").headers["Content-Type"]?.hasPrefix("text/javascript") == true
                )
                let missing = try await browser.get("/runs/%3Cb%3E")
                #expect(missing.status == 404)
                #expect(!String(decoding: missing.body, as: UTF8.self).contains("<b>"))
            }
        }
    }

    @Test func aPersonApprovesACallWithAForm() async throws {
        try await GatewayFixture.with { fixture in
            let runs = AgentRuns(fixture.store)
            try await fixture.working(try .clerk()) {
                try await fixture.serving { client in
                    try await runs.start("clerk", "Pay <i>5</i> cents.", id: "order/7")
                    try await runs.follow("order/7") { if case .asked = $0.event { false } else { true } }
                    let page = String(decoding: try await client.get("/").body, as: UTF8.self)
                    #expect(page.contains("1 call waits for your decision"))
                    #expect(page.contains("Pay &lt;i&gt;5&lt;/i&gt; cents.") && !page.contains("<i>"))

                    let path = "/approvals/order%2F7%3A1%3A0"
                    let stranger = client.with("Origin", "http://evil.example")
                    #expect(try await stranger.form(path, "decision=deny").status == 403)
                    let asked = try #require(page.firstMatch(of: /name="asked" value="([^"]+)"/)?.output.1)
                    let own = client.with("Origin", client.url)
                    let stale = asked.replacing("20", with: "19", maxReplacements: 1)
                    #expect(try await own.form(path, "decision=deny&asked=\(stale)").status == 409)
                    let answer = try await own.form(
                        path,
                        "decision=approve&original=%7B%22cents%22%3A5%7D&arguments=%7B%22cents%22%3A4%7D&asked=\(asked)"
                    )
                    #expect(answer.status == 303)
                    let receipt = try await client.get(try #require(answer.headers["Location"])).text
                    #expect(receipt.contains("Approved with other arguments") && !receipt.contains("<form"))

                    #expect(try await runs.wait(for: "order/7", patience: .seconds(30)).status == .completed)
                    let run = String(decoding: try await client.get("/runs/order%2F7").body, as: UTF8.self)
                    #expect(run.contains("changed and approved by local") && run.contains("&lt;b&gt;Paid&lt;/b&gt;"))
                }
            }
        }
    }

    @Test func aBrowserSignsInWithAToken() async throws {
        try await GatewayFixture.with { fixture in
            let (secret, token) = try AccessToken.create("anna", [.read])
            var configuration = GatewayConfiguration()
            configuration.tokens = AccessTokens([token])
            try await fixture.serving(configuration) { client in
                let browser = client.with("Accept", "text/html")
                let refused = try await browser.get("/runs?show=active")
                #expect(refused.status == 401)
                #expect(String(decoding: refused.body, as: UTF8.self).contains("value=\"/runs?show=active\""))
                #expect(try await browser.form("/sign-in", "token=wrong").status == 401)
                let begun = try await browser.form("/sign-in", "token=\(secret)&next=//evil.example")
                #expect(begun.status == 303 && begun.headers["Location"] == "/")
                let other = try await browser.form("/sign-in", "token=\(secret)&next=/%5Cevil.example")
                #expect(other.headers["Location"] == "/", "browsers take a backslash for a slash")
                let divided = try await browser.form("/sign-in", "token=\(secret)&next=/%0D%0AX-Evil:%201")
                #expect(divided.headers["Location"] == "/" && divided.headers["X-Evil"] == nil)
                let cookie = try #require(begun.headers["Set-Cookie"]?.split(separator: ";").first.map(String.init))
                let member = browser.with("Cookie", cookie)
                #expect(try await member.get("/runs").status == 200)
                #expect(try await member.form("/runs/x/cancel", "").status == 403)
            }
        }
    }

    @Test func aSampleOfFailuresSaysSoAndRequeuesAllOfAReason() async throws {
        try await GatewayFixture.with { fixture in
            let queue = try Queue("default", client: fixture.store)
            try await queue.enqueue([NewJob("add", "x")] + (0..<1100).map { try NewJob("missing", $0) })
            try await fixture.working(try .clerk()) { try await eventually { try await queue.counts().failed == 1101 } }
            try await fixture.serving { client in
                let page = try await client.get("/jobs").text
                #expect(page.contains("1,000 of 1,101 failures") && page.contains("Requeue all with this reason"))
                let reason = try #require(page.firstMatch(of: /name="reason" value="([^"]+)"/)?.output.1)
                _ = try await client.with("Origin", client.url).form("/queues/default/requeue", "reason=\(reason)")
                #expect(try await queue.counts().queued == 1100)
            }
        }
    }
}
