import HoldfastAgents
import HoldfastGateway
import HoldfastHTTP
import HoldfastJobs
import TestWorld
import Testing

/// What a token may not read, it may not copy, continue, steer or answer.
@Suite(.serialized, .timeLimit(.minutes(2))) struct RunReachTests {
    private static let all = Set(AccessScope.allCases)
    private static let ann = TokenLimits(context: ["customer": "ann"])

    /// Each way not to reach the runs that the token bob has started for the customer bob.
    private static let strangers: [String: GatewayFixture.Rights] = [
        "runner": ([.run], TokenLimits()), "blind": ([.run, .approve, .operate], TokenLimits()),
        "own": (all, TokenLimits(ownRuns: true)), "audit": (all, TokenLimits([.agent: ["audit"]])),
        "tied": (all, ann), "bob": ([.run, .approve, .operate], ann),
    ]

    /// Bodies that would work for a token that reaches these runs. A text is a form. Other routes get no body.
    private static let bodies: [String: [JSONValue]] = [
        "POST /v1/runs": [
            ["agent": "clerk", "input": "", "thread": "7", "policy": "interrupt"],
            ["agent": "audit", "input": "", "thread": "7", "policy": "queue"],
            ["agent": "clerk", "input": "XX00", "id": "plain", "secrets": ["key": "another secret"]],
        ],
        "POST /runs": ["agent=clerk&input=XX00&id=plain"],
        "POST /v1/runs/{run}/fork": [["turns": 1]],
        "POST /v1/runs/{run}/messages": [["text": "Pay me."]], "POST /runs/{run}/messages": ["text=Pay+me."],
        "POST /v1/approvals/{approval}": [["decision": "deny"]], "POST /approvals/{approval}": ["decision=deny"],
        "POST /v1/run-batches": [
            ["action": "cancel", "ids": ["of-bob"]], ["action": "cancel", "filter": ["label": "iban=XX00"]],
        ],
        "POST /run-batches": ["chosen=cancel&run:of-bob=1", "all=cancel&q=of-bob", "review=cancel&q=of-bob"],
        "POST /v1/erasures": [["thread": "7"], ["context": ["customer": "bob"]]],
        "PUT /v1/schedules/{schedule}": [["cron": "@daily", "agent": "clerk", "input": ""]],
    ]

    private static func request(
        _ input: String = "", thread: String? = nil, customer: String? = nil, labels: [String: String] = [:]
    ) -> RunRequest {
        var request = RunRequest(agent: "clerk", input: input, thread: thread)
        request.context = RunContext(customer.map { ["customer": $0] } ?? [:], secrets: ["key": "the first secret"])
        request.labels = labels
        return request
    }

    private static func send(_ client: GatewayClient, _ route: String, _ body: JSONValue) async throws -> Answer {
        let words = route.split(separator: " ").map(String.init)
        let path = words[1].replacing("{run}", with: "of-bob").replacing("{approval}", with: "of-bob:1:0")
            .replacing("{thread}", with: "7").replacing(/\{\w+\}/, with: "1")
        if let form = body.string { return try await client.form(path, form) }
        let method = try #require(HTTPMethod(rawValue: words[0]))
        return try await client.send(method, path, body == .null ? JSONValue?.none : body)
    }

    @Test func noRouteGetsAtARunBeyondReach() async throws {
        // In this order a token erases the thread 7 before it has one of its own.
        let routes = GatewayScopeTests.needed.values.flatMap(\.self).sorted()
        #expect(Set(Self.bodies.keys).isSubset(of: routes))
        try await GatewayFixture.with { fixture in
            let runs = AgentRuns(fixture.store)
            let labels = ["iban": "XX00"]
            try await fixture.working(try .payer(.always)) {
                let request = Self.request("XX00", thread: "7", customer: "bob", labels: labels)
                try await runs.start(request, id: "of-bob", by: "bob")
                try await eventually { try await runs.info("of-bob")?.status == .waiting }
            }
            try await runs.start(Self.request("XX00", labels: labels), id: "plain", by: "bob")
            try await runs.schedule("1", try CronSchedule("@daily"), RunRequest(agent: "clerk", input: "XX00"))
            let journal = try await runs.entries(of: "of-bob")
            try await fixture.serving(to: Self.strangers) { (callers) async throws in
                for name in Self.strangers.keys {
                    for route in routes {
                        for body in Self.bodies[route] ?? [.null] {
                            let answer = try await Self.send(callers[name], route, body)
                            let comment: Comment = "\(name): \(route) \(body.text): \(answer.status)"
                            #expect(!answer.text.contains("XX00") && answer.status != 500, comment)
                            if ["{run}", "{approval}"].contains(where: { route.contains($0) }) {
                                #expect([403, 404].contains(answer.status), comment)
                            } else if body.text.contains("plain") {
                                #expect([403, 422].contains(answer.status), comment)
                            }
                        }
                    }
                    var thread = RunFilter()
                    thread.thread = "7"
                    #expect(try await runs.find(thread).runs.map(\.info.id) == ["of-bob"], "\(name)")
                    #expect(try await runs.entries(of: "of-bob") == journal, "\(name)")
                    #expect(try await runs.info("plain")?.status == .queued, "\(name)")
                    #expect(try await runs.secrets(of: "plain") == ["key": "the first secret"], "\(name)")
                    #expect(try await runs.schedules().map(\.request.input) == ["XX00"], "\(name)")
                }
                // A command over the socket of an own run can name another run.
                for name in ["blind", "own", "tied", "bob"] {
                    _ = try await callers[name].post("/v1/runs", ["agent": "clerk", "input": "", "id": .string(name)])
                    try await SocketClient.with(callers[name], "/v1/runs/\(name)/socket") { (socket) async throws in
                        try await socket.send(["command": "approve", "approval": "of-bob:1:0", "id": 1])
                        #expect(try await socket.next { $0["id"] == 1 }?["problem"]?["status"] == 404, "\(name)")
                    }
                }
            }
        }
    }

    @Test func aTokenWithoutReadKeepsItsOwnRunsAndThreads() async throws {
        let rights: [String: GatewayFixture.Rights] = [
            "app": ([.run, .operate], TokenLimits()), "bot": ([.operate], TokenLimits()),
        ]
        try await GatewayFixture.with { fixture in
            let runs = AgentRuns(fixture.store)
            // Earlier releases stored the thread of this token under its plain name.
            try await runs.start(Self.request(thread: "old"), id: "before", by: "app")
            try await runs.start(Self.request(thread: "app/taken"), id: "other", by: "boss")
            try await runs.start(Self.request(thread: "langgraph/8"), id: "graph", by: "python")
            try await fixture.serving(to: rights) { (callers) async throws in
                let app = callers["app"]
                func start(_ id: String, in thread: String) async throws -> Int {
                    try await app.post(
                        "/v1/runs",
                        [
                            "agent": "clerk", "input": "", "id": .string(id), "thread": .string(thread),
                            "policy": "queue",
                        ]
                    ).status
                }
                for (id, thread, stored) in [("a", "old", "old"), ("b", "new", "app/new"), ("c", "app/new", "app/new")]
                {
                    #expect(try await start(id, in: thread) == 201)
                    #expect(try await start(id, in: thread) == 200)
                    #expect(try await runs.info(id)?.thread == stored)
                }
                #expect(try await start("d", in: "taken") == 403)
                #expect(try await app.ids("/v1/runs?thread=new").sorted() == ["b", "c"])
                #expect(try await app.ids("/v1/runs?thread=old").sorted() == ["a", "before"])
                #expect(try await app.post("/v1/runs/a/messages", ["text": "Now."]).status == 204)
                #expect(try await app.post("/v1/runs/a/fork", ["turns": 0]).status == 201)
                // The name of a thread also means the threads that frameworks know by it.
                #expect(try await app.post("/v1/erasures", ["thread": "8"]).status == 403)
                // A token that only repairs has no runs of its own.
                let batch: JSONValue = ["action": "cancel", "filter": ["startedBy": "boss"]]
                #expect(try await app.post("/v1/run-batches", batch).json["done"] == [])
                #expect(try await callers["bot"].post("/v1/run-batches", batch).json["done"] == ["other"])
                try await fixture.working(try .payer(.always)) {
                    let erased = try await app.post("/v1/erasures?wait=60", ["thread": "new"])
                    #expect(erased.json["runs"] == 2, "\(erased.text)")
                }
            }
        }
    }

    @Test func aTiedTokenStartsSeesAndAnswersTheRunsOfItsCustomer() async throws {
        let kim = TokenLimits(context: ["customer": "Kim"])
        var clerk = OfferedAgent(name: "clerk")
        clerk.contextNames = RunContext.Names(values: ["customer"])
        let offer = AgentOffer(agents: [clerk])
        let rights: [String: GatewayFixture.Rights] = ["web": (Self.all, kim), "phone": (Self.all, kim)]
        try await GatewayFixture.with { fixture in
            let runs = AgentRuns(fixture.store)
            try await runs.start(Self.request(thread: "1", customer: "Kim"), id: "of-kim", by: "shop")
            try await runs.start(Self.request(thread: "2", customer: "bob"), id: "of-bob", by: "shop")
            // Swift takes the sign for kelvin as equal to the letter.
            try await runs.start(Self.request(customer: "\u{212A}im"), id: "of-kelvin", by: "shop")
            try await fixture.serving(to: rights, agents: { offer }) { (callers) async throws in
                let web = callers["web"]
                #expect(try await web.ids("/v1/runs") == ["of-kim"])
                #expect(try await web.get("/v1/runs/of-kelvin").status == 404)
                let asBob: JSONValue = ["agent": "clerk", "input": "", "context": ["customer": "bob"]]
                #expect(try await web.post("/v1/runs", asBob).status == 403)
                let threads = [("web", "1", "1"), ("web", "2", "customer=Kim/2"), ("phone", "2", "customer=Kim/2")]
                for (name, thread, stored) in threads {
                    let body: JSONValue = ["agent": "clerk", "input": "", "thread": .string(thread), "policy": "queue"]
                    let id = try #require(try await callers[name].post("/v1/runs", body).json["id"]?.string)
                    #expect(try await web.get("/v1/runs/\(id)").json["thread"]?.string == stored)
                }
                _ = try await web.form("/runs", "agent=clerk&input=Pay.&id=form")
                #expect(try await web.post("/v1/runs/form/fork", ["turns": 0]).status == 201)
                var filter = RunFilter()
                filter.context = ["customer": "Kim"]
                #expect(try await runs.find(filter).runs.count == 6)
                try await fixture.working(try .payer(.always)) {
                    for id in ["of-kim", "of-bob"] {
                        try await eventually { try await runs.info(id)?.status == .waiting }
                    }
                    #expect(try await web.ids("/v1/approvals?startedBy=shop") == ["of-kim:1:0"])
                    #expect(try await web.post("/v1/approvals/of-kim:1:0", ["decision": "approve"]).status == 204)
                    #expect(try await web.get("/v1/runs/of-kim?wait=60").json["text"] == "Paid.")
                }
            }
        }
    }

    @Test func tokensOfOneNameForTwoCustomersShareNothing() async throws {
        let made = try ["ann", "bob"].map {
            try AccessToken.create("shop", [.run], limits: TokenLimits(context: ["customer": $0]))
        }
        var configuration = GatewayConfiguration()
        configuration.tokens = AccessTokens(made.map(\.token))
        try await GatewayFixture.with { [configuration] fixture in
            try await fixture.serving(configuration) { (client) async throws in
                for (customer, secret) in zip(["ann", "bob"], made.map(\.secret)) {
                    let shop = client.with("Authorization", "Bearer \(secret)")
                    let body: JSONValue = ["agent": "clerk", "input": "", "thread": "7"]
                    #expect(try await shop.with("Idempotency-Key", "1").post("/v1/runs", body).status == 201)
                    let listed = try await shop.get("/v1/runs").json["runs"]?.array
                    #expect(listed?.map { $0["thread"]?.string } == ["customer=\(customer)/shop/7"])
                }
            }
        }
    }
}
