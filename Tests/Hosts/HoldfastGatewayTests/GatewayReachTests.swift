import HoldfastAgents
import HoldfastGateway
import HoldfastHTTP
import HoldfastJobs
import HoldfastMCP
import HoldfastRedis
import Testing

/// A token reaches what its scopes and limits say, and nothing that Holdfast itself depends on.
@Suite(.serialized, .timeLimit(.minutes(2))) struct GatewayReachTests {
    @Test func internalJobsAreClosedOverHTTPAndMCP() async throws {
        let closed: [(function: String, queue: String, id: String)] = [
            ("holdfast.command", "ops", "a"), ("holdfast.webhook.event", "default", "b"),
            ("holdfast.agent.wake", "default", "c"), ("add", "holdfast.webhooks", "d"), ("add", "agents", "e"),
            ("add", "agents:hf:shop", "f"), ("add", "default.callbacks", "g"), ("billing.pay", "default", "h"),
            ("billing.refund", "default", "i"), ("add", "default", "run-r-1-0-0123456789ab"),
            ("add", "default", "run-r-0123456789ab-2"), ("add", "default", "run-r-0123456789ab-j1-0w"),
            ("add", "default", "http-" + String(repeating: "a", count: 32)), ("add", "default", "nightly-1900000000"),
        ]
        try await GatewayFixture.with { fixture in
            try await AgentRuns(fixture.store).guardFunctions(["billing.refund", "billing.allowed"])
            _ = try await fixture.store.send(RedisCommand("HSET", "rq:hf:cron", "nightly", "{}"))
            var clerk = OfferedAgent(name: "clerk")
            clerk.guardedFunctions = ["billing.pay"]
            let offer = AgentOffer(agents: [clerk])
            var configuration = GatewayConfiguration()
            configuration.jobs = JobGuard(allowedFunctions: ["billing.allowed"], allowedQueues: ["mail.callbacks"])
            try await fixture.serving(configuration, agents: { offer }) { (client) async throws in
                func job(_ function: String, _ queue: String, _ id: String) -> JSONValue {
                    ["function": .string(function), "queue": .string(queue), "id": .string(id)]
                }
                for (function, queue, id) in closed {
                    #expect(try await client.post("/v1/jobs", job(function, queue, id)).status == 403, "\(id)")
                    #expect(try await client.refusal(ofTool: "start_job", job(function, queue, id)) != nil, "\(id)")
                    #expect(try await client.get("/v1/jobs/\(id)").status == 404, "\(id)")
                }
                for open in [
                    job("billing.allowed", "default", "run-7"),
                    job("holdfast.echo", "mail.callbacks", "day-1900000000"),
                ] {
                    #expect(try await client.post("/v1/jobs", open).status == 201)
                    #expect(try await client.refusal(ofTool: "start_job", open) == nil)
                }
                // The id that the run's first child would get.
                #expect(try await client.post("/v1/runs", ["agent": "clerk", "input": "", "id": "r"]).status == 201)
                #expect(
                    try await client.post("/v1/runs", ["agent": "clerk", "input": "", "id": "r:1:0"]).status == 403)
                let own = try #require(try await Queue("agents", client: fixture.store).waiting(limit: 1).first)
                let refusal = try await client.refusal(ofTool: "get_job", ["id": .string(own.text), "wait_seconds": 0])
                #expect(refusal?.contains("Holdfast's own") == true)
            }
        }
    }

    @Test func limitsNameAllThatATokenReaches() async throws {
        let limits = TokenLimits([.queue: ["mail"], .function: ["mail.*"], .lock: ["shop/*"], .value: ["shop/a"]])
        try await GatewayFixture.with { fixture in
            try await Queue("billing", client: fixture.store).enqueue([NewJob("pay", 1, options: [.id(JobID("b"))])])
            try await fixture.serving(to: ["shop": (Set(AccessScope.allCases), limits)]) { (callers) async throws in
                let shop = callers["shop"]
                let requests: [(HTTPMethod, String, JSONValue?, Int)] = [
                    (.post, "/v1/jobs", ["function": "mail.send", "queue": "mail", "id": "m"], 201),
                    (.post, "/v1/jobs", ["function": "os.system", "queue": "mail"], 403),
                    (.post, "/v1/jobs", ["function": "mail.send"], 403),
                    (.post, "/v1/jobs", ["function": "mail.send", "queue": "mail", "id": "b"], 403),
                    (.get, "/v1/jobs/m", nil, 200), (.get, "/v1/jobs/b", nil, 403),
                    (.post, "/v1/jobs/b/cancel", nil, 403),
                    (.post, "/v1/locks/shop%2Fa", [:], 201), (.post, "/v1/locks/bank", [:], 403),
                    (.get, "/v1/values/shop%2Fa", nil, 204), (.get, "/v1/values/shop%2Fab", nil, 403),
                    (.post, "/v1/runs", ["agent": "clerk", "input": ""], 403),
                ]
                for (method, path, body, status) in requests {
                    #expect(try await shop.send(method, path, body).status == status, "\(path) \(body?.text ?? "")")
                }
                #expect(try await shop.get("/v1/queues").json["queues"]?.array?.map { $0["name"] } == ["mail"])
                let calls: [(String, JSONValue, Bool)] = [
                    ("acquire_lock", ["name": "shop/b"], true), ("acquire_lock", ["name": "bank"], false),
                    ("check_lock", ["name": "bank"], false), ("release_lock", ["name": "bank", "token": 1], false),
                    ("read_value", ["name": "shop/a"], true), ("read_value", ["name": "bank"], false),
                    ("write_value", ["name": "shop/b", "token": 1, "value": ""], false),
                    ("start_job", ["id": "n", "function": "mail.send", "queue": "mail"], true),
                    ("start_job", ["id": "o", "function": "mail.send"], false),
                    ("get_job", ["id": "b", "queue": "mail", "wait_seconds": 0], false),
                ]
                for (tool, arguments, isAllowed) in calls {
                    let refusal = try await shop.refusal(ofTool: tool, arguments)
                    #expect(
                        isAllowed ? refusal == nil : refusal?.contains("limits") == true, "\(tool) \(arguments.text)")
                }
            }
        }
    }

    @Test func aTokenReachesOnlyItsAgentsOrItsOwnRuns() async throws {
        let all = Set(AccessScope.allCases)
        let rights: [String: GatewayFixture.Rights] = [
            "ann": (all, TokenLimits(ownRuns: true)), "audit": (all, TokenLimits([.agent: ["audit*"]])),
            "app": ([.run], TokenLimits()), "boss": (all, TokenLimits()),
        ]
        try await GatewayFixture.with { fixture in
            try await fixture.working(try .payer(.always)) {
                try await fixture.ask("of-app", by: "app")
                try await fixture.ask("of-ann", by: "ann")
                try await fixture.serving(to: rights) { (callers) async throws in
                    let (ann, audit, app) = (callers["ann"], callers["audit"], callers["app"])
                    #expect(try await ann.ids("/v1/runs") == ["of-ann"])
                    #expect(try await ann.ids("/v1/runs?q=of-app") == [])
                    #expect(try await ann.ids("/v1/approvals") == ["of-ann:1:0"])
                    #expect(try await audit.ids("/v1/runs") + audit.ids("/v1/approvals") == [])
                    for stranger in [ann, audit] {
                        for path in [
                            "/v1/runs/of-app", "/v1/runs/of-app/journal", "/runs/of-app", "/approvals/of-app:1:0",
                        ] {
                            #expect(try await stranger.get(path).status == 404, "\(path)")
                        }
                        #expect(try await !stranger.get("/").text.contains("of-app"))
                        #expect(try await stranger.post("/v1/runs/of-app/fork", ["turns": 0]).status == 404)
                        #expect(try await stranger.post("/v1/approvals/of-app:1:0", ["decision": "deny"]).status == 404)
                        let batch: JSONValue = ["action": "cancel", "ids": ["of-app"]]
                        #expect(try await stranger.post("/v1/run-batches", batch).status == 404)
                    }
                    let everything: JSONValue = ["action": "cancel", "filter": ["agent": "clerk"]]
                    #expect(try await audit.post("/v1/run-batches", everything).json["done"] == [])
                    try await SocketClient.with(ann, "/v1/runs/of-ann/socket") { (socket) async throws in
                        try await socket.send(["command": "approve", "approval": "of-app:1:0", "id": 1])
                        #expect(try await socket.next { $0["id"] == 1 }?["problem"]?["status"] == 404)
                    }
                    // It may not enter, and so read or interrupt, the thread of another.
                    _ = try await ann.post("/v1/runs", ["agent": "other", "input": "", "id": "t", "thread": "7"])
                    #expect(try await ann.get("/v1/runs/t").json["thread"] == "ann/7")

                    #expect(try await app.ids("/v1/runs") == ["of-app"])
                    #expect(try await app.get("/v1/runs/of-ann").status == 403)
                    _ = try await callers["boss"].post("/v1/approvals/of-app:1:0", ["decision": "approve"])
                    #expect(try await app.get("/v1/runs/of-app?wait=60").json["text"] == "Paid.")
                    let full = try await callers["boss"].get("/v1/runs/of-app/journal").text
                    #expect(full.contains("trade secret") && full.contains("receipt"))
                    for brief in [
                        try await app.get("/v1/runs/of-app/journal?view=full"),
                        try await app.get("/v1/runs/of-app/events"),
                        try await callers["boss"].get("/v1/runs/of-app/events?view=brief"),
                    ] {
                        #expect(brief.text.contains("Paid.") && brief.text.contains("12000"))
                        #expect(!brief.text.contains("trade secret") && !brief.text.contains("receipt"))
                    }
                }
            }
        }
    }
}
