import HTTPTypes
import HoldfastAgents
import HoldfastHTTP
import HoldfastJobs
import HoldfastMCP
import HoldfastRedis
import Logging
import Testing

@testable import HoldfastGateway

/// Each route, and each command over a socket, needs a scope of the token.
@Suite(.serialized, .timeLimit(.minutes(2))) struct GatewayScopeTests {
    private static let open = [
        "GET /health", "GET /health/live", "GET /health/ready", "GET /openapi.json", "POST /v1/session",
        "DELETE /v1/session", "POST /sign-in", "GET /sign-in",
        "POST /sign-out", "GET /dashboard.css", "GET /dashboard.js", "GET /dashboard.svg",
    ]

    /// `RunReachTests` tries each of these routes on the runs of another token.
    static let needed: [AccessScope: [String]] = [
        .read: [
            "GET /metrics", "GET /v1/agents", "GET /v1/runs", "GET /v1/runs/{run}", "GET /v1/runs/{run}/journal",
            "GET /v1/runs/{run}/events", "GET /v1/runs/{run}/socket", "GET /v1/approvals", "GET /v1/jobs/{job}",
            "GET /v1/queues", "GET /v1/locks/{name}", "GET /v1/values/{name}", "GET /", "GET /runs", "GET /runs/{run}",
            "GET /runs/{run}/entries/{entry}", "GET /jobs", "GET /find-job", "GET /jobs/{job}", "GET /queues/{queue}",
            "GET /locks", "GET /v1/failures", "GET /costs", "GET /threads/{thread}", "GET /approvals/{approval}",
            "GET /v1/collections", "GET /v1/collections/{collection}/documents",
            "GET /v1/collections/{collection}/documents/{document}", "GET /v1/collections/{collection}/search",
            "GET /v1/memory/{namespace}", "GET /v1/memory/{namespace}/{fact}", "GET /v1/schedules",
            "GET /v1/runs/{run}/stream", "GET /schedules", "GET /v1/run-count", "GET /v1/runs/{run}/published",
            "GET /v1/runs/{run}/published/{name}", "GET /v1/effects", "GET /v1/controls", "GET /effects",
            "GET /v1/unfinished",
        ],
        .run: [
            "POST /v1/runs", "POST /v1/runs/{run}/messages", "POST /v1/runs/{run}/cancel", "POST /v1/runs/{run}/fork",
            "POST /v1/jobs", "POST /v1/locks/{name}", "PUT /v1/locks/{name}", "DELETE /v1/locks/{name}",
            "POST /v1/values/{name}/fence", "PUT /v1/values/{name}", "POST /mcp", "DELETE /mcp", "POST /runs",
            "POST /runs/{run}/messages", "POST /runs/{run}/cancel", "POST /runs/{run}/continue",
            "POST /v1/runs/{run}/continue", "PUT /v1/collections/{collection}/documents/{document}",
            "DELETE /v1/collections/{collection}/documents/{document}", "PUT /v1/memory/{namespace}/{fact}",
            "DELETE /v1/memory/{namespace}/{fact}", "POST /v1/runs/{run}/events/{event}", "POST /runs/{run}/events",
            "POST /v1/runs/{run}/requests/{event}",
        ],
        .approve: ["POST /v1/approvals/{approval}", "POST /approvals/{approval}", "POST /approval-groups"],
        .operate: [
            "POST /v1/jobs/{job}/cancel", "POST /v1/jobs/{job}/stop", "POST /v1/jobs/{job}/requeue",
            "POST /jobs/{job}/cancel", "POST /jobs/{job}/stop", "POST /jobs/{job}/requeue",
            "POST /queues/{queue}/pause", "POST /queues/{queue}/resume", "POST /queues/{queue}/requeue",
            "DELETE /v1/runs/{run}", "POST /v1/run-batches", "POST /run-batches", "POST /v1/erasures",
            "POST /parked-runs", "POST /prompt-changes", "POST /locks/revoke", "POST /unfinished-runs",
            "DELETE /v1/unfinished/{id}",
            "PUT /v1/schedules/{schedule}", "DELETE /v1/schedules/{schedule}",
            "POST /schedules/{schedule}/pause", "POST /v1/schedules/{schedule}/pause",
            "POST /schedules/{schedule}/resume", "POST /v1/schedules/{schedule}/resume",
            "POST /schedules/{schedule}/runs", "POST /v1/schedules/{schedule}/runs",
        ],
    ]

    /// These need the scope `effects` beside `read`.
    private static let controlling = [
        "POST /v1/switches", "PUT /v1/caps/{cap}", "DELETE /v1/caps/{cap}", "POST /v1/undo-plans",
        "POST /v1/undo-plans/{plan}", "POST /effects/switches", "POST /effects/caps", "POST /effects/caps/{cap}/remove",
        "POST /effects/undo-plans", "POST /effects/undo-plans/{plan}",
    ]

    /// The scope `run` is enough for these lists, which then have only the token's own runs.
    private static let ownLists = ["GET /v1/runs", "GET /v1/approvals"]

    /// These keep to a token's limits themselves, see `GatewayReachTests`. All others refuse a token
    /// whose limits name nothing in the request.
    private static let filtered =
        ownLists + [
            "GET /v1/agents", "GET /v1/queues", "GET /v1/collections", "GET /", "GET /runs", "GET /threads/{thread}",
            "POST /v1/runs", "POST /v1/jobs", "POST /mcp", "DELETE /mcp", "POST /runs", "POST /v1/run-batches",
            "POST /run-batches", "GET /v1/run-count",
        ]

    private static func status(_ client: GatewayClient, _ route: String) async throws -> Int {
        let parts = route.replacing("{", with: "").replacing("}", with: "").split(separator: " ").map(String.init)
        return try await client.send(try #require(HTTPMethod(rawValue: parts[0])), parts[1]).status
    }

    @Test func everyRouteNeedsItsScopeAlone() async throws {
        var (clients, tokens): ([AccessScope: String], [AccessToken]) = ([:], [])
        for scope in AccessScope.allCases {
            let (secret, token) = try AccessToken.create(scope.rawValue, [scope])
            clients[scope] = secret
            tokens.append(token)
        }
        var configuration = GatewayConfiguration()
        configuration.tokens = AccessTokens(tokens)
        try await GatewayFixture.with { [configuration, clients] fixture in
            try await Self.expectAllRoutes(fixture)
            try await fixture.serving(configuration) { (client) async throws in
                for route in Self.open {
                    let status = try await Self.status(client, route)
                    // To sign in without a token is a mistake of its own.
                    #expect(status != 403 && (status != 401 || route.hasSuffix(" /sign-in")), "\(route)")
                }
                for (needed, routes) in Self.needed {
                    for route in routes {
                        #expect(try await Self.status(client, route) == 401, "\(route) without a token")
                        for (scope, secret) in clients {
                            let status = try await Self.status(
                                client.with("Authorization", "Bearer \(secret)"), route)
                            let isAllowed = scope == needed || scope == .run && Self.ownLists.contains(route)
                            #expect((status == 403) != isAllowed && status != 401, "\(route) with \(scope)")
                        }
                    }
                }
            }
        }
    }

    @Test func onlyAnOperatorWithoutLimitsControlsEffects() async throws {
        let all = Set(AccessScope.allCases)
        var (secret, token) = try AccessToken.create("operator", [.read, .approve])
        var limited = try AccessToken.create("limited", all, limits: TokenLimits([.agent: ["clerk"]]))
        token.controlsEffects = true
        limited.token.controlsEffects = true
        let staff = try AccessToken.create("staff", all)
        var configuration = GatewayConfiguration()
        configuration.tokens = AccessTokens(
            try [token, limited.token, staff.token].map { try AccessToken(line: $0.line) })
        try await GatewayFixture.with { [configuration, secret, limited] fixture in
            try await fixture.serving(configuration) { (client) async throws in
                let chief = client.with("Authorization", "Bearer \(secret)")
                let others = [limited.secret, staff.secret].map { client.with("Authorization", "Bearer \($0)") }
                for route in Self.controlling {
                    #expect(try await ![401, 403].contains(Self.status(chief, route)), "\(route)")
                    for other in others { #expect(try await Self.status(other, route) == 403, "\(route)") }
                }
                #expect(try await chief.post("/v1/switches", ["setting": "ask", "agent": "clerk"]).status == 200)
                let pay = AnyTool(name: "pay", description: "Pays.", effect: .idempotent) { _, _ in "paid" }
                let agent = Agent(
                    model: ScriptedModel(turns: [.init(calls: [.init("pay")])]), tools: try ToolSet([pay]))
                _ = try await AgentRuns(fixture.store).run(RunRequest(agent: "clerk", input: "Pay."), id: "r") { _ in
                    agent
                }
                #expect(try await others[1].post("/v1/approvals/r:1:0", ["decision": "approve"]).status == 409)
                #expect(try await chief.post("/v1/approvals/r:1:0", ["decision": "approve"]).status == 204)
            }
        }
    }

    @Test func everyRouteKeepsToATokensLimits() async throws {
        let limits = TokenLimits([.agent: ["another"]])
        try await GatewayFixture.with { fixture in
            try await AgentRuns(fixture.store).start("clerk", "Pay.", id: "run")
            try await Queue("default", client: fixture.store).enqueue([NewJob("add", 1, options: [.id(JobID("job"))])])
            try await fixture.serving(to: ["app": (Set(AccessScope.allCases), limits)]) { (callers) async throws in
                for route in Self.needed.values.joined() where !Self.filtered.contains(route) {
                    let isAboutRun = route.contains("{run}") || route.contains("{approval}")
                    #expect(try await Self.status(callers["app"], route) == (isAboutRun ? 404 : 403), "\(route)")
                }
            }
        }
    }

    /// The lists above have every route of a gateway.
    private static func expectAllRoutes(_ fixture: GatewayFixture) async throws {
        let (limits, runtime) = (GatewayLimits(), fixture.store.runtime)
        let rate = RequestRate(perSecond: 1, burst: 1, runtime: runtime)
        let services = GatewayServices(
            store: fixture.store, keys: .standard, locks: nil, leases: nil, transport: NIOTransport(),
            authenticator: Authenticator(GatewayConfiguration(), rate: rate), limits: limits,
            streams: OpenStreams(limit: 1, runtime: runtime),
            feed: RunFeed(fixture.store, keys: .standard), rate: rate,
            mcp: MCPWebServer(version: "1", locks: nil, store: nil), metrics: { "" }, offer: nil,
            logger: Logger(label: "test"))
        let served = (services.endpoints + services.dashboardEndpoints).map { "\($0.method.rawValue) \($0.path)" }
        #expect(served.sorted() == (open + controlling + needed.values.flatMap(\.self)).sorted())
        await services.feed.close()
        await services.mcp.close()
    }

    @Test func everyCommandNeedsItsScope() async throws {
        let (runner, runnerToken) = try AccessToken.create("runner", [.read, .run, .operate])
        let (judge, judgeToken) = try AccessToken.create("judge", [.read, .approve, .operate])
        var configuration = GatewayConfiguration()
        configuration.tokens = AccessTokens([runnerToken, judgeToken])
        try await GatewayFixture.with { [configuration] fixture in
            try await AgentRuns(fixture.store).start("clerk", "Pay.", id: "r")
            try await fixture.serving(configuration) { (client) async throws in
                let commands: [String: JSONValue] = [
                    "message": ["text": "Now."], "approve": ["approval": "r:1:0"], "deny": ["approval": "r:1:0"],
                    "settle": ["approval": "r:1:0"], "cancel": [:], "send": ["name": "paid"],
                ]
                #expect(commands.keys.sorted() == SocketCommand.allCases.map(\.rawValue).sorted())
                let rights = [(runner, ["message", "cancel", "send"]), (judge, ["approve", "deny", "settle"])]
                for (secret, allowed) in rights {
                    let owner = client.with("Authorization", "Bearer \(secret)")
                    try await SocketClient.with(owner, "/v1/runs/r/socket") { (socket) async throws in
                        for (command, members) in commands {
                            var message = members.object ?? [:]
                            message["command"] = .string(command)
                            message["id"] = .string(command)
                            try await socket.send(.object(message))
                            let reply = try await socket.next { $0["id"]?.string == command }
                            let isRefused = reply?["problem"]?["status"] == 403
                            #expect(isRefused == !allowed.contains(command), "\(command): \(String(describing: reply))")
                        }
                    }
                }
            }
        }
    }
}
