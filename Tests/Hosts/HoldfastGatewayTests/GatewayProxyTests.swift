import Foundation
import HoldfastAgents
import HoldfastGateway
import HoldfastHTTP
import HoldfastProcess
import RedisFixture
import TestTags
import TestWorld
import Testing

/// The gateway behind a proxy, for other sites, and for Prometheus.
@Suite(.serialized, .timeLimit(.minutes(2))) struct GatewayProxyTests {
    /// Runs nginx with the configuration of the guide.
    private static func nginx(
        before gateway: GatewayClient, secret: String, _ body: (GatewayClient) async throws -> Void
    ) async throws {
        let directory = try TemporaryDirectory()
        defer { directory.remove() }
        let (folder, port) = (directory.path, try freePort())
        let guide = try String(contentsOfFile: Installed.repository + "/docs/gateway/operations.md", encoding: .utf8)
        let locations = String(try #require(guide.firstMatch(of: /(?s)```nginx(.*?)```/)).output.1)
            .replacing("PROXY_TOKEN", with: secret).replacing("http://127.0.0.1:7700", with: gateway.url)
            .replacing("/etc/nginx", with: folder)
        let paths = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map { "\($0)_temp_path \(folder)/\($0);" }
        try "ann:{PLAIN}a\nbob:{PLAIN}b\n".write(toFile: folder + "/people", atomically: true, encoding: .utf8)
        try """
        daemon off; master_process off; pid \(folder)/pid; error_log stderr; events {}
        http { access_log off; \(paths.joined()) server { listen 127.0.0.1:\(port); \(locations) } }
        """.write(toFile: folder + "/nginx.conf", atomically: true, encoding: .utf8)
        try await Installed.running(Command("/usr/sbin/nginx", ["-e", "stderr", "-c", folder + "/nginx.conf"])) {
            let proxy = GatewayClient(url: "http://127.0.0.1:\(port)", http: gateway.http)
            try await eventually { (try? await proxy.get("/holdfast/")) != nil }
            try await body(proxy)
        }
    }

    @Test(.lane(.slow), .enabled(if: Installed.has("/usr/sbin/nginx"), "install nginx-light"))
    func peopleSignInAtNginxUnderASubPath() async throws {
        let (secret, proxyToken) = try AccessToken.create("nginx", [.read], limits: TokenLimits(), isProxy: true)
        let (appSecret, appToken) = try AccessToken.create("app", [.read])
        var configuration = GatewayConfiguration()
        configuration.tokens = AccessTokens([proxyToken, appToken, try .person("Ann", [.read, .approve])])
        configuration.basePath = "/holdfast/"
        try await GatewayFixture.with { [configuration] fixture in
            try await fixture.working(try .payer(.always)) {
                try await fixture.ask("order/7")
                try await fixture.serving(configuration) { (direct) async throws in
                    #expect(try await direct.with("X-Forwarded-User", "ann").get("/").status == 401)
                    #expect(try await direct.with("Authorization", "Bearer \(secret)").get("/").status == 401)
                    let forged = direct.with("X-Forwarded-User", "ann").with("Holdfast-Proxy-Token", appSecret)
                    #expect(try await forged.get("/").status == 401)
                    #expect(try await direct.get("/health/live").status == 200)
                    try await Self.nginx(before: direct, secret: secret) { (proxy) async throws in
                        let ann = proxy.with("Authorization", "Basic YW5uOmE=").with("Origin", proxy.url)
                        let bob = proxy.with("Authorization", "Basic Ym9iOmI=").with("X-Forwarded-User", "ann")
                        let page = try await ann.get("/holdfast/").text
                        for link in page.matches(of: /(?:href|src)="(\/[^"]*)"/).map({ String($0.output.1) }) {
                            #expect(try await ann.get(link).status == 200, "\(link)")
                        }
                        let app = proxy.with("Authorization", "Bearer \(appSecret)")
                        #expect(try await app.events("/holdfast/v1/runs/order%2F7/events") { _ in false } == 200)
                        try await SocketClient.with(app, "/holdfast/v1/runs/order%2F7/socket") {
                            (socket) async throws in
                            #expect(try await socket.next()?["event"] == "created")
                        }
                        let action = String(
                            try #require(page.firstMatch(of: /method="post" action="([^"]+)"/)).output.1)
                        #expect(try await bob.form(action, "decision=deny").status == 403)
                        let receipt = try #require(try await ann.form(action, "decision=deny").headers["Location"])
                        #expect(try await bob.get(receipt).text.contains("by <strong>ann</strong>"))
                    }
                }
            }
        }
    }

    @Test func onlyAllowedSitesUseTheRoutesForPrograms() async throws {
        try await GatewayFixture.with { fixture in
            var configuration = GatewayConfiguration()
            configuration.allowedOrigins = ["https://shop.example"]
            try await fixture.serving(to: ["app": ([.run], TokenLimits())], configuration) { (callers) async throws in
                let run: JSONValue = ["agent": "clerk", "input": ""]
                let visitor = callers.anyone.with("Origin", "https://shop.example")
                let question = try await visitor.with("Access-Control-Request-Headers", "authorization")
                    .send(.options, "/v1/runs")
                #expect(question.status == 204 && question.headers["Access-Control-Allow-Headers"] == "authorization")
                let shop = callers["app"].with("Origin", "https://shop.example")
                let started = try await shop.post("/v1/runs", run)
                #expect(
                    started.status == 201 && started.headers["Access-Control-Allow-Origin"] == "https://shop.example")
                #expect(try await shop.form("/runs", "agent=clerk&input=x").status == 403)
                let cookie = visitor.with("Cookie", "holdfast=\(callers.secrets["app"] ?? "")")
                #expect(try await cookie.post("/v1/runs", run).status == 401)
                let other = try await callers["app"].with("Origin", "https://other.example").post("/v1/runs", run)
                #expect(other.status == 403 && other.headers["Access-Control-Allow-Origin"] == nil)
            }
        }
    }

    @Test(.lane(.slow), .enabled(if: Installed.has("/usr/bin/promtool"), "install prometheus"))
    func promtoolAcceptsTheMetricsAndTheAlerts() async throws {
        try await Installed.run("promtool", "check", "rules", Installed.repository + "/packaging/prometheus/alerts.yml")
        try await GatewayFixture.with { fixture in
            try await AgentRuns(fixture.store).start("a \"b\"\\\n", "")
            try await fixture.serving { client in
                let metrics = try await client.get("/metrics").text
                #expect(metrics.contains("state=\"queued\"} 1.0"))
                try await Installed.run("sh", "-c", "printf %s \"$0\" | promtool check metrics", metrics)
            }
        }
    }
}
