import HoldfastAgents
import HoldfastGateway
import HoldfastHTTP
import HoldfastJobs
import Testing

/// A customer's token can neither start nor steer the runs that undo effects.
@Suite(.serialized, .timeLimit(.minutes(2))) struct InternalRunTests {
    private static let rights: [String: GatewayFixture.Rights] = [
        "ann": ([.read, .run], TokenLimits(context: ["customer": "ann"])),
        "admin": (Set(AccessScope.allCases), TokenLimits()),
    ]

    /// Stores a run as a gateway of 0.5.0 did, which let every name pass.
    private static func store(_ name: String, as id: String, in runs: AgentRuns) async throws {
        var request = RunRequest(agent: name, input: "[]")
        request.context = RunContext(["customer": "ann"])
        request.isInternal = true
        try await runs.start(request, id: id)
    }

    @Test(arguments: ["holdfast.undo", "holdfast.undo/credit", "holdfast.undo/\u{301}"])
    func noRouteStartsOne(name: String) async throws {
        try await GatewayFixture.with { fixture in
            let runs = AgentRuns(fixture.store)
            try await Self.store(name, as: "undo-1", in: runs)
            try await fixture.serving(to: Self.rights) { callers in
                let start: JSONValue = ["agent": .string(name), "input": "[]"]
                let schedule: JSONValue = ["cron": "@daily", "agent": .string(name), "input": "[]"]
                let answers = [
                    try await callers["ann"].post("/v1/runs", start),
                    try await callers["admin"].post("/v1/runs", start),
                    try await callers["admin"].form("/runs", "agent=\(name)&input=x&id=page"),
                    try await callers["admin"].post("/v1/runs/undo-1/fork", ["turns": 0]),
                    try await callers["admin"].send(.put, "/v1/schedules/daily", schedule),
                ]
                for answer in answers { #expect(answer.text.contains("nly Holdfast starts runs of"), "\(answer.text)") }
                #expect(try await callers["admin"].ids("/v1/runs") == ["undo-1"])
                _ = try await callers["ann"].post("/v1/runs", ["agent": "holdfast.undone", "input": "", "id": "own"])
                #expect(try await runs.info("own") != nil)
            }
        }
    }

    @Test func onlyAnOperatorSteersOne() async throws {
        try await GatewayFixture.with { fixture in
            let runs = AgentRuns(fixture.store)
            try await Self.store("holdfast.undo/credit", as: "undo-1", in: runs)
            try await Self.store("clerk", as: "undo-2", in: runs)
            try await fixture.serving(to: Self.rights) { callers in
                for action in ["cancel", "continue"] {
                    let answer = try await callers["ann"].post("/v1/runs/undo-1/\(action)", [:])
                    #expect(answer.text.contains("needs the scope effects or operate"), "\(answer.text)")
                }
                #expect(try await runs.entries(of: "undo-1").count == 1)
                #expect(try await callers["ann"].post("/v1/runs/undo-2/cancel", [:]).json["active"] == true)
                #expect(try await callers["admin"].post("/v1/runs/undo-1/cancel", [:]).json["active"] == true)
            }
        }
    }

    @Test(arguments: ["holdfast.undo", "holdfast.undo/pay"])
    func aWorkerRefusesOneThatAnEarlierGatewayHasAccepted(name: String) async throws {
        try await GatewayFixture.with { fixture in
            let runs = AgentRuns(fixture.store)
            try await Self.store(name, as: "forged", in: runs)
            try await fixture.working(try .payer(.never)) {
                _ = try await runs.wait(for: "forged", patience: .seconds(60))
            }
            let end = try #require(try await runs.end(of: "forged"))
            #expect(end.status == .failed && end.reason.contains("only Holdfast starts runs of"), "\(end)")
        }
    }
}
