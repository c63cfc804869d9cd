import HoldfastAgents
import HoldfastGateway
import HoldfastHTTP
import TestWorld
import Testing

/// The pages show the conflicts of runs that want the same name.
@Suite(.serialized, .timeLimit(.minutes(2))) struct ConflictPageTests {
    /// Looks at an order, and refunds it.
    private func clerk(_ approval: ToolApproval, refund: @escaping @Sendable (ToolContext) throws -> Void) throws
        -> Agent
    {
        // No two looks give the same result.
        var look = AnyTool(name: "look", description: "Looks.", effect: .pure) { _, _ in
            .integer(.random(in: 0 ... .max))
        }
        var pay = AnyTool(name: "refund", description: "Pays.", effect: .unprotected(onUnknown: .askHuman)) { _, call in
            try refund(call)
            return "paid"
        }
        look.sharedNames = SharedNames(reads: ["order/<7>"])
        (pay.sharedNames, pay.approval) = (SharedNames(writes: ["order/<7>"]), approval)
        let model = ScriptedModel(turns: [
            .init(calls: [.init("look")]), .init(calls: [.init("refund")]), .init(say: "Done."),
        ])
        return Agent(model: model, tools: try ToolSet([look, pay]))
    }

    @Test func thePagesSayWhyAnApprovedCallWasNotMade() async throws {
        try await GatewayFixture.with { fixture in
            let runs = AgentRuns(fixture.store)
            try await fixture.working(try clerk(.always) { _ in }) {
                for id in ["a/<i>", "late"] { try await fixture.ask(id, by: id == "late" ? "bob" : "") }
                for id in ["a/<i>", "late"] {
                    try await runs.decide("\(id):2:0", RunDecision(.approve(arguments: nil), by: "anna"))
                    #expect(try await runs.wait(for: id, patience: .seconds(60)).status == .completed)
                }
            }
            try await fixture.serving { client in
                for path in ["/runs/late", "/approvals/late%3A2%3A0"] {
                    let page = try await client.get(path).text
                    #expect(page.contains("Approved, but not made:") && page.contains("order/&lt;7&gt;"), "\(page)")
                    #expect(page.contains("<a href=\"/runs/a%2F%3Ci%3E\">Show that run</a>") && !page.contains("<i>"))
                }
                let winner = try await client.get("/runs/a%2F%3Ci%3E").text
                #expect(winner.contains("<h3>Reads</h3>") && winner.contains("<h3>Writes</h3>"))
                #expect(!winner.contains("class=\"notice\""))
            }
            try await fixture.serving(to: ["bob": ([.read], TokenLimits(ownRuns: true))]) { callers in
                let page = try await callers["bob"].get("/approvals/late%3A2%3A0").text
                #expect(page.contains("Approved, but not made:") && !page.contains("wrote last"), "\(page)")
            }
        }
    }

    @Test func aQuestionAboutAnUnknownOutcomeShowsWhoWaits() async throws {
        let agent = try clerk(.never) { if $0.runID == "unsure" { throw ToolError.outcomeUnknown("no answer") } }
        var own = TokenLimits()
        own.ownRuns = true
        let rights: [String: GatewayFixture.Rights] = [
            "all": ([.read], TokenLimits()), "ann": ([.read], own), "bob": ([.read], own),
        ]
        try await GatewayFixture.with { fixture in
            let runs = AgentRuns(fixture.store)
            try await fixture.working(agent) {
                try await fixture.ask("unsure", by: "ann")
                try await fixture.ask("next", by: "bob")
                try await fixture.serving(to: rights) { callers in
                    let link = "1 run waits for this answer:</strong> <a href=\"/runs/next\">"
                    for path in ["/", "/runs/unsure", "/approvals/unsure%3A2%3A0"] {
                        #expect(try await callers["all"].get(path).text.contains(link), "\(path)")
                        let limited = try await callers["ann"].get(path).text
                        #expect(limited.contains("may have taken effect") && !limited.contains("/runs/next"), "\(path)")
                    }
                    // The run is running for a moment whenever it checks its blocked call again.
                    var waiting = ""
                    try await eventually {
                        waiting = try await callers["all"].get("/runs/next").text
                        return waiting.contains("clerk waits")
                    }
                    #expect(waiting.contains("clerk waits: the call unsure:2:0 has not settled"), "\(waiting)")
                    #expect(waiting.contains("<a href=\"/runs/unsure\">Show that run</a>"))

                    try await runs.decide("unsure:2:0", RunDecision(.settle(result: "paid"), by: "ann"))
                    #expect(try await runs.wait(for: "next", patience: .seconds(60)).status == .completed)
                    let ended = try await callers["all"].get("/runs/next").text
                    #expect(ended.contains("Not made:") && !ended.contains("Waits:"), "\(ended)")

                    // Bob learns why his call was not made, and not whose run was in its way.
                    let count = try await runs.entries(of: "next").count
                    let paths = ["/runs/next", "/v1/runs/next/journal", "/v1/runs/next/events"]
                    for path in paths + (1...count).map({ "/runs/next/entries/\($0)" }) {
                        let answer = try await callers["bob"].get(path)
                        #expect(answer.status == 200 && !answer.text.contains("unsure"), "\(path): \(answer.text)")
                    }
                    #expect(try await callers["bob"].get("/runs/next").text.contains("Not made:"))
                    #expect(try await callers["all"].get("/v1/runs/next/journal").text.contains("unsure"))
                }
            }
        }
    }
}
